namespace GoQueue.Storage.Journal;

/// <summary>Tracks the logs that wait for a frame, and the logs with entries that their segments lack. Thread-safe.</summary>
internal sealed class JournalBacklog(JournalOptions options)
{
    private const int MaxAgeTicks = 10;

    private readonly Lock gate = new();
    private readonly Queue<JournalLink> submitted = new();
    private readonly LinkedList<JournalLink> unflushed = new(); // ordered by their oldest entry
    private long bufferedBytes;
    private long requestedBytes; // the part of bufferedBytes that requested flushes will release
    private long ticks;

    public long BufferedBytes => Volatile.Read(ref bufferedBytes);

    public bool HasSubmitted
    {
        get
        {
            lock (gate)
            {
                return submitted.Count > 0;
            }
        }
    }

    /// <summary>No segment lacks an entry of a frame below this sequence.</summary>
    public long OldestNeeded
    {
        get
        {
            lock (gate)
            {
                return unflushed.First is { } oldest && !options.Has(JournalBugs.ReuseBeforeSegmentFlush)
                    ? oldest.Value.UnflushedSince.Sequence
                    : long.MaxValue;
            }
        }
    }

    public void Charge(long bytes) => Interlocked.Add(ref bufferedBytes, bytes);

    public void Tick() => Interlocked.Increment(ref ticks);

    public void Submit(JournalLink link, JournalFiles files)
    {
        lock (gate)
        {
            if (link.Node.List is null)
            {
                // Reading the sequence under the lock keeps the list ordered.
                link.UnflushedSince = (files.NextSequence, ticks);
                unflushed.AddLast(link.Node);
            }

            submitted.Enqueue(link);
        }
    }

    /// <summary>Dequeues the links of the next frame, and returns the size of their batches.</summary>
    public int TakeFrame(List<JournalLink> links)
    {
        lock (gate)
        {
            int bytes = 0;
            while (bytes < options.FrameBytes && submitted.TryDequeue(out JournalLink? link))
            {
                links.Add(link);
                bytes += link.PendingBytes;
            }

            return bytes;
        }
    }

    /// <summary>Returns the log with the oldest entry if it should flush its segment. Each request is returned once.</summary>
    public (JournalLink Link, JournalFlushCause Cause)? TakeDue(long reclaimBelow)
    {
        lock (gate)
        {
            LinkedListNode<JournalLink>? node = unflushed.First;
            while (node is { Value.RequestedBytes: not null })
            {
                node = node.Next;
            }

            if (node?.Value is not { } link)
            {
                return null;
            }

            JournalFlushCause? cause =
                link.UnflushedSince.Sequence < reclaimBelow ? JournalFlushCause.Space
                : BufferedBytes - requestedBytes > options.BufferBytes / 4 * 3 ? JournalFlushCause.Memory
                : ticks - link.UnflushedSince.Tick >= MaxAgeTicks ? JournalFlushCause.Age
                : null;
            link.RequestedBytes = cause is null ? null : link.ChargedBytes;
            requestedBytes += link.RequestedBytes ?? 0;
            return cause is { } due ? (link, due) : null;
        }
    }

    public void Remove(JournalLink link)
    {
        lock (gate)
        {
            Charge(-link.ChargedBytes);
            requestedBytes -= link.RequestedBytes ?? 0;
            link.RequestedBytes = null;
            link.Node.List?.Remove(link.Node);
        }
    }
}
