using System.Buffers;

namespace GoQueue.Server.Protocols.Grpc.Wire;

/// <summary>
/// A growable pooled buffer for building a message of unknown length. Not thread-safe. The owner disposes it and may reuse it afterwards.
/// </summary>
internal sealed class MessageBuffer : IDisposable
{
    private const int InitialCapacity = 4096;
    private byte[] array = [];

    public int Length { get; private set; }

    public ReadOnlySpan<byte> Written => array.AsSpan(0, Length);

    /// <summary>Extends the length by <paramref name="count"/> bytes and returns them for writing.</summary>
    public Span<byte> Extend(int count)
    {
        int start = Length;
        int needed = checked(start + count);
        if (needed > array.Length)
        {
            byte[] larger = ArrayPool<byte>.Shared.Rent(
                Math.Max(Math.Max(needed, InitialCapacity), (int)Math.Min(2L * array.Length, Array.MaxLength))
            );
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
