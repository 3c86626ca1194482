namespace GoQueue.Core;

/// <summary>
/// Limits the buffer memory of one node, regardless of its number of partitions. The budget covers in-flight requests, data in flight to
/// consumers and replicas, and the partitions' caches of recent batches. The caches use at most half of the budget and are evicted in
/// favour of all other uses, least recently written first.
/// </summary>
/// <param name="maxBytes">The total budget.</param>
/// <param name="buffers">Returns the bytes of all buffers in use, including cached ones. Must be thread-safe.</param>
/// <remarks>
/// Lock order: one thread at a time evicts; a cache's own lock is taken inside the eviction lock; the list of caches is locked last, and no
/// other lock is taken inside it.
/// </remarks>
public sealed class MemoryBudget(long maxBytes, Func<long> buffers)
{
    /// <summary>Small enough that the buffer pool keeps the evicted arrays for the next batches.</summary>
    private const long MaxEvictionStep = 2 << 20;

    private readonly Lock evictionLock = new();
    private readonly Lock cacheListLock = new();
    private readonly LinkedList<IYieldingCache> caches = new(); // The non-empty caches, in eviction order.
    private long cached;
    private long others;

    /// <summary>The error returned when the budget is exhausted.</summary>
    public static readonly Error Refusal = new(
        ErrorCode.Overloaded,
        "the node's memory budget for requests is exhausted; the request had no effect"
    );

    /// <summary>A budget without a limit, for hosts that limit memory themselves.</summary>
    public static MemoryBudget Unlimited { get; } = new(long.MaxValue, static () => 0);

    public long MaxBytes => maxBytes;

    /// <summary>The bytes in use, including caches.</summary>
    public long HeldBytes => buffers() + Volatile.Read(ref others);

    /// <summary>The bytes held by caches.</summary>
    public long CachedBytes => Volatile.Read(ref cached);

    /// <summary>Invoked, from any thread, each time the budget is insufficient. It must return quickly.</summary>
    public Action? OnShortage { get; set; }

    /// <summary>Like <see cref="OnShortage"/>, for a full <see cref="StatePool"/>.</summary>
    public Action? OnStateShortage { get; set; }

    /// <summary>The message ids and delayed messages that are not in files yet.</summary>
    public StatePool Pending { get; init; } = new(maxBytes / 4);

    /// <summary>The messages that are leased, or wait for a retry or for their key.</summary>
    public StatePool Deliveries { get; init; } = new(maxBytes / 2);

    /// <summary>The sequence numbers of idempotent producers, and the open and aborted transactions.</summary>
    public StatePool Producers { get; init; } = new(maxBytes / 2);

    /// <summary>The indexes of active segments.</summary>
    public StatePool Indexes { get; init; } = new(maxBytes / 8);

    /// <summary>The offset ranges of state records, of priorities, and of acknowledgements ahead of a backlog.</summary>
    public StatePool Ranges { get; init; } = new(maxBytes / 8);

    /// <summary>The indexes that leaders build for lag queries and job ids.</summary>
    public StatePool Queries { get; init; } = new(maxBytes / 16);

    /// <summary>The Bloom filters of the message ids in files. They are outside the heap.</summary>
    public StatePool Filters { get; init; } = new(maxBytes / 4);

    /// <summary>The bytes in all state pools.</summary>
    public long StateBytes =>
        Pending.UsedBytes
        + Deliveries.UsedBytes
        + Producers.UsedBytes
        + Indexes.UsedBytes
        + Ranges.UsedBytes
        + Queries.UsedBytes
        + Filters.UsedBytes;

    /// <summary>State never takes the last third, because reads and acknowledgements need buffers to free it.</summary>
    private long ChargedBytes => HeldBytes + Math.Min(StateBytes, maxBytes / 3 * 2);

    /// <summary>The limit on all caches together. Half of the budget by default, and at most.</summary>
    public long MaxCachedBytes
    {
        get => Math.Min(field, maxBytes / 2);
        init;
    } = long.MaxValue;

    /// <summary>
    /// Creates a budget of half the memory available to the runtime, which is the machine's memory or a lower container or runtime limit.
    /// The other half is left for other objects, the buffer pool's idle arrays and garbage collector overhead.
    /// </summary>
    /// <remarks>
    /// The caches get 64 MiB per CPU, a fraction of a second of writes at full speed. While they grow, every batch takes new memory, whose
    /// page faults cost as much as the rest of a publish.
    /// </remarks>
    public static MemoryBudget OfThisProcess() =>
        new(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 2, static () => SharedBuffer.HeldBytes)
        {
            MaxCachedBytes = (long)Environment.ProcessorCount << 26,
        };

    /// <summary>
    /// Returns whether the budget allows more bytes, after evicting from caches if necessary. If it returns false, respond with
    /// <see cref="Refusal"/>.
    /// </summary>
    public bool HasRoom(long bytes = 0)
    {
        if (ChargedBytes + bytes <= maxBytes)
        {
            return true;
        }

        Evict(bytes);
        if (ChargedBytes + bytes <= maxBytes)
        {
            return true;
        }

        OnShortage?.Invoke();
        return false;
    }

    /// <summary>
    /// Reserves memory that is not a <see cref="SharedBuffer"/> until <see cref="GiveBack"/> is called. Returns false if the budget is
    /// exhausted.
    /// </summary>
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

    /// <summary>Registers a cache that has become non-empty.</summary>
    public void Enter(LinkedListNode<IYieldingCache> cache)
    {
        lock (cacheListLock)
        {
            caches.AddLast(cache);
        }
    }

    /// <summary>Unregisters a cache that has become empty.</summary>
    public void Leave(LinkedListNode<IYieldingCache> cache)
    {
        lock (cacheListLock)
        {
            caches.Remove(cache);
        }
    }

    /// <summary>Records a change in a cache's size. Call it under the cache's lock.</summary>
    public void Count(long change) => Interlocked.Add(ref cached, change);

    /// <summary>Evicts from caches if they exceed their limit. Call it after adding to a cache, outside the cache's lock.</summary>
    public void Balance()
    {
        if (CachedBytes > MaxCachedBytes || ChargedBytes > maxBytes)
        {
            Evict(0);
        }
    }

    /// <summary>Evicts until usage is up to an eighth below the limits, so that not every addition triggers an eviction.</summary>
    private void Evict(long bytes)
    {
        lock (evictionLock)
        {
            long target = MaxCachedBytes - Math.Min(MaxCachedBytes / 8, MaxEvictionStep);
            while ((CachedBytes > target || ChargedBytes + bytes > maxBytes / 8 * 7) && Next() is { } cache)
            {
                cache.Yield();
            }
        }
    }

    private IYieldingCache? Next()
    {
        lock (cacheListLock)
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
