using GoQueue.Core;
using GoQueue.Core.Tiering;
using GoQueue.Storage.Tiering;
using GoQueue.Threading;

namespace GoQueue.Broker.Tiering;

/// <summary>
/// A node's LRU cache of footers, chunks and slices. Concurrent requests share one download, and failures are not cached. Unread
/// prefetched chunks may fill half of the cache and are not evicted, so that many readers slow down instead of thrashing. Thread-safe.
/// </summary>
internal sealed class RangeCache(
    RangeStore store,
    long maxBytes,
    MemoryBudget memory,
    TimeProvider time,
    TaskObserver tasks,
    CancellationToken stopping
)
{
    private const int FooterIndex = -1;
    private const int MaxDownloads = 256;

    /// <summary>Approximates the memory of an entry without its content.</summary>
    private const int EntryBytes = 512;

    private static readonly TimeSpan MaxIdle = TimeSpan.FromSeconds(30);
    private static readonly Error Busy = new(ErrorCode.Overloaded, "too many reads from the object store are in progress; retry");

    private readonly Lock gate = new();
    private readonly Dictionary<Key, LinkedListNode<Entry>> entries = [];
    private readonly LinkedList<Entry> byUse = new(); // least recently used first
    private long sizeBytes;
    private long unreadBytes;
    private int downloads;

    public TaskObserver Tasks => tasks;

    public long SizeBytes => Volatile.Read(ref sizeBytes);

    public BatchPositions Positions { get; } = new(maxBytes, time);

    public bool Contains(TopicPartition partition, TieredRange range, RangeChunk chunk)
    {
        lock (gate)
        {
            return entries.ContainsKey(new Key(partition, range, chunk.Position));
        }
    }

    /// <summary>Returns a reference to bytes of a chunk, which the caller must verify and release.</summary>
    public async ValueTask<Result<SharedBuffer>> SliceAsync(TopicPartition partition, TieredRange range, int position, int length) =>
        Pin(new Key(partition, range, position, length), new RangeChunk(default, default, position, length, 0), readAhead: 0) is { } entry
            ? await BytesAsync(entry)
            : Busy;

    public async ValueTask<Result<RangeFooter>> FooterAsync(TopicPartition partition, TieredRange range)
    {
        if (Pin(new Key(partition, range, FooterIndex), default, readAhead: 0) is not { } entry)
        {
            return Busy;
        }

        Error error = await entry.Loaded.Task;
        Unpin(entry);
        return entry.Footer is { } footer ? footer : error;
    }

    /// <summary>Returns a reference to a chunk's bytes, which the caller must release.</summary>
    /// <param name="firstRead">Called on a chunk's first read, with the read-ahead that prefetched the chunk, or 0.</param>
    public async ValueTask<Result<SharedBuffer>> ChunkAsync(
        TopicPartition partition,
        TieredRange range,
        RangeChunk chunk,
        Action<int>? firstRead
    )
    {
        if (Pin(new Key(partition, range, chunk.Position), chunk, readAhead: 0) is not { } entry)
        {
            return Busy;
        }

        if (entry.TryMarkRead())
        {
            firstRead?.Invoke(entry.ReadAhead);
        }

        return await BytesAsync(entry);
    }

    /// <summary>Starts downloading a chunk, if the cache has space.</summary>
    public void Prefetch(TopicPartition partition, TieredRange range, RangeChunk chunk, int readAhead)
    {
        if (Pin(new Key(partition, range, chunk.Position), chunk, readAhead) is { } entry)
        {
            Unpin(entry);
        }
    }

    /// <summary>Evicts idle entries, and all entries after the node has stopped.</summary>
    public void Trim()
    {
        lock (gate)
        {
            TimeSpan now = time.GetElapsedTime(0);
            for (LinkedListNode<Entry>? node = byUse.First; node is not null; )
            {
                Entry entry = node.Value;
                node = node.Next;
                bool isIdle = now - entry.UsedAt > MaxIdle || stopping.IsCancellationRequested;
                if (!isIdle && sizeBytes <= maxBytes)
                {
                    return;
                }

                if (entry.Pins == 0 && (isIdle || !entry.IsPrefetched))
                {
                    Remove(entry);
                }
            }
        }
    }

    private async ValueTask<Result<SharedBuffer>> BytesAsync(Entry entry)
    {
        Error error = await entry.Loaded.Task;
        SharedBuffer? bytes = entry.Bytes?.Retain();
        Unpin(entry);
        return bytes is null ? error : bytes;
    }

    /// <summary>Finds or starts a download, and protects it from eviction. Returns null if a limit is reached.</summary>
    private Entry? Pin(Key key, RangeChunk chunk, int readAhead)
    {
        Entry entry;
        bool hasMemory = memory.HasRoom(chunk.Length);
        lock (gate)
        {
            if (entries.TryGetValue(key, out LinkedListNode<Entry>? node))
            {
                byUse.Remove(node);
                byUse.AddLast(node);
                return Use(node.Value, readAhead);
            }

            bool mayPrefetch = unreadBytes + chunk.Length <= maxBytes / 2 && downloads < MaxDownloads / 2;
            if (!hasMemory || downloads >= MaxDownloads || (readAhead > 0 && !mayPrefetch))
            {
                return null;
            }

            long size = EntryBytes + (key.Position == FooterIndex ? 2L * key.Range.FooterBytes : chunk.Length);
            entry = new Entry(key, size) { IsPrefetched = true, Pins = 1 }; // the download holds one pin
            entries.Add(key, byUse.AddLast(entry));
            sizeBytes += size;
            unreadBytes += size;
            downloads++;
            Use(entry, readAhead);
        }

        tasks.Observe(LoadAsync(entry, chunk), "loading from the object store");
        return entry;
    }

    private Entry Use(Entry entry, int readAhead)
    {
        if (readAhead == 0)
        {
            EndPrefetch(entry);
        }

        entry.ReadAhead = Math.Max(entry.ReadAhead, readAhead);
        entry.UsedAt = time.GetElapsedTime(0);
        entry.Pins++;
        return entry;
    }

    private void Unpin(Entry entry)
    {
        lock (gate)
        {
            entry.Pins--;
            Trim();
        }
    }

    /// <summary>Never throws: the waiting readers receive the failure.</summary>
    private async Task LoadAsync(Entry entry, RangeChunk chunk)
    {
        (TopicPartition partition, TieredRange range, int position, int sliceBytes) = entry.Key;
        Error error;
        try
        {
            if (position == FooterIndex)
            {
                entry.Footer = (await store.ReadFooterAsync(partition, range, stopping)).TryGet(out RangeFooter? footer, out error)
                    ? footer
                    : null;
            }
            else
            {
                Result<SharedBuffer> read = await store.ReadChunkAsync(partition, range, chunk, hasChecksum: sliceBytes == 0, stopping);
                entry.Bytes = read.TryGet(out SharedBuffer? bytes, out error) ? bytes : null;
            }
        }
        catch (Exception failure)
        {
            error = RangeStore.Unavailable($"cannot read {range.KeyOf(partition)}: {failure.Message}");
        }

        lock (gate)
        {
            downloads--;
            if (error.Code != ErrorCode.None)
            {
                Remove(entry);
            }

            Unpin(entry);
        }

        entry.Loaded.SetResult(error);
    }

    private void Remove(Entry entry)
    {
        entries.Remove(entry.Key, out LinkedListNode<Entry>? node);
        byUse.Remove(node!);
        sizeBytes -= entry.Size;
        EndPrefetch(entry);
        entry.Bytes?.Release();
    }

    private void EndPrefetch(Entry entry)
    {
        unreadBytes -= entry.IsPrefetched ? entry.Size : 0;
        entry.IsPrefetched = false;
    }

    private readonly record struct Key(TopicPartition Partition, TieredRange Range, int Position, int SliceBytes = 0);

    private sealed class Entry(Key key, long size)
    {
        private bool wasRead;

        public Key Key => key;

        public long Size => size;

        public TaskCompletionSource<Error> Loaded { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public RangeFooter? Footer { get; set; }

        public SharedBuffer? Bytes { get; set; }

        public int Pins { get; set; }

        public TimeSpan UsedAt { get; set; }

        /// <summary>Whether no reader has requested the entry yet.</summary>
        public bool IsPrefetched { get; set; }

        public int ReadAhead { get; set; }

        public bool TryMarkRead() => !Interlocked.Exchange(ref wasRead, true);
    }
}
