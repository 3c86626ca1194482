using System.Buffers;

namespace GoQueue.Server.Protocols.Grpc.Wire;

/// <summary>
/// A growing pooled run of bytes in which a message is put together whose length is known only at its end. Not thread-safe; the owner disposes it
/// and may use it again afterwards.
/// </summary>
internal sealed class MessageBuffer : IDisposable
{
    private const int InitialCapacity = 4096;
    private byte[] array = [];

    public int Length { get; private set; }

    public ReadOnlySpan<byte> Written => array.AsSpan(0, Length);

    /// <summary>Makes room for <paramref name="count"/> more bytes of the message and returns them; they count at once.</summary>
    public Span<byte> Extend(int count)
    {
        int start = Length;
        int needed = checked(start + count);
        if (needed > array.Length)
        {
            byte[] larger = ArrayPool<byte>.Shared.Rent(Math.Max(Math.Max(needed, InitialCapacity), (int)Math.Min(2L * array.Length, Array.MaxLength)));
            Written.CopyTo(larger);
            ArrayPool<byte>.Shared.Return(array);
            array = larger;
        }

        Length = needed;
        return array.AsSpan(start, count);
    }

    public void Clear() => Length = 0;

    public void Dispose()
    {
        byte[] returned = array;
        array = [];
        Length = 0;
        ArrayPool<byte>.Shared.Return(returned);
    }
}
