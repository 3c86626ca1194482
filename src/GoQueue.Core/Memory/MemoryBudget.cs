namespace GoQueue.Core;

/// <summary>
/// The memory that one node may hold in buffers, however many partitions it has: requests under way, data on its way to readers and replicas, and the newest batches that partitions keep
/// for readers. These caches take half of it at most, and give way to everything else: those first that were not added to for the longest time.
/// </summary>
/// <param name="maxBytes">Of all of it.</param>
/// <param name="buffers">Bytes of buffers that somebody holds now, those in caches included. Any thread.</param>
/// <remarks>
/// Lock order: one thread at a time makes room; a cache's own lock is taken inside that; the list of caches is locked last and alone.
/// </remarks>
public sealed class MemoryBudget(long maxBytes, Func<long> buffers)
{
    private readonly Lock making = new();
    private readonly Lock listing = new();
    private readonly LinkedList<IYieldingCache> caches = new(); // those that hold something; who comes first yields first
    private long cached;
    private long others;

    /// <summary>The answer to who finds no room.</summary>
    public static readonly Error Refusal = new(ErrorCode.Overloaded,
        "the node's memory budget for requests is exhausted; the request had no effect");

    /// <summary>For hosts that bound memory by themselves.</summary>
    public static MemoryBudget Unlimited { get; } = new(long.MaxValue, static () => 0);

    public long MaxBytes => maxBytes;

    /// <summary>What is held now, caches included.</summary>
    public long HeldBytes => buffers() + Volatile.Read(ref others);

    /// <summary>What caches hold of it.</summary>
    public long CachedBytes => Volatile.Read(ref cached);

    /// <summary>Told, from any thread, of each time that there was not enough. Must be quick.</summary>
    public Action? OnShortage { get; set; }

    private long MaxCachedBytes => maxBytes / 2;

    /// <summary>
    /// Half of what the runtime may use, which is the machine's memory, or less in a container or under a limit of its own. The other half is for everything that is not a buffer, and for
    /// what the pool of buffers and the collector keep aside.
    /// </summary>
    public static MemoryBudget OfThisProcess() => new(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 2, static () => SharedBuffer.HeldBytes);

    /// <summary>Whether there is room for more, once the caches have made some. False is to be answered with <see cref="Refusal"/>.</summary>
    public bool HasRoom(long bytes = 0)
    {
        if (HeldBytes + bytes <= maxBytes)
        {
            return true;
        }

        MakeRoom(bytes);
        if (HeldBytes + bytes <= maxBytes)
        {
            return true;
        }

        OnShortage?.Invoke();
        return false;
    }

    /// <summary>Counts memory that is not a <see cref="SharedBuffer"/>, until <see cref="GiveBack"/>. False when there is no room.</summary>
    public bool TryTake(long bytes)
    {
        if (!HasRoom(bytes))
        {
            return false;
        }

        Interlocked.Add(ref others, bytes);
        return true;
    }

    public void GiveBack(long bytes) => Interlocked.Add(ref others, -bytes);

    /// <summary>A cache holds something from now on.</summary>
    public void Enter(LinkedListNode<IYieldingCache> cache)
    {
        lock (listing)
        {
            caches.AddLast(cache);
        }
    }

    /// <summary>A cache is empty.</summary>
    public void Leave(LinkedListNode<IYieldingCache> cache)
    {
        lock (listing)
        {
            caches.Remove(cache);
        }
    }

    /// <summary>What caches hold has changed. Called under the cache's lock.</summary>
    public void Count(long change) => Interlocked.Add(ref cached, change);

    /// <summary>Has caches yield if there is too much. Called after an addition, outside the cache's lock.</summary>
    public void Balance()
    {
        if (CachedBytes > MaxCachedBytes || HeldBytes > maxBytes)
        {
            MakeRoom(0);
        }
    }

    /// <summary>Frees an eighth more than is needed, so that not every addition comes here.</summary>
    private void MakeRoom(long bytes)
    {
        lock (making)
        {
            while ((CachedBytes > MaxCachedBytes / 8 * 7 || HeldBytes + bytes > maxBytes / 8 * 7) && Next() is { } cache)
            {
                cache.Yield();
            }
        }
    }

    private IYieldingCache? Next()
    {
        lock (listing)
        {
            if (caches.First is not { } first)
            {
                return null;
            }

            caches.RemoveFirst();
            caches.AddLast(first);
            return first.Value;
        }
    }
}
