using GoQueue.Core;

namespace GoQueue.Kafka.Records;

/// <summary>
/// Remembers the state records that follow a consumer's position, so that an idle consumer does not make the broker read them again. One
/// instance serves one connection. Not thread-safe.
/// </summary>
internal sealed class SkippedRecords
{
    private const int MaxPartitions = 100_000;

    private readonly Dictionary<TopicPartition, (LeaderEpoch Epoch, OffsetRange Range)> known = [];

    /// <summary>Returns the offset at which to read. A new leader epoch invalidates the range, because it may truncate the log.</summary>
    public Offset Skip(TopicPartition partition, LeaderEpoch epoch, Offset position) =>
        known.TryGetValue(partition, out (LeaderEpoch Epoch, OffsetRange Range) last) && last.Epoch == epoch && last.Range.First == position
            ? last.Range.End
            : position;

    public void Record(TopicPartition partition, LeaderEpoch epoch, OffsetRange range)
    {
        if (known.Count >= MaxPartitions)
        {
            known.Clear();
        }

        known[partition] = (epoch, range);
    }
}
