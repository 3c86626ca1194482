using GoQueue.Core;
using GoQueue.Metadata.Transactions;

namespace GoQueue.Metadata.Offsets;

/// <summary>A committed offset in the metadata log. It overrides the group's cursor in the partition (docs/adr/0059).</summary>
/// <param name="Offset">Any value; it is not compared with the partition's range.</param>
/// <param name="LeaderEpoch">The leader epoch of the last consumed record; -1 if unknown.</param>
/// <param name="Metadata">The client's commit metadata.</param>
public sealed record StoredOffset(TopicPartition Partition, Offset Offset, int LeaderEpoch = -1, string Metadata = "")
{
    /// <summary>The default of Kafka's <c>offset.metadata.max.bytes</c>, which Kafka also applies to characters.</summary>
    public const int MaxMetadataLength = 4096;

    /// <summary>The size in a snapshot without the metadata.</summary>
    internal const int FixedBytes = 70;

    public GroupId Group { get; internal init; }

    /// <summary>The position of the commit in the order of all commits.</summary>
    public long Sequence { get; internal init; }

    /// <summary>The open transaction of a pending offset; None once the offset is in effect.</summary>
    public TransactionId Transaction { get; internal init; } = TransactionId.None;

    public int Bytes => FixedBytes + System.Text.Encoding.UTF8.GetByteCount(Metadata);
}
