using System.Buffers;

namespace GoQueue.Core;

/// <summary>
/// A growable byte buffer in one pooled array, for reuse by an encoder. Not thread-safe. The owner must dispose it. If it is used after
/// disposal, it rents a new array.
/// </summary>
public sealed class PooledBytes(int initialCapacity) : IBufferWriter<byte>, IDisposable
{
    private byte[] array = [];
    private int firstCapacity = initialCapacity;

    /// <summary>Bytes in use.</summary>
    public int Length { get; private set; }

    public int Capacity => array.Length;

    public Span<byte> Span => array.AsSpan(0, Length);

    /// <summary>The bytes in use, valid until the next change.</summary>
    public ReadOnlyMemory<byte> Memory => array.AsMemory(0, Length);

    /// <summary>Appends <paramref name="count"/> bytes with unspecified content and returns them.</summary>
    public Span<byte> Extend(int count)
    {
        int start = Length;
        if (count > array.Length - start)
        {
            Grow(checked(start + count));
        }

        Length = start + count;
        return array.AsSpan(start, count);
    }

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        int needed = checked(Length + Math.Max(sizeHint, 1));
        if (needed > array.Length)
        {
            Grow(needed);
        }

        return array.AsMemory(Length);
    }

    public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    public void Advance(int count) => Extend(count);

    /// <summary>Discards all bytes after the first <paramref name="length"/>, and keeps the array.</summary>
    public void Truncate(int length)
    {
        Invariant.Check(length >= 0 && length <= Length, "a run of bytes only shrinks");
        Length = length;
    }

    /// <summary>
    /// Moves the bytes into a buffer whose reference the caller owns, and leaves this instance empty. If the bytes fill at least half of
    /// the array, the array itself is transferred and the next array starts at the same size. Otherwise the bytes are copied.
    /// </summary>
    public SharedBuffer Take()
    {
        int length = Length;
        Length = 0;
        if (length <= array.Length / 2)
        {
            return SharedBuffer.CopyOf(array.AsSpan(0, length));
        }

        SharedBuffer taken = new(array, length);
        (array, firstCapacity) = ([], length);
        return taken;
    }

    public void Dispose()
    {
        byte[] returned = array;
        array = [];
        Length = 0;
        if (returned.Length > 0)
        {
            BufferPool.OfThisProcess.Return(returned);
        }
    }

    private void Grow(int needed)
    {
        int doubled = (int)Math.Min(2L * array.Length, Array.MaxLength);
        byte[] larger = BufferPool.OfThisProcess.Rent(Math.Max(Math.Max(needed, doubled), firstCapacity));
        array.AsSpan(0, Length).CopyTo(larger);
        if (array.Length > 0)
        {
            BufferPool.OfThisProcess.Return(array);
        }

        array = larger;
    }
}
