using GoQueue.Broker.Delivery.Activity;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Monitoring;

/// <summary>Turns the totals of successive snapshots into counts per interval. Call each method once per snapshot.</summary>
/// <param name="started">Totals of topics and groups that are older than this time first serve as a baseline.</param>
internal sealed class CounterDeltas(UnixMillis started)
{
    private readonly Dictionary<TopicPartition, long> published = [];
    private readonly Dictionary<(NodeId Node, GroupId Group, TopicId Topic), SettlementTotals> settled = [];
    private readonly Dictionary<NodeId, IoTotals> io = [];
    private readonly HashSet<NodeId> knownNodes = [];

    public Dictionary<TopicId, long> Published(ClusterSnapshot snapshot)
    {
        Dictionary<TopicId, long> counts = new(snapshot.Image.TopicCount);
        foreach ((TopicPartition id, PartitionStatistics partition) in snapshot.Partitions)
        {
            if (snapshot.Image.TryGetTopic(id.Topic, out TopicImage? topic))
            {
                // A new leader may briefly report a lower high watermark.
                long before = published.GetValueOrDefault(id, topic.Created >= started ? 0 : partition.Published);
                published[id] = Math.Max(before, partition.Published);
                counts[id.Topic] = counts.GetValueOrDefault(id.Topic) + published[id] - before;
            }
        }

        RemoveWhere(published, id => !snapshot.Image.TryGetTopic(id.Topic, out _));
        return counts;
    }

    public Dictionary<(GroupId Group, TopicId Topic), MessageRates> Settled(ClusterSnapshot snapshot)
    {
        Dictionary<(GroupId, TopicId), MessageRates> counts = new(snapshot.Groups.Count);
        foreach ((NodeId node, NodeReport report) in snapshot.Reports)
        {
            bool isFirstReport = knownNodes.Add(node);
            foreach (
                (TopicId topic, SubscriptionReport one) in report.Topics.SelectMany(static topic =>
                    topic.Groups.Select(group => (new TopicId(topic.Id), group))
                )
            )
            {
                if (snapshot.Image.TryGetGroup(new GroupId(one.Id), out GroupImage? group))
                {
                    SettlementTotals before =
                        isFirstReport && group.Created < started ? one.Totals : settled.GetValueOrDefault((node, group.Id, topic));
                    settled[(node, group.Id, topic)] = one.Totals;
                    counts[(group.Id, topic)] = counts.GetValueOrDefault((group.Id, topic)).Plus(Increase(group.Type, before, one.Totals));
                }
            }
        }

        RemoveWhere(settled, key => !snapshot.Image.TryGetGroup(key.Group, out _) || !snapshot.Image.TryGetTopic(key.Topic, out _));
        return counts;
    }

    public IoSample Io(ClusterSnapshot snapshot, double seconds)
    {
        long[] publishes = new long[LatencyHistogram.Buckets];
        long[] flushes = new long[LatencyHistogram.Buckets];
        (long bytesIn, long bytesOut) = (0, 0);
        foreach ((NodeId node, NodeReport report) in snapshot.Reports)
        {
            IoTotals before = io.GetValueOrDefault(node, report.Io);
            io[node] = report.Io;
            bytesIn += Increase(before.BytesIn, report.Io.BytesIn);
            bytesOut += Increase(before.BytesOut, report.Io.BytesOut);
            for (int i = 0; i < LatencyHistogram.Buckets; i++)
            {
                publishes[i] += Increase(before.PublishLatency.ElementAtOrDefault(i), report.Io.PublishLatency.ElementAtOrDefault(i));
                flushes[i] += Increase(before.FlushLatency.ElementAtOrDefault(i), report.Io.FlushLatency.ElementAtOrDefault(i));
            }
        }

        return new IoSample(
            bytesIn / seconds,
            bytesOut / seconds,
            LatencyHistogram.Quantile(publishes, 0.5),
            LatencyHistogram.Quantile(publishes, 0.99),
            LatencyHistogram.Quantile(flushes, 0.99)
        );
    }

    private static MessageRates Increase(GroupType type, SettlementTotals before, SettlementTotals now)
    {
        bool commitsOffsets = type == GroupType.Exclusive || now.Acknowledged + now.Failed == 0;
        long acknowledged = commitsOffsets ? Increase(before.Committed, now.Committed) : Increase(before.Acknowledged, now.Acknowledged);
        return new MessageRates(0, acknowledged, Increase(before.Failed, now.Failed), Increase(before.DeadLettered, now.DeadLettered));
    }

    /// <summary>A total that decreased was reset by a restart of its node.</summary>
    private static long Increase(long before, long now) => now >= before ? now - before : now;

    private static void RemoveWhere<TKey, TValue>(Dictionary<TKey, TValue> entries, Func<TKey, bool> isObsolete)
        where TKey : notnull
    {
        foreach (TKey key in entries.Keys.Where(isObsolete))
        {
            entries.Remove(key);
        }
    }
}
