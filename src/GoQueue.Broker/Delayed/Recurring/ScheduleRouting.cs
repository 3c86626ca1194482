using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Topics;
using GoQueue.Partitions.Schedule;

namespace GoQueue.Broker.Delayed.Recurring;

/// <summary>Decides which schedules must follow their keys to added partitions.</summary>
internal static class ScheduleRouting
{
    public static bool HasAddedPartitions(TopicImage topic) => topic.Partitions[^1].Origin is not null;

    public static Error Moving(string name) =>
        new(ErrorCode.OffsetNotAvailable, $"schedule '{name}' is moving to the added partition that now has its key; retry");

    /// <summary>Returns whether a schedule has started its move, or has yet to start it.</summary>
    public static bool MustMove(TopicImage topic, PartitionIndex partition, in ScheduleStatus status, ReadOnlySpan<byte> batch) =>
        status.IsMoving || (!status.IsPinned && HasLeft(topic, partition, KeyOf(batch)));

    /// <summary>Returns whether a key belonged to a partition before partitions were added, and now belongs to another.</summary>
    public static bool HasLeft(TopicImage topic, PartitionIndex partition, byte[]? key)
    {
        PartitionIndex owner = key is null ? partition : topic.PartitionOf(key);
        if (owner == partition)
        {
            return false;
        }

        if (topic.Settings.Partitioner != Partitioner.Ranges)
        {
            return topic.Partitions.Any(added => added.Origin is not null && topic.PartitionAmong(added.Index.Value, key) == partition);
        }

        while (owner != partition && topic.Partitions[owner.Value].Origin is { } origin)
        {
            owner = origin.Parent;
        }

        return owner == partition;
    }

    /// <summary>Returns the key, or else the id of a unique schedule, whose runs must meet the enqueued jobs with that id.</summary>
    public static byte[]? KeyOf(ReadOnlySpan<byte> batch)
    {
        using RecordBatchReader reader = RecordBatchReader.Open(batch, RecordReadLimits.Default, out _);
        foreach (Record record in reader)
        {
            if (!record.KeyIsNull)
            {
                return record.Key.ToArray();
            }
        }

        return RoutingKeys.IdOfUnique(batch);
    }
}
