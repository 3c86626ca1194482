using GoQueue.Core;

namespace GoQueue.Broker.Delivery.Backlogs;

/// <summary>The backlogs in parent partitions that a poll of an added partition has recently waited for. Thread-safe.</summary>
internal sealed class AwaitedBacklogs
{
    private readonly Lock gate = new();
    private readonly Dictionary<(TopicPartition Partition, GroupId Group), Offset> ends = [];

    /// <param name="group">The default id is ignored, because it names no group.</param>
    /// <param name="end">The offset at which the partition was split.</param>
    public void Add(TopicPartition partition, GroupId group, Offset end)
    {
        if (group == default)
        {
            return;
        }

        lock (gate)
        {
            ends[(partition, group)] = Offset.Max(end, ends.GetValueOrDefault((partition, group)));
        }
    }

    /// <summary>Returns and removes all entries. A poll that still waits adds its entry again.</summary>
    public ILookup<TopicPartition, (GroupId Group, Offset End)> Take()
    {
        lock (gate)
        {
            ILookup<TopicPartition, (GroupId, Offset)> taken = ends.ToLookup(
                static one => one.Key.Partition,
                static one => (one.Key.Group, one.Value)
            );
            ends.Clear();
            return taken;
        }
    }
}
