using System.Collections.Concurrent;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Health;

/// <summary>
/// Records since when a partition has had no leader, a fenced leader or too few in-sync replicas. Requests wait for the end of such an
/// outage only while it can still be a failover. Only the watchdog updates the record; any thread can read it.
/// </summary>
internal sealed class PartitionOutages
{
    private readonly ConcurrentDictionary<TopicPartition, TimeSpan> durations = new();
    private MetadataImage seen = MetadataImage.Empty;

    /// <summary>The nodes to which this node's link is down or flapping.</summary>
    public NodeList Unreachable
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    } = NodeList.Empty;

    /// <summary>Returns zero for a partition that can commit.</summary>
    public TimeSpan DurationOf(MetadataImage image, TopicPartition partition) =>
        durations.TryGetValue(partition, out TimeSpan duration) && IsOut(image, partition) ? duration : TimeSpan.Zero;

    /// <param name="elapsed">The time since the last update.</param>
    public void Update(MetadataImage image, TimeSpan elapsed)
    {
        foreach ((TopicPartition partition, TimeSpan duration) in durations)
        {
            if (IsOut(image, partition))
            {
                durations[partition] = duration + elapsed;
            }
            else
            {
                durations.TryRemove(partition, out _);
            }
        }

        IEnumerable<TopicImage> changed = ReferenceEquals(image.Brokers, seen.Brokers)
            ? image.TopicsChangedSince(seen.Version)
            : image.Topics;
        foreach (TopicImage topic in changed)
        {
            foreach (PartitionImage partition in topic.Partitions.Where(one => IsOut(image, new(topic.Id, one.Index))))
            {
                durations.TryAdd(new(topic.Id, partition.Index), TimeSpan.Zero);
            }
        }

        seen = image;
    }

    private static bool IsOut(MetadataImage image, TopicPartition id) =>
        image.TryGetTopic(id.Topic, out TopicImage? topic) && !image.CanCommit(topic, id.Partition);
}
