namespace GoQueue.Core;

/// <summary>
/// A pooled, reference-counted byte buffer. Network reads, log writes, the tail cache and fetch responses share the same buffer. A new
/// buffer has one reference, owned by the caller that rented it. Each holder receives a reference or takes one with
/// <see cref="TryRetain"/>, and calls <see cref="Release"/> once. The last release returns the bytes to the pool.
/// </summary>
/// <remarks>Retain and release are thread-safe. The bytes are written only before the buffer is shared.</remarks>
public sealed class SharedBuffer : IDisposable
{
    private static long held;

    private byte[]? array;
    private int references = 1;

    /// <param name="array">An array from <see cref="BufferPool.OfThisProcess"/>. The buffer takes ownership.</param>
    internal SharedBuffer(byte[] array, int length)
    {
        Interlocked.Add(ref held, array.Length);
        this.array = array;
        Capacity = BufferPool.OfThisProcess.LengthFor(length);
        Length = length;
    }

    /// <summary>The total size of all buffers in use in this process, including capacity beyond the requested lengths.</summary>
    public static long HeldBytes => Volatile.Read(ref held);

    /// <summary>
    /// The nominal memory size of the buffer. The pool may supply a longer array, which only <see cref="HeldBytes"/> counts. Caches use
    /// this value so that a simulation is deterministic regardless of the pool's content.
    /// </summary>
    public int Capacity { get; }

    /// <summary>Bytes in use.</summary>
    public int Length { get; private set; }

    public Span<byte> Span => Bytes.AsSpan(0, Length);

    public Memory<byte> Memory => Bytes.AsMemory(0, Length);

    private byte[] Bytes
    {
        get
        {
            byte[]? bytes = array;
            Invariant.Check(bytes is not null, "a released buffer is not read");
            return bytes;
        }
    }

    /// <summary>A buffer of exactly <paramref name="length"/> bytes with unspecified content.</summary>
    public static SharedBuffer Rent(int length)
    {
        Invariant.Check(length >= 0, "a buffer has no negative length");
        return new SharedBuffer(BufferPool.OfThisProcess.Rent(length), length);
    }

    public static SharedBuffer CopyOf(ReadOnlySpan<byte> bytes)
    {
        SharedBuffer buffer = Rent(bytes.Length);
        bytes.CopyTo(buffer.Span);
        return buffer;
    }

    /// <summary>Shortens the buffer after a short read. Call it only before the buffer is shared.</summary>
    public void Truncate(int length)
    {
        Invariant.Check(length >= 0 && length <= Length, "a buffer only shrinks");
        Length = length;
    }

    /// <summary>Takes another reference. Returns false if the buffer was already released, which a racing reader must handle.</summary>
    public bool TryRetain()
    {
        int seen = Volatile.Read(ref references);
        while (seen > 0)
        {
            int before = Interlocked.CompareExchange(ref references, seen + 1, seen);
            if (before == seen)
            {
                return true;
            }

            seen = before;
        }

        return false;
    }

    /// <summary>Takes another reference on a buffer that the caller already holds.</summary>
    public SharedBuffer Retain()
    {
        Invariant.Check(TryRetain(), "a released buffer is not retained");
        return this;
    }

    /// <summary>Releases one reference.</summary>
    public void Release()
    {
        int left = Interlocked.Decrement(ref references);
        Invariant.Check(left >= 0, "a buffer is released once per reference");
        if (left > 0)
        {
            return;
        }

        byte[] bytes = Bytes;
        array = null;
        Interlocked.Add(ref held, -bytes.Length);
#if DEBUG
        bytes.AsSpan().Fill(0xDB); // Makes a use after release show up immediately as a CRC error.
#endif
        BufferPool.OfThisProcess.Return(bytes);
    }

    /// <summary>Calls <see cref="Release"/>, so that <c>using</c> releases the holder's reference.</summary>
    public void Dispose() => Release();
}
