namespace GoQueue.Core;

/// <summary>The CRC-32 of zlib (IEEE 802.3), which librdkafka's default partitioner applies to keys.</summary>
public static class Crc32
{
    private const uint Polynomial = 0xEDB88320;

    private static readonly uint[] Table = [.. Enumerable.Range(0, 256).Select(static value => Divide((uint)value))];

    public static uint Hash(ReadOnlySpan<byte> key)
    {
        uint crc = uint.MaxValue;
        foreach (byte one in key)
        {
            crc = Table[(crc ^ one) & 0xFF] ^ (crc >> 8);
        }

        return ~crc;
    }

    /// <summary>Returns the partition of a key for the given number of partitions.</summary>
    public static int PartitionOf(ReadOnlySpan<byte> key, int partitions) => (int)(Hash(key) % (uint)partitions);

    private static uint Divide(uint value)
    {
        for (int bit = 0; bit < 8; bit++)
        {
            value = (value >> 1) ^ ((value & 1) * Polynomial);
        }

        return value;
    }
}
