using System.Buffers.Binary;
using System.Security.Cryptography;
using GoQueue.Core;

namespace GoQueue.Partitions.Schedule;

/// <summary>
/// Builds the keys of delayed messages. Each message has an entry by due time and offset, which holds the message and defines delivery
/// order, and an index entry by offset and due time. A message with a schedule key has a third entry, by key hash and due time. Offset keys
/// start with a negative number, and hash keys sort below all offset keys.
/// </summary>
public static class ScheduleKeys
{
    /// <summary>Before every message.</summary>
    public static readonly PendingKey BeforeFirst = new(-1, long.MaxValue);

    public static PendingKey ByTime(UnixMillis dueAt, Offset id) => new(dueAt.Value, id.Value);

    public static PendingKey ById(Offset id, UnixMillis dueAt) => new(~id.Value, dueAt.Value);

    /// <summary>The hash value for a message without a schedule key.</summary>
    public const long NoHash = -1;

    private const long HashMask = (1L << 62) - 1;

    /// <param name="hash">The hash of the schedule key.</param>
    public static PendingKey ByHash(long hash, UnixMillis dueAt) => new(long.MinValue + hash, dueAt.Value);

    /// <summary>Returns 62 bits of the key's SHA-256 hash. Collisions are assumed not to occur.</summary>
    public static long HashOf(ReadOnlySpan<byte> scheduleKey)
    {
        if (scheduleKey.IsEmpty)
        {
            return NoHash;
        }

        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(scheduleKey, hash);
        return BinaryPrimitives.ReadInt64BigEndian(hash) & HashMask;
    }

    /// <summary>Returns the key that sorts after every message due at that time.</summary>
    public static PendingKey EndOf(UnixMillis dueAt) => new(dueAt.Value, long.MaxValue);

    /// <summary>Returns whether the key's message is at or below the delivery limit. Hash keys are compared by due time only.</summary>
    internal static bool IsGone(PendingKey key, PendingKey limit) =>
        key.First <= long.MinValue + HashMask ? key.Second < limit.First : (key.First >= 0 ? key : Other(key)) <= limit;

    /// <summary>Converts a message's time key to its offset key, or the reverse.</summary>
    internal static PendingKey Other(PendingKey key) =>
        key.First >= 0 ? new PendingKey(~key.Second, key.First) : new PendingKey(key.Second, ~key.First);
}
