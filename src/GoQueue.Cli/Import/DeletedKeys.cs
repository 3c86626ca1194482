using GoQueue.Client;
using GoQueue.Core;

namespace GoQueue.Cli.Import;

/// <summary>Finds the keys of a compacted partition whose tombstones expired in Kafka before an import read them.</summary>
internal sealed class DeletedKeys
{
    /// <summary>Bounds the memory. Beyond it, the keys are a sample.</summary>
    private const int MaxKeys = 1_000_000;

    /// <summary>The offsets of the latest values that Kafka no longer has, by the hash of their key.</summary>
    private readonly Dictionary<(uint, int), long> offsets = [];

    public bool IsEmpty => offsets.Count == 0;

    /// <summary>Takes the target's messages in offset order.</summary>
    public void Add(ConsumedMessage message, bool isGoneFromSource)
    {
        HashCode hash = default;
        hash.AddBytes(message.Key);
        (uint, int) key = (Crc32C.Compute(message.Key), hash.ToHashCode());
        offsets.Remove(key);
        if (isGoneFromSource && message is { Key: not null, Value: not null } && offsets.Count < MaxKeys)
        {
            offsets[key] = message.Offset;
        }
    }

    /// <param name="start">The target offset of Kafka's log start. Retention has deleted the earlier messages.</param>
    public int CountFrom(long start) => offsets.Values.Count(offset => offset >= start);
}
