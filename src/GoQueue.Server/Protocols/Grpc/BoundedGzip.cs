using System.Buffers;
using System.IO.Compression;
using Grpc.Net.Compression;

namespace GoQueue.Server.Protocols.Grpc;

/// <summary>Inflates gzip messages up to the size that plain ones may have. The library's own provider has no bound, so a few bytes could take all memory.</summary>
internal sealed class BoundedGzip(int maxBytes) : ICompressionProvider
{
    public string EncodingName => "gzip";

    /// <summary>Answers are sent plain, so nothing asks for this.</summary>
    public Stream CreateCompressionStream(Stream stream, CompressionLevel? compressionLevel) => new GZipStream(stream, compressionLevel ?? CompressionLevel.Fastest, leaveOpen: true);

    public Stream CreateDecompressionStream(Stream stream) => Inflate(stream);

    public MemoryStream Inflate(Stream stream)
    {
        using GZipStream gzip = new(stream, CompressionMode.Decompress);
        MemoryStream inflated = new();
        byte[] chunk = ArrayPool<byte>.Shared.Rent(16 << 10);
        try
        {
            for (int read; (read = gzip.Read(chunk)) > 0;)
            {
                inflated.Write(chunk, 0, read);
                if (inflated.Length > maxBytes)
                {
                    throw Refusal.TooLarge(maxBytes);
                }
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(chunk);
        }

        inflated.Position = 0;
        return inflated;
    }
}
