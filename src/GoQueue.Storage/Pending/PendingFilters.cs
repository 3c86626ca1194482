using GoQueue.Core;
using GoQueue.Storage.Directories;
using GoQueue.Storage.Files;

namespace GoQueue.Storage.Pending;

/// <summary>
/// Bloom filters over a component's pending files; a lookup costs one memory access per filter. Unmerged files are many and small, so new
/// keys go into shared filters of growing size, which merges do not affect. Filters are loaded on the first lookup, so followers never hold
/// them in memory. While the pool is full, further files get an empty filter, so that every lookup reads them.
/// </summary>
/// <param name="files">Returns the current files.</param>
internal sealed class PendingFilters(Func<PendingFile[]> files, StatePool pool)
{
    private readonly Lock gate = new(); // Guards changes.
    private volatile Part[]? parts; // Null until the first lookup.

    public StateShare Share { get; } = new(pool);

    /// <summary>Returns false if no file can contain a key with this second number. Thread-safe.</summary>
    /// <exception cref="DamagedPendingException">A filter is corrupt. Thrown once; afterwards that file matches every key.</exception>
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

    /// <summary>
    /// Returns false if no file in this range of seals can contain the key. A false positive usually occurs in only one filter, so few
    /// files need to be read.
    /// </summary>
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

    /// <summary>Sets the mark of each key that a file may contain.</summary>
    /// <exception cref="DamagedPendingException">A filter is corrupt. Thrown once; afterwards that file matches every key.</exception>
    public void MayHold(ReadOnlySpan<long> seconds, Span<bool> marks)
    {
        foreach (Part part in parts ?? Read())
        {
            part.Filter.MayHold(seconds, marks);
        }
    }

    /// <summary>Returns the filter for the keys of a file that is about to be written. Null before the first lookup.</summary>
    public KeyFilter? Begin(SealedEntries entries)
    {
        lock (gate)
        {
            if (parts is not { } known)
            {
                return null;
            }

            if (known.Length > 0 && known[^1] is { IsShared: true } last && last.LastSeal == entries.Number)
            {
                return last.Filter; // The write is being retried.
            }

            if (known.Length == 0 || known[^1].RemainingCapacity < entries.Entries.Count)
            {
                // Half the size of all earlier filters together, which keeps both their number and unused memory small.
                long capacity = 8L * entries.Entries.Count;
                long keys = Math.Max(capacity, known.Sum(static part => part.Count) / 2);
                KeyFilter filter = Share.Report(SizeOf(known) + (keys * sizeof(uint)))
                    ? KeyFilter.Shared(keys, out capacity)
                    : KeyFilter.Read([]);
                known =
                [
                    .. known,
                    new Part(filter)
                    {
                        IsShared = true,
                        RemainingCapacity = capacity,
                        FirstSeal = entries.Number,
                    },
                ];
            }

            Part newest = known[^1];
            newest.RemainingCapacity -= entries.Entries.Count;
            newest.Count += entries.Entries.Count;
            newest.LastSeal = entries.Number;
            Use(known);
            return newest.Filter;
        }
    }

    /// <summary>
    /// Called after the file is written and listed. Adds its keys now if, during the write, the filters were first loaded or its filter was
    /// dropped along with older files.
    /// </summary>
    /// <param name="filter">The result of <see cref="Begin"/>.</param>
    public void End(SealedEntries entries, KeyFilter? filter)
    {
        if (parts is { } known && !Array.Exists(known, part => part.Filter == filter))
        {
            Begin(entries)?.Add([.. entries.Entries.Select(static entry => entry.Key.Second)]);
        }
    }

    /// <summary>Drops the filters that cover only seals before the given one.</summary>
    public void Forget(long firstSeal)
    {
        lock (gate)
        {
            Use(parts is { } known ? Array.FindAll(known, part => part.LastSeal >= firstSeal) : null);
        }
    }

    /// <summary>Drops all filters because the set of files has been replaced.</summary>
    public void Clear()
    {
        lock (gate)
        {
            Use(null);
        }
    }

    private static long SizeOf(Part[] some) => some.Sum(static part => (long)part.Filter.SizeBytes);

    private void Use(Part[]? changed)
    {
        parts = changed;
        Share.Report(SizeOf(changed ?? []));
    }

    private Part[] Read()
    {
        lock (gate)
        {
            DamagedPendingException? damage = null;
            while (parts is null)
            {
                try
                {
                    long bytes = 0;
                    parts =
                    [
                        .. files()
                            .Select(file => new Part(
                                Share.Report(bytes += file.Count * KeyFilter.BitsPerKey / 8)
                                    ? ReadFilter(file, ref damage)
                                    : KeyFilter.Everything
                            )
                            {
                                Count = file.Count,
                                FirstSeal = file.Name.First,
                                LastSeal = file.Name.Last,
                            }),
                    ];
                }
                catch (FileNotFoundException)
                {
                    // The file was merged into another; retry.
                }
            }

            Share.Report(SizeOf(parts));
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
            return KeyFilter.Everything; // The data blocks may still be intact.
        }
    }

    private sealed class Part(KeyFilter filter)
    {
        public KeyFilter Filter => filter;

        /// <summary>False for the filter of one file, which takes no further keys.</summary>
        public bool IsShared { get; init; }

        public long Count { get; set; }

        /// <summary>The number of keys that can still be added.</summary>
        public long RemainingCapacity { get; set; }

        public long FirstSeal { get; init; }

        public long LastSeal { get; set; }
    }
}
