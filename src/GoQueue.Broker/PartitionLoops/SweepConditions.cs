using GoQueue.Core;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>The conditions under which the backlogs of a partition must be swept.</summary>
internal static class SweepConditions
{
    /// <summary>Returns whether this node leads the partition, and retention waits for a sweep. Thread-safe.</summary>
    public static bool IsHeld(PartitionLoop loop) =>
        (
            loop.Retention.Last is { Awaited.Count: > 0 } or { PausedAt.IsNone: false }
            || loop.Deletions.Records.IsPending
            || NeedsKafkaGaps(loop)
        )
        && loop.LeadingEpoch != LeaderEpoch.None
        && !loop.HasEnded;

    /// <summary>No corrected filter can make a Kafka group receive more, so the deletion of settled messages need not wait.</summary>
    public static bool NeedsKafkaGaps(PartitionLoop loop) =>
        IsFilling(loop) || (loop.Topic.DeleteSettledAfterMillis >= 0 && loop.Retention.Backlogs.IsKafkaSlowest);

    /// <summary>Starts at half the size limit, so that no publish is rejected first.</summary>
    public static bool IsFilling(PartitionLoop loop) =>
        loop.Retention.Backlogs.AreAwaited
        || (loop.Topic is { KeepUnsettled: true, RetentionBytes: >= 0 } topic && loop.SizeBytes >= topic.RetentionBytes / 2);
}
