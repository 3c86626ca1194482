namespace GoQueue.Consensus.Core;

/// <summary>An event for the Raft core; a closed hierarchy.</summary>
internal abstract record RaftInput
{
    private RaftInput() { }

    /// <summary>The deadline has passed. Early or repeated firing is harmless.</summary>
    public sealed record TimerFired : RaftInput
    {
        public static readonly TimerFired Instance = new();
    }

    /// <param name="From">The sender, as authenticated by the transport.</param>
    public sealed record Received(MemberId From, RaftMessage Message) : RaftInput;

    /// <summary>The log is flushed up to the entry with this index and term.</summary>
    public sealed record Flushed(long Index, long Term) : RaftInput;

    /// <summary>
    /// The entries from this index on could not be written because the disk is full. No message of this step was sent. The core drops the
    /// entries.
    /// </summary>
    public sealed record AppendFailed(long FromIndex) : RaftInput;

    /// <summary>Commands to append. Valid only on a leader that accepts proposals (<see cref="RaftCore.ProposalError"/>).</summary>
    public sealed record Propose(IReadOnlyList<ReadOnlyMemory<byte>> Commands) : RaftInput;

    /// <summary>A batch of reads, each identified by a ticket.</summary>
    public sealed record Read(IReadOnlyList<long> Tickets) : RaftInput;

    /// <summary>The connection to a member broke, which suggests that the member has failed.</summary>
    public sealed record LinkLost(MemberId Peer) : RaftInput;

    /// <summary>The connection to a member opened. The member may have restarted with an older log.</summary>
    public sealed record LinkOpened(MemberId Peer) : RaftInput;

    /// <summary>Stops or resumes leading and campaigning. The member votes either way.</summary>
    public sealed record Abstain(bool Abstains) : RaftInput;

    /// <summary>A membership change that has passed <see cref="RaftCore.Check"/>.</summary>
    public sealed record Change(MembershipChange What) : RaftInput;

    public sealed record Transfer(MemberId Target) : RaftInput;

    /// <summary>A local snapshot is durable, so the log may be compacted up to <paramref name="CompactTo"/>.</summary>
    public sealed record SnapshotTaken(RaftSnapshot Snapshot, long CompactTo) : RaftInput;

    /// <summary>The snapshot from <see cref="RaftEffect.InstallSnapshot"/> is installed and durable.</summary>
    public sealed record SnapshotInstalled(RaftSnapshot Snapshot) : RaftInput;

    /// <summary>The snapshot could not be installed because the disk is full. Nothing changed.</summary>
    public sealed record SnapshotFailed : RaftInput
    {
        public static readonly SnapshotFailed Instance = new();
    }
}
