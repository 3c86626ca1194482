using System.Buffers.Binary;

namespace GoQueue.Core;

/// <summary>The 32-bit MurmurHash2 with Kafka's seed, which Kafka's Java client uses to partition keys.</summary>
public static class Murmur2
{
    private const uint Seed = 0x9747B28C;
    private const uint Multiplier = 0x5BD1E995;

    public static int Hash(ReadOnlySpan<byte> key)
    {
        unchecked
        {
            uint hash = Seed ^ (uint)key.Length;
            ReadOnlySpan<byte> rest = key;
            for (; rest.Length >= sizeof(uint); rest = rest[sizeof(uint)..])
            {
                uint word = BinaryPrimitives.ReadUInt32LittleEndian(rest) * Multiplier;
                hash = (hash * Multiplier) ^ ((word ^ (word >> 24)) * Multiplier);
            }

            if (rest.Length > 0)
            {
                hash ^= rest[0] | (rest.Length > 1 ? (uint)rest[1] << 8 : 0) | (rest.Length > 2 ? (uint)rest[2] << 16 : 0);
                hash *= Multiplier;
            }

            hash = (hash ^ (hash >> 13)) * Multiplier;
            return (int)(hash ^ (hash >> 15));
        }
    }

    /// <summary>Returns the partition of a key for the given number of partitions.</summary>
    public static int PartitionOf(ReadOnlySpan<byte> key, int partitions) => (Hash(key) & int.MaxValue) % partitions;
}
