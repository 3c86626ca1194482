namespace GoQueue.Consensus.Core;

/// <summary>
/// An action for the host loop; a closed hierarchy. The loop performs hard state saves, truncations and appends in list order, then the
/// sends, then the flush, whose completion it reports to the core.
/// </summary>
internal abstract record RaftEffect
{
    private RaftEffect() { }

    /// <param name="IsFlushed">Always true, except with the deliberate bug <c>VoteWithoutFlushing</c>.</param>
    public sealed record SaveHardState(HardState State, bool IsFlushed) : RaftEffect;

    /// <summary>Removes the entry at the index and all later entries.</summary>
    public sealed record TruncateLog(long FromIndex) : RaftEffect;

    /// <summary>Writes entries, which are flushed at the end of the turn.</summary>
    public sealed record AppendEntries(IReadOnlyList<RaftEntry> Entries) : RaftEffect;

    public sealed record Send(MemberId To, RaftMessage Message) : RaftEffect;

    /// <summary>Invokes a callback once the preceding hard states are durable, even if appending entries failed on a full disk.</summary>
    public sealed record InvokeCallback(Action What) : RaftEffect;

    /// <summary>Applies the entries up to the index, which are committed and locally durable.</summary>
    public sealed record Apply(long UpTo) : RaftEffect;

    /// <summary>The read may be served once everything up to <paramref name="Index"/> is applied.</summary>
    public sealed record ReadReady(long Ticket, long Index) : RaftEffect;

    /// <summary>Rejects a read because this member is not the leader.</summary>
    public sealed record ReadRejected(long Ticket) : RaftEffect;

    /// <summary>
    /// Persists a snapshot, discards the log and adopts the snapshot's state. The loop then reports
    /// <see cref="RaftInput.SnapshotInstalled"/>.
    /// </summary>
    public sealed record InstallSnapshot(RaftSnapshot Snapshot) : RaftEffect;

    /// <summary>Schedules <see cref="RaftInput.TimerFired"/> on the loop's monotonic clock, replacing any previous deadline.</summary>
    public sealed record SetTimer(TimeSpan Deadline) : RaftEffect;
}
