using GoQueue.Core;

namespace GoQueue.Broker.Operations;

/// <summary>A message that was deduplicated by its id.</summary>
/// <param name="Index">The message's index in the batch as sent.</param>
/// <param name="Offset">The offset of the original message.</param>
/// <param name="Timestamp">The largest timestamp in the original's batch.</param>
public readonly record struct DeduplicatedMessage(int Index, Offset Offset, UnixMillis Timestamp)
{
    /// <summary>A batch with ids has at most 65,536 messages.</summary>
    private const int IndexBits = 16;

    /// <summary>The partition of the original, if the key has since moved from there to the partition of the request.</summary>
    public PartitionIndex? Partition { get; init; }

    /// <summary>The index as sent between nodes. Its upper bits hold <see cref="Partition"/> plus one, or zero.</summary>
    internal int PackedIndex => Index | (((Partition?.Value ?? -1) + 1) << IndexBits);

    internal static DeduplicatedMessage Unpack(int packedIndex, Offset offset, UnixMillis timestamp) =>
        new(packedIndex & ((1 << IndexBits) - 1), offset, timestamp)
        {
            Partition = packedIndex >>> IndexBits is > 0 and int number ? new PartitionIndex(number - 1) : null,
        };
}
