using GoQueue.Core;

namespace GoQueue.Metadata.Quorum;

/// <summary>A snapshot of this node's view of the quorum. Immutable.</summary>
public sealed record QuorumStatus
{
    /// <summary>Incremented by every change that <see cref="IMetadataQuorum.WaitForStatusChangeAsync"/> reports.</summary>
    public required long Sequence { get; init; }

    /// <summary>The current leader; null if unknown.</summary>
    public required NodeId? Leader { get; init; }

    /// <summary>
    /// True if this node is the leader, has applied everything committed before its term, and held its lease when the status was read. A
    /// successor may already exist, so every change must carry the version on which it is based.
    /// </summary>
    public required bool IsLeader { get; init; }

    /// <summary>On the leader, the average round trip to the other voters.</summary>
    public TimeSpan RoundTrip { get; init; }

    public required long Term { get; init; }

    /// <summary>The highest committed index. Indexes start at 1 and equal the image version that the entry produces.</summary>
    public required long CommitIndex { get; init; }

    /// <summary>The highest index reflected in the image.</summary>
    public required long AppliedIndex { get; init; }

    /// <summary>The quorum's Raft implementation.</summary>
    public MetadataEngine Engine { get; init; }

    /// <summary>
    /// True if a restarted voter stopped waiting for an absent voter while there was no leader, and that voter has not returned. The log
    /// lacks committed changes if one of the other voters has an older copy of its disk.
    /// </summary>
    public bool IsUnconfirmed { get; init; }

    /// <summary>The absent voters that a restarted majority still waits for, and the remaining time; otherwise null.</summary>
    public VoterWait? VoterWait { get; init; }

    /// <summary>True if the quorum is unconfirmed, or has recently started so. The return of a voter does not restore lost entries.</summary>
    public bool MustSkipEpochs { get; init; }

    /// <summary>True if this node was that absent voter. Whatever it truncates from before its start may have been committed.</summary>
    public bool MissedUnconfirmedStart { get; init; }

    /// <summary>True if this node's vote state was corrupt. The node follows the quorum, but no longer counts towards a majority.</summary>
    public bool HasLostVote { get; init; }

    /// <summary>True if this node's log has stopped after a failure. Its image stays outdated until the node restarts.</summary>
    public bool HasFailed { get; init; }

    /// <summary>The number of the log's turn that is running; 0 if none. A number that persists shows a write that hangs.</summary>
    public long RunningTurn { get; init; }

    /// <summary>The members, sorted by node id.</summary>
    public required IReadOnlyList<QuorumMemberStatus> Members { get; init; }
}
