using GoQueue.Core;

namespace GoQueue.Storage.Cache;

/// <summary>
/// Caches the newest batches of a log, contiguous up to its end, and shares them with readers by reference. Evicts the oldest batches when
/// it exceeds its size limit or the node needs the memory. The lock is taken per append and per read, never per message.
/// </summary>
internal sealed class TailCache : IYieldingCache
{
    /// <summary>Bookkeeping counted per batch, so that many tiny batches are bounded too.</summary>
    private const int EntryOverhead = 128;

    private const int InitialCapacity = 4;

    private readonly Lock gate = new();
    private readonly MemoryBudget memory;
    private readonly LinkedListNode<IYieldingCache> listNode;
    private Entry[] ring = [];
    private int head;
    private int count;
    private long bytes;
    private long maxBytes;
    private bool hasGrown; // Since the last call to Yield.
    private bool wasUsed; // Since the last call to DropIfIdle.

    /// <param name="maxBytes">The size limit, including the unused capacity of the batch buffers.</param>
    /// <param name="memory">The node's memory budget, which counts whole buffers.</param>
    public TailCache(long maxBytes, MemoryBudget memory)
    {
        this.maxBytes = maxBytes;
        this.memory = memory;
        listNode = new LinkedListNode<IYieldingCache>(this);
    }

    /// <summary>The first cached offset; None if the cache is empty.</summary>
    public Offset Start
    {
        get
        {
            lock (gate)
            {
                return count == 0 ? Offset.None : At(0).Base;
            }
        }
    }

    /// <summary>Adds the next batch and takes its own reference.</summary>
    public void Add(Offset baseOffset, Offset next, SharedBuffer batch)
    {
        if (Volatile.Read(ref maxBytes) == 0)
        {
            return;
        }

        lock (gate)
        {
            Invariant.Check(count == 0 || At(count - 1).Next <= baseOffset, "the tail cache grows at its end");
            while (count > 0 && At(count - 1).Next < baseOffset)
            {
                DropLast(); // After a gap, as from a partly failed write, the cache restarts empty.
            }

            if (count == ring.Length)
            {
                Grow();
            }

            memory.Count(SizeOf(batch));
            ring[(head + count) & (ring.Length - 1)] = new Entry(baseOffset, next, batch.Retain());
            count++;
            bytes += SizeOf(batch);
            hasGrown = true;
            wasUsed = true;
            if (count == 1)
            {
                memory.Enter(listNode);
            }

            EvictTo(maxBytes);
        }

        memory.Balance();
    }

    /// <summary>
    /// Returns whole batches starting with the one that contains <paramref name="from"/>, each with a reference for the caller. Returns
    /// null on a cache miss.
    /// </summary>
    public BufferSlice[]? TryRead(Offset from, Offset upTo, int maxReadBytes, out Offset next)
    {
        next = from;
        lock (gate)
        {
            if (count == 0 || from < At(0).Base || from >= At(count - 1).Next)
            {
                return null;
            }

            wasUsed = true;
            int first = Find(from);
            int last = first;
            long total = 0;
            while (last < count && At(last).Next <= upTo && (last == first || total + At(last).Batch.Length <= maxReadBytes))
            {
                total += At(last).Batch.Length;
                last++;
            }

            BufferSlice[] slices = new BufferSlice[last - first];
            for (int index = first; index < last; index++)
            {
                SharedBuffer batch = At(index).Batch;
                slices[index - first] = new BufferSlice(batch.Retain(), 0, batch.Length);
                next = At(index).Next;
            }

            return slices;
        }
    }

    /// <summary>Drops batches that reach beyond <paramref name="end"/>.</summary>
    public void TruncateTo(Offset end)
    {
        lock (gate)
        {
            while (count > 0 && At(count - 1).Next > end)
            {
                DropLast();
            }
        }
    }

    /// <summary>Drops batches that end at or before <paramref name="end"/>, because the log's version of them has changed.</summary>
    public void DropBelow(Offset end)
    {
        lock (gate)
        {
            while (count > 0 && At(0).Next <= end)
            {
                DropFirst();
            }
        }
    }

    /// <summary>Changes the size limit.</summary>
    public void Resize(long newMaxBytes)
    {
        lock (gate)
        {
            maxBytes = newMaxBytes;
            EvictTo(maxBytes);
        }
    }

    /// <summary>Empties the cache unless a batch was added or read since the previous call.</summary>
    public void DropIfIdle()
    {
        lock (gate)
        {
            EvictTo(wasUsed ? maxBytes : 0);
            wasUsed = false;
        }
    }

    public void Yield()
    {
        lock (gate)
        {
            EvictTo(hasGrown ? bytes / 2 : 0);
            hasGrown = false;
        }
    }

    private void EvictTo(long max)
    {
        while (count > 0 && bytes > max)
        {
            DropFirst();
        }
    }

    private void DropFirst()
    {
        int first = head;
        head = (head + 1) & (ring.Length - 1);
        Drop(first);
    }

    private void DropLast() => Drop((head + count - 1) & (ring.Length - 1));

    /// <param name="slot">The slot of the first or last cached batch.</param>
    private void Drop(int slot)
    {
        SharedBuffer batch = ring[slot].Batch;
        memory.Count(-SizeOf(batch));
        bytes -= SizeOf(batch);
        batch.Release();
        ring[slot] = default;
        if (--count == 0)
        {
            memory.Leave(listNode);
            ring = []; // An idle partition holds no memory.
            head = 0;
        }
    }

    /// <summary>Counts the buffer's capacity, which can be up to twice the batch size.</summary>
    private static long SizeOf(SharedBuffer batch) => EntryOverhead + batch.Capacity;

    private void Grow()
    {
        Entry[] larger = new Entry[Math.Max(InitialCapacity, ring.Length * 2)];
        for (int index = 0; index < count; index++)
        {
            larger[index] = At(index);
        }

        ring = larger;
        head = 0;
    }

    private int Find(Offset offset)
    {
        int low = 0;
        int high = count - 1;
        while (low < high)
        {
            int middle = low + ((high - low + 1) / 2);
            if (At(middle).Base <= offset)
            {
                low = middle;
            }
            else
            {
                high = middle - 1;
            }
        }

        return low;
    }

    private ref Entry At(int index) => ref ring[(head + index) & (ring.Length - 1)];

    private readonly record struct Entry(Offset Base, Offset Next, SharedBuffer Batch);
}
