using GoQueue.Core;
using GoQueue.Storage.Directories;
using GoQueue.Storage.Files;

namespace GoQueue.Storage.Pending;

/// <summary>
/// The entries of one part of the fold that are pending for long, in sorted files beside the segments. Each seal of the part becomes a file; eight neighbours become one, eight of those again one, and so on,
/// so that n seals are in about 7 log8(n) files. Where single keys are looked for, it takes 64.
/// </summary>
/// <remarks>
/// What makes it safe: a file has its name only when it is durable, and the state that counts on it is saved after that. Files are joined or deleted only as far as
/// every snapshot that may be loaded again counts on them (<see cref="Tidy"/>); those beyond the one that is loaded are written again while the log is replayed
/// (<see cref="KeepUpTo"/>).
/// </remarks>
public sealed class PendingFiles : IDisposable
{
    private const int FilesPerMerge = 8;

    /// <summary>Where single keys are looked for, nobody reads all files in order: copying entries costs more than having more files, and most are gone with their window before they are copied.</summary>
    private const int SearchedFilesPerMerge = 64;

    private readonly LogFolder directory;
    private readonly short part;
    private readonly bool isSearched;
    private readonly Lock tidying = new();
    private readonly Lock gate = new(); // of changes of the list
    private readonly PendingFilters filters; // for parts whose keys are looked for
    private volatile PendingFile[] files; // the oldest first
    private PendingMerging? merging; // under tidying
    private bool isClosed; // under tidying
    private long lastSeal;

    internal PendingFiles(LogFolder directory, short part, bool isSearched)
    {
        this.directory = directory;
        this.isSearched = isSearched;
        this.part = part;
        filters = new PendingFilters(() => files!);
        files = Find();
        lastSeal = files.Length == 0 ? 0 : files[^1].Name.Last;
    }

    /// <summary>Bytes of all files. Any thread.</summary>
    public long SizeBytes => files.Sum(static file => file.SizeBytes);

    public int Count => files.Length;

    /// <summary>The last seal that is in a file, or was. Any thread.</summary>
    public long LastSeal => Volatile.Read(ref lastSeal);

    /// <summary>One writer at a time: durable when it returns.</summary>
    /// <exception cref="DiskFullException">No room; nothing has changed.</exception>
    public void Write(SealedEntries entries)
    {
        KeyFilter? filter = isSearched ? filters.Begin(entries) : null;
        using PendingFileWriter writer = new(directory, new PendingFileName(part, entries.Number, entries.Number), isSearched ? entries.Entries.Count : 0, filter);
        foreach (PendingEntry entry in entries.Entries)
        {
            writer.Add(entry);
        }

        PendingFile written = writer.Finish();
        lock (gate)
        {
            files = [.. files, written];
        }

        if (isSearched)
        {
            filters.End(entries, filter);
        }

        Volatile.Write(ref lastSeal, entries.Number);
    }

    /// <summary>Writer only: the state was loaded as it was after so many seals. What came later is made again from the log.</summary>
    public void KeepUpTo(long seals)
    {
        Volatile.Write(ref lastSeal, seals);
        filters.Clear();
        PendingFile[] later = Array.FindAll(files, file => file.Name.Last > seals);
        if (later.Length > 0)
        {
            lock (gate)
            {
                files = Array.FindAll(files, file => file.Name.Last <= seals);
            }

            Delete(later);
        }
    }

    /// <summary>
    /// Reads the entries behind one key and up to another, in order, marks of removal included. Any thread. <paramref name="use"/> is called again when files were joined under it.
    /// </summary>
    /// <param name="limits">What is left behind where that depends on when it was sealed; else <paramref name="after"/> says it.</param>
    /// <exception cref="DamagedPendingException">A file does not hold what was written.</exception>
    public T Read<T>(PendingKey after, PendingKey upTo, Func<IEnumerable<PendingEntry>, T> use, PendingLimits? limits = null)
    {
        while (true)
        {
            try
            {
                PendingFile[] concerned = Array.FindAll(files, file => file.FirstAfter(after) <= upTo);
                return use(PendingMerge.Of([.. concerned.Reverse().Select(file => limits is { DifferBySeal: true } ? file.ReadAfter(after).Where(entry => !limits.IsGone(file.Name.Last, entry.Key)) : file.ReadAfter(after))]).TakeWhile(entry => entry.Key <= upTo));
            }
            catch (FileNotFoundException)
            {
                // another file holds its entries now
            }
        }
    }

    /// <summary>The lowest key behind another one, removed ones included; null when there is none. Any thread; costs a read only when the answer changes.</summary>
    /// <param name="after">Not it itself.</param>
    /// <param name="limits">Of a part whose entries leave in their order: when it has gone back, files may hold some behind the key that have left.</param>
    /// <exception cref="DamagedPendingException">A file does not hold what was written.</exception>
    public PendingKey? FirstAfter(PendingKey after, PendingLimits? limits = null)
    {
        while (true)
        {
            try
            {
                return files.Select(file => file.FirstAfter(limits is { DifferBySeal: true } && limits.Of(file.Name.Last) is var limit && limit > after ? limit : after)).Min(); // of nothing, or of nulls: null
            }
            catch (FileNotFoundException)
            {
                // as above
            }
        }
    }

    /// <summary>False when surely no file has a key with this second number. Costs few looks into the memory. Any thread; for parts whose keys are looked for.</summary>
    /// <exception cref="DamagedPendingException">A file does not hold what was written.</exception>
    public bool MayHold(long second) => files.Length > 0 && filters.MayHold(second);

    /// <summary>As the other, of many keys at once, which costs less for each.</summary>
    /// <param name="marks">Set for those that a file may have; the others stay as they are.</param>
    /// <exception cref="DamagedPendingException">A file does not hold what was written.</exception>
    public void MayHold(ReadOnlySpan<long> seconds, Span<bool> marks)
    {
        if (files.Length > 0)
        {
            filters.MayHold(seconds, marks);
        }
    }

    /// <summary>The value under the first of several keys that is there. Any thread.</summary>
    /// <param name="keys">All with the same second number.</param>
    /// <exception cref="DamagedPendingException">A file does not hold what was written.</exception>
    public ReadOnlyMemory<byte>? Find(IReadOnlyList<PendingKey> keys)
    {
        while (true)
        {
            try
            {
                PendingFile[] now = isSearched ? Array.FindAll(files, file => filters.MayHold(keys[0].Second, file.Name.First, file.Name.Last)) : files;
                return keys.SelectMany(key => now.Select(file => file.Find(key))).FirstOrDefault(static value => value is not null);
            }
            catch (FileNotFoundException)
            {
                // as above
            }
        }
    }

    /// <summary>The files that hold what the first seals sealed, for a replica that begins with a snapshot made then. Null when some of them were joined with later ones since. Any thread.</summary>
    public IReadOnlyList<PendingFileDescription>? Describe(long seals)
    {
        PendingFile[] now = files;
        return Array.Exists(now, file => file.Name.First <= seals && file.Name.Last > seals) ? null : [.. now.Where(file => file.Name.Last <= seals).Select(static file => file.Description)];
    }

    /// <summary>Bytes of a file as they are on the disk. False when there is no such file any more. Any thread.</summary>
    public bool TryReadBytes(in PendingFileDescription described, long position, Span<byte> target)
    {
        try
        {
            using ILogFile file = directory.Open(described.Name.ToString(), writable: false);
            return file.Read(position, target) == target.Length;
        }
        catch (FileNotFoundException)
        {
            return false;
        }
    }

    /// <summary>
    /// Does some work on files that are to be joined or deleted. One thread at a time, beside the writer.
    /// </summary>
    /// <param name="seals">Every snapshot that may be loaded again was made after at least so many seals.</param>
    /// <param name="limits">Of entries that such a snapshot has left behind.</param>
    /// <returns>Whether there is more to do.</returns>
    /// <exception cref="DiskFullException">No room; the files are as they were.</exception>
    public bool Tidy(long seals, PendingLimits limits, long budgetBytes)
    {
        lock (tidying)
        {
            if (isClosed)
            {
                return false;
            }

            merging ??= Begin(seals, limits);
            if (merging is null)
            {
                return false;
            }

            try
            {
                if (merging.Work(budgetBytes) is { } joined)
                {
                    Replace(merging.Sources, joined);
                    EndMerging();
                }
            }
            catch
            {
                EndMerging();
                throw;
            }

            return true;
        }
    }

    /// <summary>Ends what is under way; the files stay.</summary>
    public void Dispose()
    {
        lock (tidying)
        {
            isClosed = true;
            EndMerging();
        }
    }

    private PendingMerging? Begin(long seals, PendingLimits limits)
    {
        PendingFile[] settled = Array.FindAll(files, file => file.Name.Last <= seals);
        PendingFile[] gone = Array.FindAll(settled, file => file.Count == 0 || limits.IsGone(file.Name.Last, file.Last));
        if (gone.Length > 0)
        {
            Replace(gone, null);
            settled = [.. settled.Except(gone)];
        }

        int perMerge = isSearched ? SearchedFilesPerMerge : FilesPerMerge;
        for (long width = perMerge; width <= seals; width *= perMerge)
        {
            foreach (IGrouping<long, PendingFile> group in settled.GroupBy(file => (file.Name.Last - 1) / width))
            {
                PendingFileName name = new(part, (group.Key * width) + 1, (group.Key + 1) * width);
                PendingFile[] sources = [.. group.Where(file => name.Covers(file.Name))];
                if (name.Last <= seals && sources.Length > 1)
                {
                    return new PendingMerging(directory, name, sources, limits, isSearched, isOldest: sources[0] == settled[0]);
                }
            }
        }

        return null;
    }

    private void EndMerging()
    {
        merging?.Dispose();
        merging = null;
    }

    /// <summary>The new file is durable; if one of the old ones comes back after a crash, it is known by its name to be in the new one.</summary>
    private void Replace(IReadOnlyList<PendingFile> old, PendingFile? joined)
    {
        lock (gate)
        {
            List<PendingFile> kept = [.. files.Except(old)];
            if (joined is not null)
            {
                kept.Insert(kept.FindLastIndex(file => file.Name.Last < joined.Name.First) + 1, joined);
            }

            files = [.. kept];
            filters.Forget(kept.Count == 0 ? long.MaxValue : kept[0].Name.First);
        }

        Delete(old);
    }

    private void Delete(IReadOnlyList<PendingFile> old)
    {
        foreach (PendingFile file in old)
        {
            directory.Delete(file.Name.ToString());
        }

        directory.Sync(); // before anything relies on their absence, the deletion of the file that covers them included
    }

    private PendingFile[] Find()
    {
        List<PendingFileName> names = [];
        foreach (string found in directory.FileNames)
        {
            if (PendingFileName.TryParse(found, out PendingFileName name) && name.Part == part)
            {
                names.Add(name);
            }
        }

        List<PendingFileName> covered = names.FindAll(name => names.Exists(other => other != name && other.Covers(name)));
        foreach (PendingFileName name in covered)
        {
            directory.Delete(name.ToString());
        }

        if (covered.Count > 0)
        {
            directory.Sync();
        }

        return [.. names.Except(covered).OrderBy(static name => name.First).Select(name => PendingFile.Open(directory, name))];
    }
}
