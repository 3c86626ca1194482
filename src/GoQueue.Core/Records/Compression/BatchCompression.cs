namespace GoQueue.Core.Records.Compression;

/// <summary>
/// Compresses and decompresses a batch's records with any codec. Output is pooled, and the size limit is enforced during decompression.
/// </summary>
internal static class BatchCompression
{
    /// <summary>
    /// Compresses <paramref name="records"/> into a buffer that begins with <paramref name="headerSize"/> free bytes. Null when that would
    /// not make them smaller.
    /// </summary>
    public static SharedBuffer? CompressAfter(int headerSize, CompressionCodec codec, ReadOnlySpan<byte> records)
    {
        using PooledBytes output = new(headerSize + (records.Length / 2) + 64);
        output.Extend(headerSize).Clear();
        if (codec == CompressionCodec.Snappy)
        {
            SnappyCodec.Compress(records, output);
        }
        else
        {
            StreamCodec.Compress(codec, records, output);
        }

        return output.Length < headerSize + records.Length ? SharedBuffer.CopyOf(output.Span) : null;
    }

    /// <summary>Decompresses records. Never holds more than <paramref name="maxBytes"/> of output (rounded up by the pool).</summary>
    public static Error? Inflate(CompressionCodec codec, ReadOnlySpan<byte> compressed, int maxBytes, out InflatedRecords? inflated)
    {
        // Codecs detect oversized output by reading one byte beyond the limit, so that byte must still fit in an array.
        int cap = Math.Clamp(maxBytes, 0, Array.MaxLength - 1);
        return codec switch
        {
            CompressionCodec.Snappy => SnappyCodec.Inflate(compressed, cap, out inflated),
            CompressionCodec.Gzip or CompressionCodec.Lz4 or CompressionCodec.Zstd => StreamCodec.Inflate(
                codec,
                compressed,
                cap,
                out inflated
            ),
            _ => throw new InvariantViolationException($"codec {(int)codec} was refused before inflating"),
        };
    }

    public static Error TooLarge(CompressionCodec codec, int compressedBytes, int maxBytes) =>
        new(
            ErrorCode.DecompressionTooLarge,
            $"{compressedBytes} bytes of {codec} records decompress to more than the limit of {maxBytes} bytes"
        );
}
