using System.Buffers;
using System.IO.Compression;
using Grpc.Net.Compression;

namespace GoQueue.Server.Protocols.Grpc;

/// <summary>
/// Decompresses gzip messages up to the normal message size limit. The library's provider has no limit, so a tiny message could exhaust
/// memory.
/// </summary>
internal sealed class BoundedGzip(int maxBytes) : ICompressionProvider
{
    public string EncodingName => "gzip";

    /// <summary>Unused, because responses are not compressed.</summary>
    public Stream CreateCompressionStream(Stream stream, CompressionLevel? compressionLevel) =>
        new GZipStream(stream, compressionLevel ?? CompressionLevel.Fastest, leaveOpen: true);

    public Stream CreateDecompressionStream(Stream stream) => Inflate(stream);

    public MemoryStream Inflate(Stream stream)
    {
        using GZipStream gzip = new(stream, CompressionMode.Decompress);
        MemoryStream inflated = new();
        byte[] chunk = ArrayPool<byte>.Shared.Rent(16 << 10);
        try
        {
            for (int read; (read = gzip.Read(chunk)) > 0; )
            {
                inflated.Write(chunk, 0, read);
                if (inflated.Length > maxBytes)
                {
                    throw GrpcErrors.TooLarge(maxBytes);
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
