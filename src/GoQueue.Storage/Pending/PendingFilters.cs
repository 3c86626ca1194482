using GoQueue.Core;
using GoQueue.Storage.Directories;
using GoQueue.Storage.Files;

namespace GoQueue.Storage.Pending;

/// <summary>
/// Says of most keys that no file has them, at the price of one look into the memory for each filter. Files are many and small before they are joined, so what is written goes into filters that hold more and more of
/// them; joining files changes nothing here. Nothing is in memory before somebody asks: followers do not.
/// </summary>
/// <param name="files">Those that there are now.</param>
internal sealed class PendingFilters(Func<PendingFile[]> files)
{
    private readonly Lock gate = new(); // of changes
    private volatile Part[]? parts; // null before the first question

    /// <summary>False when surely no file has a key with this second number. Any thread.</summary>
    /// <exception cref="DamagedPendingException">A filter is not what was written: thrown once, then that file may hold everything.</exception>
    public bool MayHold(long second)
    {
        foreach (Part part in parts ?? Read())
        {
            if (part.Filter.MayHold(second))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>False when surely no file with these seals has such a key. Most keys that only seem to be there are so in one filter, and few files have to be read for them.</summary>
    public bool MayHold(long second, long firstSeal, long lastSeal)
    {
        foreach (Part part in parts ?? Read())
        {
            if (part.FirstSeal <= lastSeal && part.LastSeal >= firstSeal && part.Filter.MayHold(second))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>As the other, of many keys: marks those that a file may have.</summary>
    /// <exception cref="DamagedPendingException">As there.</exception>
    public void MayHold(ReadOnlySpan<long> seconds, Span<bool> marks)
    {
        foreach (Part part in parts ?? Read())
        {
            part.Filter.MayHold(seconds, marks);
        }
    }

    /// <summary>A file is about to be written: the filter that takes its keys. Null while nobody has asked.</summary>
    public KeyFilter? Begin(SealedEntries entries)
    {
        lock (gate)
        {
            if (parts is not { } known)
            {
                return null;
            }

            if (known.Length == 0 || known[^1].Room < entries.Entries.Count)
            {
                long pages = PagesFor(Math.Max(entries.Entries.Count, known.Sum(static part => part.Count) / 2)); // half as many as all before it: there are few to ask, and little memory waits for keys
                known = [.. known, new Part(KeyFilter.OfPages(pages)) { Room = pages * KeyFilter.KeysPerPage, FirstSeal = entries.Number }];
            }

            Part newest = known[^1];
            newest.Room -= entries.Entries.Count;
            newest.Count += entries.Entries.Count;
            newest.LastSeal = entries.Number;
            parts = known;
            return newest.Filter;
        }
    }

    /// <summary>The file is written and in the list of files. Before it was, somebody may have asked for the first time, or the filter was forgotten with all older files: then its keys are added now.</summary>
    /// <param name="filter">Of <see cref="Begin"/>.</param>
    public void End(SealedEntries entries, KeyFilter? filter)
    {
        if (parts is { } known && !Array.Exists(known, part => part.Filter == filter))
        {
            Begin(entries)?.Add([.. entries.Entries.Select(static entry => entry.Key.Second)]);
        }
    }

    /// <summary>No file holds seals before this one any more.</summary>
    public void Forget(long firstSeal)
    {
        lock (gate)
        {
            parts = parts is { } known ? Array.FindAll(known, part => part.LastSeal >= firstSeal) : null;
        }
    }

    /// <summary>The files are others.</summary>
    public void Clear()
    {
        lock (gate)
        {
            parts = null;
        }
    }

    private static long PagesFor(long keys) => (keys + KeyFilter.KeysPerPage - 1) / KeyFilter.KeysPerPage;

    private Part[] Read()
    {
        lock (gate)
        {
            DamagedPendingException? damage = null;
            while (parts is null)
            {
                try
                {
                    parts = [.. files().Select(file => new Part(ReadFilter(file, ref damage)) { Count = file.Count, FirstSeal = file.Name.First, LastSeal = file.Name.Last })];
                }
                catch (FileNotFoundException)
                {
                    // another file has taken its place
                }
            }

            return damage is null ? parts : throw damage;
        }
    }

    private static KeyFilter ReadFilter(PendingFile file, ref DamagedPendingException? damage)
    {
        try
        {
            return file.ReadFilter();
        }
        catch (DamagedPendingException one)
        {
            damage ??= one;
            return KeyFilter.Everything; // the blocks may be sound
        }
    }

    private sealed class Part(KeyFilter filter)
    {
        public KeyFilter Filter => filter;

        public long Count { get; set; }

        /// <summary>So many keys can still be added.</summary>
        public long Room { get; set; }

        public long FirstSeal { get; init; }

        public long LastSeal { get; set; }
    }
}
