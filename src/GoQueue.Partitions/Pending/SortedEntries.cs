using System.Collections;
using System.Runtime.InteropServices;
using GoQueue.Core;

namespace GoQueue.Partitions.Pending;

/// <summary>Entries by rising key, none twice. They stand in short lists, one behind the other: a tree would be an object for each entry, which the collector has to follow and to move.</summary>
internal sealed class SortedEntries : IReadOnlyCollection<PendingEntry>
{
    /// <summary>A new entry moves half of its page.</summary>
    private const int PageEntries = 32;

    private readonly List<List<PendingEntry>> pages = []; // none is empty
    private readonly List<PendingKey> lasts = []; // the highest key of each page

    public int Count { get; private set; }

    /// <summary>The highest key, when there is one.</summary>
    public PendingKey Last => lasts[^1];

    public PendingEntry? Find(PendingKey key) => PlaceOf(key) is (int page, int at and >= 0) ? pages[page][at] : null;

    /// <summary>Answers the entry whose place it takes.</summary>
    public PendingEntry? Set(in PendingEntry entry)
    {
        (int page, int at) = PlaceOf(entry.Key);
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

    /// <summary>Answers the entry that was there.</summary>
    public PendingEntry? Remove(PendingKey key)
    {
        if (PlaceOf(key) is not (int page, int at and >= 0))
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

    /// <summary>Those behind a key. Nothing may change while they are read.</summary>
    public IEnumerable<PendingEntry> After(PendingKey key)
    {
        (int page, int at) = PlaceOf(key);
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

    /// <summary>Its page, and its place there; the complement of the place where it would go when it is not there.</summary>
    private (int Page, int At) PlaceOf(PendingKey key)
    {
        if (pages.Count == 0)
        {
            return (0, ~0);
        }

        int page = CollectionsMarshal.AsSpan(lasts).BinarySearch(key);
        page = Math.Min(page < 0 ? ~page : page, pages.Count - 1);
        return (page, CollectionsMarshal.AsSpan(pages[page]).BinarySearch(new Sought(key)));
    }

    /// <summary>Makes room in a full page, and answers where that place is now. Keys that rise leave full pages behind.</summary>
    private (int Page, int At) Split(int page, int at)
    {
        List<PendingEntry> full = pages[page], behind = new(PageEntries);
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
