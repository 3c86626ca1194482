using System.Buffers.Binary;

namespace GoQueue.Cli.Bench;

/// <summary>
/// The prefix of a benchmark message: sender, sequence number per sender and partition, and scheduled send time. Readers use it to detect
/// loss, duplicates and reordering, and to measure end-to-end latency on one machine, where all processes share the Stopwatch clock. The
/// rest of the value is random, so it does not compress.
/// </summary>
internal readonly record struct StampedPayload(int Producer, long Sequence, long DueTicks)
{
    /// <summary>Bytes of the stamp; values are at least this long.</summary>
    public const int Size = 24;

    // "GQBM": distinguishes benchmark messages from other messages in an existing topic.
    private const uint Magic = 0x4D425147;

    /// <summary>Creates a reusable value of <paramref name="size"/> random bytes.</summary>
    public static byte[] NewValue(int size, int seed)
    {
        byte[] value = new byte[size];
        new Random(seed).NextBytes(value);
        return value;
    }

    public void WriteTo(Span<byte> value)
    {
        BinaryPrimitives.WriteUInt32LittleEndian(value, Magic);
        BinaryPrimitives.WriteInt32LittleEndian(value[4..], Producer);
        BinaryPrimitives.WriteInt64LittleEndian(value[8..], Sequence);
        BinaryPrimitives.WriteInt64LittleEndian(value[16..], DueTicks);
    }

    public static bool TryRead(ReadOnlySpan<byte> value, out StampedPayload stamp)
    {
        stamp = default;
        if (value.Length < Size || BinaryPrimitives.ReadUInt32LittleEndian(value) != Magic)
        {
            return false;
        }

        stamp = new StampedPayload(
            BinaryPrimitives.ReadInt32LittleEndian(value[4..]),
            BinaryPrimitives.ReadInt64LittleEndian(value[8..]),
            BinaryPrimitives.ReadInt64LittleEndian(value[16..])
        );
        return true;
    }
}
