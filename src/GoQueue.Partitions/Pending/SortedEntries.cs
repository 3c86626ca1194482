using System.Collections;
using System.Runtime.InteropServices;
using GoQueue.Core;

namespace GoQueue.Partitions.Pending;

/// <summary>A sorted map stored as a list of small pages. A tree would need one object per entry for the GC to trace and move.</summary>
internal sealed class SortedEntries : IReadOnlyCollection<PendingEntry>
{
    /// <summary>Small, because an insert shifts half a page on average.</summary>
    private const int PageEntries = 32;

    private readonly List<List<PendingEntry>> pages = []; // none is empty
    private readonly List<PendingKey> lasts = []; // the highest key of each page

    public int Count { get; private set; }

    /// <summary>The highest key, when there is one.</summary>
    public PendingKey Last => lasts[^1];

    public PendingEntry? Find(PendingKey key) => Locate(key) is (int page, int at and >= 0) ? pages[page][at] : null;

    /// <summary>Inserts an entry and returns the one that it replaced, if any.</summary>
    public PendingEntry? Set(in PendingEntry entry)
    {
        (int page, int at) = Locate(entry.Key);
        if (at >= 0)
        {
            PendingEntry replaced = pages[page][at];
            pages[page][at] = entry;
            return replaced;
        }

        at = ~at;
        if (pages.Count == 0)
        {
            Insert(0, []);
        }
        else if (pages[page].Count == PageEntries)
        {
            (page, at) = Split(page, at);
        }

        pages[page].Insert(at, entry);
        lasts[page] = pages[page][^1].Key;
        Count++;
        return null;
    }

    /// <summary>Removes and returns the entry, if present.</summary>
    public PendingEntry? Remove(PendingKey key)
    {
        if (Locate(key) is not (int page, int at and >= 0))
        {
            return null;
        }

        List<PendingEntry> entries = pages[page];
        PendingEntry removed = entries[at];
        entries.RemoveAt(at);
        Count--;
        if (entries.Count == 0)
        {
            pages.RemoveAt(page);
            lasts.RemoveAt(page);
        }
        else
        {
            lasts[page] = entries[^1].Key;
            entries.Capacity = entries.Count < entries.Capacity / 4 ? entries.Count : entries.Capacity;
        }

        return removed;
    }

    /// <summary>Enumerates the entries after a key. The map must not change meanwhile.</summary>
    public IEnumerable<PendingEntry> After(PendingKey key)
    {
        (int page, int at) = Locate(key);
        return From(page, at < 0 ? ~at : at + 1);
    }

    public IEnumerator<PendingEntry> GetEnumerator() => From(0, 0).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private IEnumerable<PendingEntry> From(int page, int at)
    {
        for (; page < pages.Count; page++, at = 0)
        {
            for (; at < pages[page].Count; at++)
            {
                yield return pages[page][at];
            }
        }
    }

    /// <summary>Returns a key's page and index, or the bitwise complement of its insertion index if it is absent.</summary>
    private (int Page, int At) Locate(PendingKey key)
    {
        if (pages.Count == 0)
        {
            return (0, ~0);
        }

        int page = CollectionsMarshal.AsSpan(lasts).BinarySearch(key);
        page = Math.Min(page < 0 ? ~page : page, pages.Count - 1);
        return (page, CollectionsMarshal.AsSpan(pages[page]).BinarySearch(new Sought(key)));
    }

    /// <summary>Splits a full page and returns the new insertion point. Ascending inserts leave full pages.</summary>
    private (int Page, int At) Split(int page, int at)
    {
        List<PendingEntry> full = pages[page],
            behind = new(PageEntries);
        int kept = Math.Max(at, PageEntries / 2);
        behind.AddRange(CollectionsMarshal.AsSpan(full)[kept..]);
        full.RemoveRange(kept, behind.Count);
        lasts[page] = full[^1].Key;
        Insert(page + 1, behind);
        return at < PageEntries ? (page, at) : (page + 1, 0);
    }

    private void Insert(int page, List<PendingEntry> entries)
    {
        pages.Insert(page, entries);
        lasts.Insert(page, entries.Count == 0 ? default : entries[^1].Key);
    }

    private readonly struct Sought(PendingKey key) : IComparable<PendingEntry>
    {
        public int CompareTo(PendingEntry other) => key.CompareTo(other.Key);
    }
}
