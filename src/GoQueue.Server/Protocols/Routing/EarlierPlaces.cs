using GoQueue.Core;
using GoQueue.Metadata.Topics;

namespace GoQueue.Server.Protocols.Routing;

/// <summary>
/// Where a message may have been stored before its key moved to an added partition. A publish that may be a repeat goes there first, as from a node that has not heard of that partition (ADR 0020): the leader knows
/// the repeat and answers like the first time, or it refuses the message, has stored nothing, and the message goes on.
/// </summary>
internal static class EarlierPlaces
{
    /// <summary>How long a leader remembers requests of a producer.</summary>
    public static readonly TimeSpan ProducerWindow = TimeSpan.FromDays(1);

    /// <summary>Nodes may disagree so far about the time at which partitions were added.</summary>
    private const long ClockMillis = 60_000;

    /// <summary>The partition to ask, and how many the topic had when it was the one to ask.</summary>
    /// <param name="now">Which one has the key.</param>
    /// <param name="refusedBy">It and those before it were asked.</param>
    public static (PartitionIndex Partition, int KnownPartitions) FirstOf(TopicImage topic, PartitionIndex now, TimeSpan window, UnixMillis time, PartitionIndex? refusedBy = null)
    {
        (PartitionIndex at, int known) = (now, topic.Partitions.Count);
        double remembered = (window.TotalMilliseconds * 17 / 16) + ClockMillis; // ADR 0025: up to a sixteenth longer
        while (topic.Settings.Partitioner == Partitioner.Ranges && topic.Partitions[at.Value].Origin is { } origin && origin.Parent != refusedBy && time.Value - origin.AddedAt.Value < remembered)
        {
            (at, known) = (origin.Parent, at.Value);
        }

        return (at, known);
    }
}
