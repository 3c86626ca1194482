using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Storage.Directories;
using GoQueue.Storage.Files;
using GoQueue.Storage.Segments;

namespace GoQueue.Storage.Journal;

/// <summary>
/// One log's use of the <see cref="SharedJournal"/>. The log's writer sets <see cref="IsEnabled"/>, appends, and calls
/// <see cref="TrySubmit"/> instead of flushing. It must then leave the log unchanged until <see cref="SharedJournal.WriteFrame"/> has
/// returned this link. <see cref="PartitionLog.Flush"/> is valid at any other time.
/// </summary>
public sealed class JournalLink
{
    /// <summary>The bookkeeping that is counted for each buffer, so that many tiny batches are bounded too.</summary>
    private const int BufferOverhead = 128;

    private readonly SharedJournal journal;
    private readonly LogFolder directory;
    private readonly List<SharedBuffer> pending = []; // in no frame yet; the segment's tail owns the references
    private JournalEntry entry; // describes `pending`
    private JournalMarker? marker;
    private bool isMarkerDurable;
    private bool hasDirectWrites; // since the last segment flush; an entry after them could follow a hole
    private volatile bool isSubmitted;
    private int tailBytes;
    private long chargedBytes;
    private long durableEnd;

    internal JournalLink(SharedJournal journal, LogFolder directory)
    {
        this.journal = journal;
        this.directory = directory;
        Node = new LinkedListNode<JournalLink>(this);
    }

    /// <summary>Lets the caller of the journal find the writer of a link.</summary>
    public object? Owner { get; set; }

    /// <summary>Whether the next appends may be buffered for the journal.</summary>
    public bool IsEnabled { get; set; }

    /// <summary>The size of the appends that one entry would make durable; 0 if there are none or the segment must be flushed.</summary>
    public int PendingBytes => pending.Count > 0 ? entry.Length : 0;

    /// <summary>The end of the newest flushed entry. Thread-safe.</summary>
    internal long DurableEnd => Volatile.Read(ref durableEnd);

    /// <summary>This and the next two properties are guarded by the lock of <see cref="JournalBacklog"/>.</summary>
    internal LinkedListNode<JournalLink> Node { get; }

    internal (long Sequence, long Tick) UnflushedSince { get; set; }

    /// <summary>The log's buffered memory when its flush was requested; null if there is no request.</summary>
    internal long? RequestedBytes { get; set; }

    /// <summary>The memory of the log's buffered batches. Thread-safe.</summary>
    internal long ChargedBytes => Volatile.Read(ref chargedBytes);

    /// <summary>Queues the pending appends for the next frame. Returns false if the log must be flushed instead.</summary>
    public bool TrySubmit()
    {
        RequireIdle();
        if (pending.Count == 0 || tailBytes >= journal.Options.TailBytes)
        {
            return false;
        }

        isSubmitted = true;
        journal.Submit(this);
        return true;
    }

    /// <summary>Adds batches to the segment's buffered tail. Returns false if the caller must write them to the file.</summary>
    internal bool TryBuffer(Segment active, ReadOnlySpan<BufferSlice> batches, long bytes)
    {
        RequireIdle();
        if (!IsEnabled || hasDirectWrites || bytes >= journal.Options.DirectBytes || !journal.IsAvailable || !TryAttach())
        {
            hasDirectWrites = true;
            pending.Clear();
            return false;
        }

        entry = pending.Count > 0 ? entry : new JournalEntry(directory.Identity, active.BaseOffset, (int)active.Size, 0, Offset.None, 0);
        foreach (BufferSlice batch in batches)
        {
            // Copying keeps a small slice from holding a follower's whole fetch response in memory.
            SharedBuffer buffer = batch.Length == batch.Buffer.Length ? batch.Buffer.Retain() : SharedBuffer.CopyOf(batch.Span);
            active.File.Buffer(entry.Position + entry.Length, buffer);
            pending.Add(buffer);
            entry = entry with { Length = entry.Length + batch.Length, End = new RecordBatchHeader(batch.Span).NextOffset };
            chargedBytes += buffer.Capacity + BufferOverhead;
            journal.Backlog.Charge(buffer.Capacity + BufferOverhead);
        }

        tailBytes += (int)bytes;
        return true;
    }

    /// <summary>Adds the submitted batches to a frame's write vector, and returns their entry.</summary>
    internal JournalEntry Describe(List<ReadOnlyMemory<byte>> vector)
    {
        uint checksum = 0;
        foreach (SharedBuffer buffer in pending)
        {
            checksum = Crc32C.Append(checksum, buffer.Span);
            vector.Add(buffer.Memory);
        }

        return entry with
        {
            Checksum = checksum,
        };
    }

    internal void FrameEnded(bool isDurable)
    {
        if (isDurable)
        {
            Volatile.Write(ref durableEnd, entry.End.Value);
            pending.Clear();
        }

        isSubmitted = false;
    }

    /// <summary>Releases the log's entries, after the segment file has been flushed with all of them.</summary>
    internal void SegmentFlushed()
    {
        RequireIdle();
        hasDirectWrites = false;
        Release();
    }

    /// <summary>Durably invalidates the log's entries. The segment must be flushed.</summary>
    internal void Detach()
    {
        Invariant.Check(tailBytes == 0, "a log is flushed before it leaves the journal");
        if (marker is { } attached)
        {
            isMarkerDurable = false;
            attached.Delete(directory);
            marker = null;
            Volatile.Write(ref durableEnd, 0);
            journal.Detached();
        }
    }

    /// <summary>Call when the log is disposed. If it is still attached, the journal keeps its entries until the log is reopened.</summary>
    internal void Abandon()
    {
        if (marker is not null)
        {
            journal.Abandoned(directory.Identity);
        }

        Release();
    }

    private bool TryAttach()
    {
        if (isMarkerDurable || (marker ??= journal.TryAttach()) is not { } attached)
        {
            return isMarkerDurable;
        }

        try
        {
            foreach (string name in attached.FileNames.Take(journal.WritesCopies() ? 2 : 1).Where(name => !directory.Exists(name)))
            {
                directory.Create(name).Dispose();
            }

            directory.Sync();
            isMarkerDurable = true;
            return true;
        }
        catch (DiskFullException)
        {
            return false;
        }
    }

    private void Release()
    {
        if (chargedBytes > 0)
        {
            journal.Backlog.Remove(this);
            pending.Clear();
            (tailBytes, chargedBytes) = (0, 0);
        }
    }

    private void RequireIdle() => Invariant.Check(!isSubmitted, "a log does not change while it waits for a journal frame");
}
