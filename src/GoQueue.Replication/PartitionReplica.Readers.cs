using GoQueue.Core;

namespace GoQueue.Replication;

/// <content>Detects whether records that a reader has consumed were truncated (E7). Used by leaders and followers.</content>
public sealed partial class PartitionReplica
{
    /// <summary>
    /// Validates a reader's epochs and returns one of:
    /// - None: the reader may continue.
    /// - FencedLeaderEpoch, UnknownLeaderEpoch: the reader must refresh its metadata, or wait for this node to catch up.
    /// - LogTruncated (leader only): an unclean election removed records that the reader consumed.
    /// - OffsetNotAvailable (follower only): the reader must ask the leader, because this log may lag or be about to be truncated.
    /// </summary>
    /// <param name="known">The leader epoch known to the reader; None skips the check.</param>
    /// <param name="from">The fetch offset.</param>
    /// <param name="last">The leader epoch that the reader saw for the record before <paramref name="from"/>; None skips the check.</param>
    /// <param name="epochs">This replica's epoch history.</param>
    /// <param name="parting">
    /// With LogTruncated, this log's largest epoch not above <paramref name="last"/> (None if the log is empty) and its end offset, capped
    /// at <paramref name="from"/>. The logs diverge at or before that offset. A reader that never saw this epoch rewinds to the end of its
    /// next lower one and retries (E4).
    /// </param>
    public ErrorCode ValidateReader(LeaderEpoch known, Offset from, LeaderEpoch last, IEpochHistory epochs, out EpochEnd parting)
    {
        parting = new EpochEnd(last, from);
        if (known != LeaderEpoch.None && known != Epoch)
        {
            return known < Epoch ? ErrorCode.FencedLeaderEpoch : ErrorCode.UnknownLeaderEpoch;
        }

        if (last == LeaderEpoch.None)
        {
            return ErrorCode.None;
        }

        if (last > Epoch)
        {
            return ErrorCode.UnknownLeaderEpoch; // the reader has seen a newer epoch than this node
        }

        EpochEnd end = epochs.EndOffsetFor(last);
        if (end.IsUndefined)
        {
            // All records here are from older epochs: this log ends before the first record of the reader's epoch.
            end = new EpochEnd(LogEnd > Offset.Zero ? epochs.EpochAt(new Offset(LogEnd.Value - 1)) : LeaderEpoch.None, LogEnd);
        }

        if (end.Epoch == last && end.EndOffset >= from)
        {
            return ErrorCode.None;
        }

        parting = new EpochEnd(end.Epoch, Offset.Min(end.EndOffset, from));
        return Role == ReplicaRole.Leader ? ErrorCode.LogTruncated : ErrorCode.OffsetNotAvailable;
    }
}
