using GoQueue.Core;
using GoQueue.Metadata.Topics;

namespace GoQueue.Server.Protocols.Routing;

/// <summary>
/// Finds the partitions that owned a key before partitions were added. A possible duplicate is sent there first, with the old partition
/// count (ADR 0020). That leader either recognizes the duplicate and returns the original result, or rejects it without storing it, and the
/// next partition is tried.
/// </summary>
internal static class PreSplitPartitions
{
    /// <summary>How long a leader retains a producer's deduplication state.</summary>
    public static readonly TimeSpan ProducerWindow = TimeSpan.FromDays(1);

    /// <summary>The tolerated clock skew for the time at which partitions were added.</summary>
    private const long ClockMillis = 60_000;

    /// <summary>Returns the next partition to try, and the topic's partition count when that partition owned the key.</summary>
    /// <param name="now">The partition that currently owns the key.</param>
    /// <param name="refusedBy">The last partition tried. It and its ancestors are skipped.</param>
    public static (PartitionIndex Partition, int KnownPartitions) FirstOf(
        TopicImage topic,
        PartitionIndex now,
        TimeSpan window,
        UnixMillis time,
        PartitionIndex? refusedBy = null
    )
    {
        (PartitionIndex at, int known) = (now, topic.Partitions.Count);
        double remembered = (window.TotalMilliseconds * 17 / 16) + ClockMillis; // ADR 0025: up to a sixteenth longer
        while (
            topic.Settings.Partitioner == Partitioner.Ranges
            && topic.Partitions[at.Value].Origin is { } origin
            && origin.Parent != refusedBy
            && time.Value - origin.AddedAt.Value < remembered
        )
        {
            (at, known) = (origin.Parent, at.Value);
        }

        return (at, known);
    }
}
