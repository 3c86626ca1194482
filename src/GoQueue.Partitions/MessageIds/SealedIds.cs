using System.Buffers;
using System.Collections;
using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Partitions.MessageIds;

/// <summary>
/// Ids on their way into a file. They are found as before until it is written, and sorted by whoever writes it: by key, the newest of equal ones. The table with their large arrays goes back then.
/// </summary>
internal sealed class SealedIds(IdTable ids) : IReadOnlyList<PendingEntry>, IDisposable
{
    private const int BinBits = 14;

    /// <summary>So many entries before one is read, the processor is told where: in the order of their keys they are all over the table.</summary>
    private const int PrefetchedEntries = 12;

    private readonly byte[] value = new byte[IdKeys.ValueBytes];
    private int[] places = []; // of the entries by rising key
    private int count = -1; // not sorted yet

    public int Count
    {
        get
        {
            if (count < 0)
            {
                Sort(ids.Entries);
            }

            return count;
        }
    }

    /// <summary>For the one thread that writes them. Its value lasts until the next one is asked for.</summary>
    public PendingEntry this[int index]
    {
        get
        {
            Prefetch(ids.Entries, places.AsSpan(0, count), index);
            ref readonly IdTable.Entry entry = ref ids.Entries[places[index]];
            IdKeys.Write(value, entry.Offset, entry.Timestamp);
            return new PendingEntry(entry.Key, value);
        }
    }

    /// <summary><see cref="Find"/> is asked for each of them soon.</summary>
    public void Prefetch(ReadOnlySpan<IdHash> wanted) => ids.Prefetch(wanted);

    /// <summary>The newest one of this id; null when there is none.</summary>
    public IdTable.Entry? Find(IdHash id) => ids.Find(id);

    /// <summary>Nobody reads it any more.</summary>
    public void Dispose()
    {
        ArrayPool<int>.Shared.Return(places);
        places = [];
        IdTable.Return(ids);
    }

    public IEnumerator<PendingEntry> GetEnumerator()
    {
        for (int i = 0; i < Count; i++)
        {
            yield return this[i];
        }
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private void Sort(ReadOnlySpan<IdTable.Entry> entries)
    {
        places = ArrayPool<int>.Shared.Rent(entries.Length);
        Order(entries, places.AsSpan(0, entries.Length));
        int kept = 0;
        for (int i = 0; i < entries.Length; i++)
        {
            Prefetch(entries, places.AsSpan(0, entries.Length), i);
            kept -= kept > 0 && entries[places[kept - 1]].Key == entries[places[i]].Key ? 1 : 0; // a later one of the same id takes its place
            places[kept++] = places[i];
        }

        count = kept;
    }

    /// <summary>
    /// The places of the entries by rising key, those of equal keys in the order of the log. Keys are hashes within a bucket of time, and buckets follow each other: so each falls near its place at once, and little is
    /// left to be sorted.
    /// </summary>
    private static void Order(ReadOnlySpan<IdTable.Entry> entries, Span<int> places)
    {
        int[] next = new int[(1 << BinBits) + 1];
        for (int first = 0, end; first < entries.Length; first = end)
        {
            int bucket = IdKeys.BucketOf(entries[first].Key);
            Array.Clear(next);
            for (end = first; end < entries.Length && IdKeys.BucketOf(entries[end].Key) == bucket; end++)
            {
                next[BinOf(entries[end].Key) + 1]++;
            }

            for (int bin = 1; bin < next.Length; bin++)
            {
                next[bin] += next[bin - 1];
            }

            for (int i = first; i < end; i++)
            {
                places[first + next[BinOf(entries[i].Key)]++] = i;
            }
        }

        for (int i = 1; i < places.Length; i++)
        {
            Prefetch(entries, places, i);
            int place = places[i];
            int at = i;
            for (; at > 0 && entries[places[at - 1]].Key > entries[place].Key; at--)
            {
                places[at] = places[at - 1];
            }

            places[at] = place;
        }
    }

    private static void Prefetch(ReadOnlySpan<IdTable.Entry> entries, ReadOnlySpan<int> places, int index)
    {
        if (index + PrefetchedEntries < places.Length)
        {
            ProcessorCache.Prefetch(in entries[places[index + PrefetchedEntries]]);
        }
    }

    private static int BinOf(PendingKey key) => (int)((uint)key.First >> (32 - BinBits));
}
