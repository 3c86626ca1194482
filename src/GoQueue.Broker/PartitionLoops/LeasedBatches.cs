using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Core.Scheduling;
using GoQueue.Storage;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>
/// Keeps leased messages available for dead-lettering where nothing waits for their leases: in compaction, in an explicit deletion and in
/// the retention of an exclusive group's messages. The leader copies the leased batches to memory before the data is removed. Like the
/// leases, the copies do not survive a leader change. Thread-safe.
/// </summary>
internal sealed class LeasedBatches(
    PartitionLog log,
    StatePool pool,
    ITurnScheduler readers,
    Func<Offset, ValueTask<Result<byte[]?>>> readEvicted
)
{
    /// <summary>No more batches are copied once the partition's copies reach this size.</summary>
    private const long MaxBytes = 64 << 20;

    private readonly Lock gate = new();
    private readonly HashSet<Func<IEnumerable<OffsetRange>>> holders = []; // guarded by gate
    private volatile Copy[] copies = []; // sorted by offset; replaced only on the partition loop

    public StateShare Share { get; } = new(pool);

    /// <summary>Registers a function that returns messages that may have to be dead-lettered.</summary>
    public void AddHolder(Func<IEnumerable<OffsetRange>> holder)
    {
        lock (gate)
        {
            holders.Add(holder);
        }
    }

    public void RemoveHolder(Func<IEnumerable<OffsetRange>> holder)
    {
        lock (gate)
        {
            holders.Remove(holder);
        }
    }

    /// <summary>Copies the leased batches below an offset. Call on the partition loop, before data below that offset is removed.</summary>
    public void Preserve(Offset below)
    {
        List<Copy> all = [.. copies];
        long bytes = all.Sum(static copy => (long)copy.Batch.Length);
        Offset next = log.StartOffset;
        foreach (OffsetRange range in HeldRanges())
        {
            next = Offset.Max(next, range.First);
            while (Share.Report(bytes) && next < Offset.Min(range.End, below) && bytes < MaxBytes)
            {
                Copy? copy = Find(next);
                if (copy is null && ReadLog(next, log.EndOffset) is { IsOk: true, Value: { } read })
                {
                    all.Add(copy = read);
                    bytes += read.Batch.Length;
                }

                next = copy?.End ?? range.End;
            }
        }

        copies = [.. all.DistinctBy(static copy => copy.First).OrderBy(static copy => copy.First)];
    }

    /// <summary>
    /// Drops the copies that were not held in two consecutive calls; a message has no holder for a moment when its lease ends. Call
    /// periodically on the partition loop.
    /// </summary>
    public void Trim()
    {
        if (copies.Length == 0)
        {
            return;
        }

        OffsetRange[] held = HeldRanges();
        int index = 0;
        foreach (Copy copy in copies)
        {
            while (index < held.Length && held[index].End <= copy.First)
            {
                index++;
            }

            copy.IdleChecks = index < held.Length && held[index].First < copy.End ? 0 : copy.IdleChecks + 1;
        }

        copies = Array.FindAll(copies, static copy => copy.IdleChecks < 2);
        Share.Report(copies.Sum(static copy => (long)copy.Batch.Length));
    }

    /// <summary>
    /// Returns the batch that holds a committed message, even below the log start offset. If the message no longer exists, returns a batch
    /// without it or null. Errors: CorruptLog, and those of the object store.
    /// </summary>
    /// <param name="end">The last stable offset.</param>
    public async ValueTask<Result<byte[]?>> ReadAsync(Offset message, Offset end)
    {
        // Read the log first: a batch is copied before it is removed.
        Result<Copy?> stored = log.IsInMemory(message) ? ReadLog(message, end) : await readers.RunAsync(() => ReadLog(message, end));
        if (Find(message) is { } copy)
        {
            return copy.Batch;
        }

        if (stored is { IsOk: true, Value: null } && message < log.StartOffset)
        {
            return await readEvicted(message);
        }

        return stored.IsOk ? stored.Value?.Batch : stored.Error;
    }

    /// <summary>Returns the messages that the holders report, sorted by their first offsets.</summary>
    private OffsetRange[] HeldRanges()
    {
        Func<IEnumerable<OffsetRange>>[] current;
        lock (gate)
        {
            current = [.. holders];
        }

        return [.. current.SelectMany(static holder => holder()).OrderBy(static range => range.First)];
    }

    /// <summary>Returns whether one of the messages has left the log, so that only its copy remains.</summary>
    public bool HasCopyIn(OffsetRange messages) => Array.Exists(copies, copy => copy.First < messages.End && copy.End > messages.First);

    private Copy? Find(Offset message)
    {
        Copy[] current = copies;
        int index = current.AsSpan().BinarySearch(new Position(message));
        return index >= 0 ? current[index] : null;
    }

    private Result<Copy?> ReadLog(Offset from, Offset end)
    {
        LogRead read = log.Read(from, end, 1);
        if (read.Error is { Code: not ErrorCode.OffsetOutOfRange } error)
        {
            return error;
        }

        Copy? copy = null;
        foreach (BufferSlice slice in read.Slices)
        {
            RecordBatchHeader header = new(slice.Span);
            copy ??= new Copy(header.BaseOffset, header.NextOffset, slice.Span[..(int)header.TotalSize].ToArray());
            slice.Buffer.Release();
        }

        return copy;
    }

    private sealed record Copy(Offset First, Offset End, byte[] Batch)
    {
        public int IdleChecks { get; set; }
    }

    private readonly record struct Position(Offset Message) : IComparable<Copy>
    {
        public int CompareTo(Copy? other) =>
            Message < other!.First ? -1
            : Message >= other.End ? 1
            : 0;
    }
}
