using System.Buffers;

namespace GoQueue.Server.Protocols.Rest.Json;

/// <summary>A pooled, growable buffer for unescaped, decoded or compacted text. Ranges stay valid when it grows.</summary>
internal sealed class ByteArena : IDisposable
{
    /// <summary>A larger array is not kept for the next request.</summary>
    private const int KeptBytes = 64 << 10;

    private byte[] bytes = ArrayPool<byte>.Shared.Rent(1024);
    private int used;

    public ReadOnlySpan<byte> Span => bytes.AsSpan(0, used);

    /// <summary>Returns space for up to <paramref name="most"/> bytes. Call <see cref="Commit"/> with the number used.</summary>
    public Span<byte> Reserve(int most)
    {
        if (bytes.Length - used < most)
        {
            byte[] larger = ArrayPool<byte>.Shared.Rent(Math.Max(used + most, 2 * bytes.Length));
            Span.CopyTo(larger);
            ArrayPool<byte>.Shared.Return(bytes);
            bytes = larger;
        }

        return bytes.AsSpan(used, most);
    }

    public JsonBytes Commit(int length)
    {
        JsonBytes range = new(InArena: true, used, length);
        used += length;
        return range;
    }

    public void Clear()
    {
        used = 0;
        if (bytes.Length > KeptBytes)
        {
            ArrayPool<byte>.Shared.Return(bytes);
            bytes = ArrayPool<byte>.Shared.Rent(1024);
        }
    }

    public void Dispose()
    {
        ArrayPool<byte>.Shared.Return(bytes);
        bytes = [];
        used = 0;
    }
}

/// <summary>A byte range in either the raw request body or the arena.</summary>
internal readonly record struct JsonBytes(bool InArena, int Start, int Length)
{
    public ReadOnlySpan<byte> Of(ReadOnlySpan<byte> body, ByteArena arena) => (InArena ? arena.Span : body).Slice(Start, Length);
}
