using System.Diagnostics.Metrics;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Monitoring;

/// <summary>The gauges of this node's replicas, by topic or by partition.</summary>
internal sealed class LogMetrics(Meter meter, BrokerOptions options, IMetadataLog metadata, PartitionTable partitions)
{
    public void Register()
    {
        meter.CreateObservableGauge(
            "goqueue.log.size",
            () => Measure(static loops => loops.Sum(static one => one.SizeBytes)),
            "By",
            "Size of a topic's replicas on this node."
        );
        meter.CreateObservableGauge(
            "goqueue.log.segments",
            () => Measure(static loops => loops.Sum(static one => one.Reader.SegmentCount)),
            null,
            "Segments of a topic's replicas on this node."
        );
        meter.CreateObservableGauge(
            "goqueue.replication.lag.messages",
            () => Measure(static loops => loops.Max(static one => one.Synchronized.Stats().LargestLag)),
            null,
            "Lag in records of the slowest follower of this node."
        );
        meter.CreateObservableGauge(
            "goqueue.partition.leader",
            () => Measure(static loops => loops.Count(static one => one.LeadingEpoch != LeaderEpoch.None)),
            null,
            "Partitions of a topic that this node leads."
        );
    }

    private IEnumerable<Measurement<long>> Measure(Func<IEnumerable<PartitionLoop>, long> value)
    {
        MetadataImage image = metadata.Image;
        bool byPartition = options.HasPartitionMetrics;
        foreach (
            IGrouping<TopicPartition, PartitionLoop> loops in partitions.Loops.GroupBy(loop =>
                byPartition ? loop.Partition : new(loop.Partition.Topic, default)
            )
        )
        {
            if (image.TryGetTopic(loops.Key.Topic, out TopicImage? topic))
            {
                KeyValuePair<string, object?> label = new("topic", topic.Name);
                yield return byPartition ? new(value(loops), label, new("partition", loops.Key.Partition.Value)) : new(value(loops), label);
            }
        }
    }
}
