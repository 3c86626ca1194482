using System.Buffers;
using System.IO.Compression;
using System.Numerics;
using K4os.Compression.LZ4.Streams;
using ZstdSharp;
using ZstdSharp.Unsafe;

namespace GoQueue.Core.Records.Compression;

/// <summary>The stream-based codecs, over pooled memory: gzip (RFC 1952), LZ4 frames and zstd (RFC 8878).</summary>
internal static class StreamCodec
{
    /// <summary>The frame format that Kafka clients accept: independent blocks of 64 KiB.</summary>
    private static readonly LZ4EncoderSettings KafkaFrames = new() { BlockSize = 64 << 10, ChainBlocks = false };

    /// <summary>The window size (log2) that streaming encoders request, however little data they write.</summary>
    private const int UsualZstdWindow = 23;

    public static void Compress(CompressionCodec codec, ReadOnlySpan<byte> source, PooledBytes output)
    {
        using PooledBytesStream sink = new(output);
        using Stream compressor = codec switch
        {
#if NET9_0_OR_GREATER
            // Level 1 of zlib-ng uses fixed Huffman codes, which make text about 40% larger than in a Kafka client's batch.
            CompressionCodec.Gzip => new GZipStream(sink, new ZLibCompressionOptions { CompressionLevel = 2 }, leaveOpen: true),
#else
            CompressionCodec.Gzip => new GZipStream(sink, CompressionLevel.Fastest, leaveOpen: true),
#endif
            CompressionCodec.Lz4 => LZ4Stream.Encode(sink, KafkaFrames, leaveOpen: true),
            _ => new CompressionStream(sink, leaveOpen: true),
        };
        compressor.Write(source);
    }

    public static unsafe Error? Inflate(CompressionCodec codec, ReadOnlySpan<byte> compressed, int maxBytes, out InflatedRecords? inflated)
    {
        fixed (byte* start = compressed)
        {
            using UnmanagedMemoryStream source = new(start, compressed.Length);
            return Inflate(codec, source, compressed.Length, maxBytes, out inflated);
        }
    }

    private static Stream Decompressor(CompressionCodec codec, Stream source, int maxBytes)
    {
        if (codec != CompressionCodec.Zstd)
        {
            return codec == CompressionCodec.Gzip ? new GZipStream(source, CompressionMode.Decompress) : LZ4Stream.Decode(source);
        }

        DecompressionStream zstd = new(source);
        // The decoder holds a window in addition to the output.
        zstd.SetParameter(ZSTD_dParameter.ZSTD_d_windowLogMax, Math.Max(UsualZstdWindow, BitOperations.Log2((uint)maxBytes)));
        return zstd;
    }

    private static Error? Inflate(CompressionCodec codec, Stream source, int compressedBytes, int maxBytes, out InflatedRecords? inflated)
    {
        inflated = null;
        byte[] output = ArrayPool<byte>.Shared.Rent((int)Math.Clamp(4L * compressedBytes, 1, Math.Max(maxBytes, 1)));
        int length = 0;
        try
        {
            using Stream decompressor = Decompressor(codec, source, maxBytes);
            while (true)
            {
                // Allow one byte beyond the limit, to distinguish output at the limit from output above it.
                int room = (int)Math.Min(output.Length, maxBytes + 1L) - length;
                if (room == 0)
                {
                    output = Double(output, length);
                    continue;
                }

                int read = decompressor.Read(output, length, room);
                if (read == 0)
                {
                    break;
                }

                length += read;
                if (length > maxBytes)
                {
                    ArrayPool<byte>.Shared.Return(output);
                    return BatchCompression.TooLarge(codec, compressedBytes, maxBytes);
                }
            }
        }
        catch (Exception damage) when (damage is not OutOfMemoryException) // Each library reports corrupt input with different exceptions.
        {
            ArrayPool<byte>.Shared.Return(output);
            return RecordBatchValidator.Corrupt($"the records are not valid {codec} data: {damage.Message}");
        }

        inflated = new InflatedRecords(output, length);
        return null;
    }

    private static byte[] Double(byte[] output, int length)
    {
        byte[] larger = ArrayPool<byte>.Shared.Rent((int)Math.Min(2L * output.Length, Array.MaxLength));
        output.AsSpan(0, length).CopyTo(larger);
        ArrayPool<byte>.Shared.Return(output);
        return larger;
    }

    /// <summary>Write-only stream into a <see cref="PooledBytes"/>.</summary>
    private sealed class PooledBytesStream(PooledBytes output) : Stream
    {
        public override bool CanRead => false;

        public override bool CanSeek => false;

        public override bool CanWrite => true;

        public override long Length => output.Length;

        public override long Position
        {
            get => output.Length;
            set => throw new NotSupportedException();
        }

        public override void Flush() { }

        public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

        public override void Write(ReadOnlySpan<byte> buffer) => buffer.CopyTo(output.Extend(buffer.Length));

        public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();
    }
}
