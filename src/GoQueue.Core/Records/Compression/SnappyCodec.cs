using System.Buffers;
using System.Buffers.Binary;
using Snappier;

namespace GoQueue.Core.Records.Compression;

/// <summary>
/// Snappy as Kafka clients use it. Writes the snappy-java ("xerial") framing: a 16-byte header, then blocks that each have a 4-byte length
/// and a raw Snappy block of up to 32 KiB of input. Reads that framing or a single raw block, which some clients send.
/// </summary>
internal static class SnappyCodec
{
    private const int BlockInputBytes = 32 * 1024;

    /// <summary>
    /// The maximum expansion ratio. A Snappy element expands 3 bytes to at most 64, so a block that declares more is corrupt.
    /// </summary>
    private const int MaxExpansion = 22;

    /// <summary>Magic, version 1, lowest compatible version 1.</summary>
    private static ReadOnlySpan<byte> FramingHeader =>
        [0x82, (byte)'S', (byte)'N', (byte)'A', (byte)'P', (byte)'P', (byte)'Y', 0, 0, 0, 0, 1, 0, 0, 0, 1];

    private static ReadOnlySpan<byte> FramingMagic => FramingHeader[..8];

    public static void Compress(ReadOnlySpan<byte> source, PooledBytes output)
    {
        FramingHeader.CopyTo(output.Extend(FramingHeader.Length));
        while (!source.IsEmpty)
        {
            ReadOnlySpan<byte> block = source[..Math.Min(BlockInputBytes, source.Length)];
            int start = output.Length;
            Span<byte> room = output.Extend(sizeof(int) + Snappy.GetMaxCompressedLength(block.Length));
            int encoded = Snappy.Compress(block, room[sizeof(int)..]);
            BinaryPrimitives.WriteInt32BigEndian(room, encoded);
            output.Truncate(start + sizeof(int) + encoded);
            source = source[block.Length..];
        }
    }

    public static Error? Inflate(ReadOnlySpan<byte> compressed, int maxBytes, out InflatedRecords? inflated)
    {
        inflated = null;
        bool isFramed = compressed.StartsWith(FramingMagic);
        if (isFramed && compressed.Length < FramingHeader.Length)
        {
            return Corrupt("the framing header is truncated");
        }

        // The first pass sums the declared sizes and rejects oversized input without allocating. The second pass decompresses.
        ReadOnlySpan<byte> blocks = isFramed ? compressed[FramingHeader.Length..] : compressed;
        long total = 0;
        for (ReadOnlySpan<byte> rest = blocks; !rest.IsEmpty; )
        {
            if (!TryCutBlock(ref rest, isFramed, out ReadOnlySpan<byte> block) || !TryReadLength(block, out int length))
            {
                return Corrupt("a block has a bad length");
            }

            total += length;
            if (total > maxBytes)
            {
                return BatchCompression.TooLarge(CompressionCodec.Snappy, compressed.Length, maxBytes);
            }
        }

        byte[] output = ArrayPool<byte>.Shared.Rent(Math.Max((int)total, 1));
        int written = 0;
        for (ReadOnlySpan<byte> rest = blocks; !rest.IsEmpty; )
        {
            TryCutBlock(ref rest, isFramed, out ReadOnlySpan<byte> block);
            TryReadLength(block, out int length);
            if (!TryDecode(block, output.AsSpan(written, length)))
            {
                ArrayPool<byte>.Shared.Return(output);
                return Corrupt("a block is corrupt");
            }

            written += length;
        }

        inflated = new InflatedRecords(output, written);
        return null;
    }

    private static bool TryCutBlock(ref ReadOnlySpan<byte> rest, bool isFramed, out ReadOnlySpan<byte> block)
    {
        block = rest;
        if (!isFramed)
        {
            rest = default;
            return true;
        }

        if (rest.Length < sizeof(int))
        {
            return false;
        }

        int size = BinaryPrimitives.ReadInt32BigEndian(rest);
        if (size < 1 || size > rest.Length - sizeof(int))
        {
            return false;
        }

        block = rest.Slice(sizeof(int), size);
        rest = rest[(sizeof(int) + size)..];
        return true;
    }

    /// <summary>Reads the declared output size. Returns false if it is malformed or impossible for a block of this size.</summary>
    internal static bool TryReadLength(ReadOnlySpan<byte> block, out int length)
    {
        length = 0;
        try
        {
            length = Snappy.GetUncompressedLength(block);
            return length >= 0 && length <= (long)block.Length * MaxExpansion;
        }
        catch (InvalidDataException)
        {
            return false;
        }
    }

    internal static bool TryDecode(ReadOnlySpan<byte> block, Span<byte> output)
    {
        try
        {
            return Snappy.TryDecompress(block, output, out int written) && written == output.Length;
        }
        catch (InvalidDataException)
        {
            return false;
        }
    }

    private static Error Corrupt(string problem) => RecordBatchValidator.Corrupt($"the records are not valid snappy data: {problem}");
}
