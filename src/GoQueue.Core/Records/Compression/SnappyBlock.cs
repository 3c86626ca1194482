using Snappier;

namespace GoQueue.Core.Records.Compression;

/// <summary>Raw Snappy blocks, used in GoQueue's own files.</summary>
public static class SnappyBlock
{
    /// <summary>Returns the maximum compressed length.</summary>
    public static int MaxLength(int sourceBytes) => Snappy.GetMaxCompressedLength(sourceBytes);

    /// <summary>Compresses the source and returns the compressed length.</summary>
    public static int Compress(ReadOnlySpan<byte> source, Span<byte> target) => Snappy.Compress(source, target);

    /// <summary>Decompresses a block, or returns null if it is invalid.</summary>
    public static byte[]? Inflate(ReadOnlySpan<byte> block)
    {
        if (!SnappyCodec.TryReadLength(block, out int length))
        {
            return null;
        }

        byte[] inflated = new byte[length];
        return SnappyCodec.TryDecode(block, inflated) ? inflated : null;
    }
}
