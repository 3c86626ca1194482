using System.Buffers.Binary;
using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Partitions.MessageIds;

/// <summary>
/// Encodes message id entries (docs/internals/formats/pending-files.md). Keys sort by time bucket and then by hash, so whole buckets can
/// expire together.
/// </summary>
public static class IdKeys
{
    internal const int ValueBytes = 16;

    public static PendingKey Of(int bucket, IdHash id) => new(((long)bucket << 32) | id.High, id.Low);

    /// <summary>Parses the offset and timestamp of the original message. Returns null if the value is malformed.</summary>
    public static KnownMessage? Read(ReadOnlySpan<byte> value) =>
        value.Length == ValueBytes
            ? new KnownMessage(
                new Offset(BinaryPrimitives.ReadInt64BigEndian(value)),
                new UnixMillis(BinaryPrimitives.ReadInt64BigEndian(value[sizeof(long)..]))
            )
            : null;

    internal static void Write(Span<byte> value, Offset offset, UnixMillis timestamp)
    {
        BinaryPrimitives.WriteInt64BigEndian(value, offset.Value);
        BinaryPrimitives.WriteInt64BigEndian(value[sizeof(long)..], timestamp.Value);
    }

    /// <summary>Returns the lower bound of a bucket's keys.</summary>
    internal static PendingKey StartOf(int bucket) => new((long)bucket << 32, long.MinValue);

    /// <summary>Returns the inclusive upper bound of a bucket's keys.</summary>
    internal static PendingKey EndOf(int bucket) => new(((long)bucket << 32) | uint.MaxValue, long.MaxValue);

    internal static int BucketOf(PendingKey key) => (int)(key.First >> 32);

    internal static bool IsGone(PendingKey key, PendingKey limit) => key < limit;
}
