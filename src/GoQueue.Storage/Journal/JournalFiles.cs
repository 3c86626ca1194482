using System.Buffers;
using System.Runtime.InteropServices;
using GoQueue.Core;
using GoQueue.Storage.Directories;

namespace GoQueue.Storage.Journal;

/// <summary>
/// Writes frames to a set of fixed-size files. It reuses a file as early as possible, because an fsync that only overwrites blocks needs no
/// file system transaction. One thread at a time may call its methods; any thread may read its properties.
/// </summary>
internal sealed class JournalFiles : IDisposable
{
    private readonly ILogDirectory directory;
    private readonly JournalOptions options;
    private readonly DiskSpace disk;
    private readonly Func<bool> copiesManifest;
    private readonly SortedSet<int> allocated = [];
    private readonly ArrayBufferWriter<byte> head = new();
    private readonly List<ReadOnlyMemory<byte>> vector = [];
    private List<JournalEntry> entries = [];
    private List<JournalEntry> previous = [];
    private volatile JournalManifest manifest;
    private ILogFile? current;
    private int position;
    private long nextSequence = 1;

    /// <summary>Starts a journal in an empty directory.</summary>
    public JournalFiles(ILogDirectory directory, Guid id, JournalOptions options, DiskSpace disk, Func<bool> copiesManifest)
    {
        Invariant.Check(options.MaxBytes >= 64 << 10, "a journal has at least 64 KiB");
        this.directory = directory;
        this.options = options;
        this.disk = disk;
        this.copiesManifest = copiesManifest;
        manifest = new JournalManifest(id, options.FileBytes, []);
        manifest.Store(directory, copiesManifest());
    }

    public Guid Id => manifest.Id;

    public long NextSequence => Volatile.Read(ref nextSequence);

    public long SizeBytes => (long)allocated.Count * options.FileBytes;

    /// <summary>Frames below this sequence occupy files that will soon be needed again.</summary>
    public long ReclaimBelow =>
        manifest.Files is var files && files.Length > options.MaxFiles * 3 / 4 ? files[^(options.MaxFiles * 3 / 4)].First : 0;

    /// <summary>Writes and flushes one frame. Returns false, having written none of it, if there is no space.</summary>
    /// <param name="oldestNeeded">The sequence of the first frame with entries that a segment may lack.</param>
    /// <exception cref="IOException">The frame may or may not be on disk. No further frame may be written.</exception>
    public bool TryWrite(List<JournalLink> links, long oldestNeeded)
    {
        int length = JournalFrame.HeadBytes(links.Count + previous.Count);
        Memory<byte> tables = head.GetMemory(length)[..length];
        entries.Clear();
        vector.Clear();
        vector.Add(tables);
        foreach (JournalLink link in links)
        {
            entries.Add(link.Describe(vector));
            length += entries[^1].Length;
        }

        Invariant.Check(length <= options.FileBytes, "a frame fits a journal file", options.FileBytes, length);
        if ((current is null || position + length > options.FileBytes) && !TrySwitchFile(oldestNeeded))
        {
            return false;
        }

        JournalFrame.WriteHead(tables.Span, Id, nextSequence, CollectionsMarshal.AsSpan(entries), CollectionsMarshal.AsSpan(previous));
        current!.WriteThrough(position, vector);
        if (!options.Has(JournalBugs.AckBeforeFrameFlush))
        {
            current.Flush();
        }

        if (current.Length < options.FileBytes)
        {
            throw new IOException($"a file in {directory.Path} was truncated while in use");
        }

        position += JournalFrame.Padded(length);
        (entries, previous) = (previous, entries);
        Volatile.Write(ref nextSequence, nextSequence + 1);
        return true;
    }

    /// <summary>Deletes the files that are no longer needed, except for the newest and a number of spare ones.</summary>
    public void Shrink(long oldestNeeded, int spares)
    {
        (int Number, long First)[] needed = FilesFrom(oldestNeeded);
        int[] excess = [.. allocated.Except(needed.Select(static file => file.Number)).Skip(spares)];
        if (excess.Length > 0)
        {
            Store(needed);
        }

        foreach (int number in excess)
        {
            allocated.Remove(number);
            directory.Delete(JournalManifest.NameOf(number));
        }
    }

    public void Dispose() => current?.Dispose();

    private bool TrySwitchFile(long oldestNeeded)
    {
        // Even a failed attempt may store the new manifest, so the old file must not receive another frame.
        current?.Dispose();
        current = null;
        (int Number, long First)[] needed = FilesFrom(oldestNeeded);
        int[] unused = [.. allocated.Concat(Enumerable.Range(0, options.MaxFiles)).Except(needed.Select(static file => file.Number))];
        try
        {
            if (unused is not [int number, ..] || !(allocated.Contains(number) || TryAllocate(number)))
            {
                return false;
            }

            Store([.. needed, (number, nextSequence)]);
            current = directory.Open(JournalManifest.NameOf(number), writable: true);
            position = 0;
            return true;
        }
        catch (DiskFullException)
        {
            return false;
        }
    }

    private bool TryAllocate(int number)
    {
        if (!disk.AllowsPreallocation(options.FileBytes))
        {
            return false;
        }

        string name = JournalManifest.NameOf(number);
        try
        {
            using ILogFile file = directory.Create(name);
            file.Reserve(options.FileBytes);
            file.Flush();
            directory.Sync(); // Replay treats a listed file that is missing or short as lost data.
        }
        catch (DiskFullException)
        {
            directory.Delete(name);
            throw;
        }

        return allocated.Add(number);
    }

    private (int Number, long First)[] FilesFrom(long sequence) =>
        manifest.Files[Math.Max(0, Array.FindLastIndex(manifest.Files, file => file.First <= sequence))..];

    private void Store((int Number, long First)[] files)
    {
        JournalManifest next = manifest with { Files = files };
        next.Store(directory, copiesManifest());
        manifest = next;
    }
}
