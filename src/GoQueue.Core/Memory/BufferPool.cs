using System.Numerics;

namespace GoQueue.Core;

/// <summary>The arrays of <see cref="SharedBuffer"/> while nobody uses them: any number of any size, up to so many bytes together. Any thread.</summary>
/// <remarks>
/// The runtime's pool keeps a few dozen arrays of each size. A tail cache gives back hundreds of small ones for one large batch and wants them again a moment later, so most were made anew, lived on in the cache and
/// were copied by two collections: those pauses were the tail of the latency of a publish.
/// </remarks>
/// <param name="maxIdleBytes">Beyond it the size gives way that was not asked for the longest. Arrays of more than half of it are not kept.</param>
public sealed class BufferPool(int maxIdleBytes)
{
    /// <summary>There are so many sizes from one power of two to the next: a new array is at most a quarter longer than asked for.</summary>
    private const int SizesPerDoubling = 4;
    private const int SmallestBytes = 64;

    /// <summary>From here to where the runtime keeps arrays apart by itself, they are made where no collection moves them.</summary>
    private const int SmallestPinnedBytes = 4 << 10;
    private const int LargeObjectBytes = 85_000;

    private readonly Lock gate = new();
    private readonly Stack<byte[]>[] idle = [.. Enumerable.Range(0, ClassOf(maxIdleBytes / 2)).Select(static _ => new Stack<byte[]>())]; // the last one used goes first: it may be in the processor's cache
    private readonly long[] lastWanted = new long[ClassOf(maxIdleBytes / 2)]; // the number of the last rent of each size
    private long rents;
    private long idleBytes;

    /// <summary>Keeps 4 MiB for each processor and 16 MiB at least, but no more than a thirty-second of the memory that the runtime may use.</summary>
    public static BufferPool OfThisProcess { get; } =
        new((int)Math.Min(Math.Clamp(Environment.ProcessorCount, 4, 64) << 22, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 32));

    /// <summary>Of the arrays that wait to be used again.</summary>
    public long IdleBytes => Volatile.Read(ref idleBytes);

    /// <summary>The length of an array that is made for so many bytes.</summary>
    public int LengthFor(int length) => ClassOf(length) < idle.Length ? LengthOf(ClassOf(length)) : length;

    /// <summary>An array of at least that length, with unspecified content. An idle one serves that is less than twice as long as a new one: else every change in the sizes of batches would make new ones.</summary>
    public byte[] Rent(int length)
    {
        int first = ClassOf(length);
        if (first >= idle.Length)
        {
            return GC.AllocateUninitializedArray<byte>(length);
        }

        lock (gate)
        {
            lastWanted[first] = ++rents;
            for (int at = first; at < Math.Min(first + SizesPerDoubling, idle.Length); at++)
            {
                if (idle[at].TryPop(out byte[]? array))
                {
                    lastWanted[at] = rents;
                    idleBytes -= array.Length;
                    return array;
                }
            }
        }

        int bytes = LengthOf(first);
        return GC.AllocateUninitializedArray<byte>(bytes, pinned: bytes is >= SmallestPinnedBytes and < LargeObjectBytes);
    }

    /// <param name="array">Of <see cref="Rent"/>; nobody uses it any more.</param>
    public void Return(byte[] array)
    {
        int at = ClassOf(array.Length);
        if (at >= idle.Length)
        {
            return;
        }

        lock (gate)
        {
            idle[at].Push(array);
            idleBytes += array.Length;
            while (idleBytes > maxIdleBytes)
            {
                idleBytes -= LeastWanted().Pop().Length;
            }
        }
    }

    private Stack<byte[]> LeastWanted()
    {
        int least = -1;
        for (int at = 0; at < idle.Length; at++)
        {
            least = idle[at].Count > 0 && (least < 0 || lastWanted[at] < lastWanted[least]) ? at : least;
        }

        return idle[least];
    }

    /// <summary>The number of the smallest size that has room: 64 is 0, then 80, 96, 112, 128, 160 and so on.</summary>
    private static int ClassOf(int length)
    {
        if (length <= SmallestBytes)
        {
            return 0;
        }

        int shift = BitOperations.Log2((uint)length - 1) - 2; // the three highest bits tell the size
        return ((shift - 5) * SizesPerDoubling) + ((length - 1) >> shift) + 1;
    }

    private static int LengthOf(int sizeClass) => (SizesPerDoubling + (sizeClass % SizesPerDoubling)) << (4 + (sizeClass / SizesPerDoubling));
}
