using System.Buffers;
using System.Collections;
using System.Runtime.CompilerServices;
using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Partitions.MessageIds;

/// <summary>
/// Ids on their way into a file. They are found as before until it is written, and sorted by whoever writes it: by key, the newest of equal ones. The table with their large arrays goes back then.
/// </summary>
internal sealed class SealedIds(IdTable ids) : IReadOnlyCollection<PendingEntry>, IDisposable
{
    private const int BinBits = 14;

    /// <summary>So many entries before one is read, the processor is told where: in the order of their keys they are all over the table.</summary>
    private const int PrefetchedEntries = 12;

    private readonly byte[] value = new byte[IdKeys.ValueBytes];
    private ulong[] places = []; // of the entries by rising key; above each the first 32 bits of its hash, so that sorting hardly looks at entries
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

    /// <summary><see cref="Find"/> is asked for each of them soon.</summary>
    public void Prefetch(ReadOnlySpan<IdHash> wanted) => ids.Prefetch(wanted);

    /// <summary>The newest one of this id; null when there is none.</summary>
    public IdTable.Entry? Find(IdHash id) => ids.Find(id);

    /// <summary>Nobody reads it any more.</summary>
    public void Dispose()
    {
        ArrayPool<ulong>.Shared.Return(places);
        places = [];
        IdTable.Return(ids);
    }

    /// <summary>For the one thread that writes them. The value of each lasts until the next one is asked for.</summary>
    public IEnumerator<PendingEntry> GetEnumerator()
    {
        for (int i = 0; i < Count; i++)
        {
            ref readonly IdTable.Entry later = ref ids.Entries[(int)places[Math.Min(i + PrefetchedEntries, count - 1)]];
            ProcessorCache.Prefetch(in later);
            ProcessorCache.Prefetch(in Unsafe.AddByteOffset(ref Unsafe.AsRef(in later), Unsafe.SizeOf<IdTable.Entry>() - 1)); // every second one lies in two lines of the cache
            IdTable.Entry entry = ids.Entries[(int)places[i]];
            IdKeys.Write(value, entry.Offset, entry.Timestamp);
            yield return new PendingEntry(entry.Key, value);
        }
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    /// <summary>Buckets of time follow each other, so each is sorted by itself.</summary>
    private void Sort(ReadOnlySpan<IdTable.Entry> entries)
    {
        places = ArrayPool<ulong>.Shared.Rent(entries.Length);
        int kept = 0;
        for (int first = 0, end; first < entries.Length; first = end)
        {
            end = Scatter(entries, first, places);
            Order(entries, places.AsSpan(first..end));
            foreach (ulong place in places.AsSpan(first..end))
            {
                kept -= kept > 0 && Compare(entries, places[kept - 1], place) == 0 ? 1 : 0; // a later one of the same id takes its place
                places[kept++] = place;
            }
        }

        count = kept;
    }

    /// <summary>Keys within a bucket are hashes: so each falls near its place at once. Answers where the bucket ends.</summary>
    private static int Scatter(ReadOnlySpan<IdTable.Entry> entries, int first, Span<ulong> places)
    {
        int[] next = new int[(1 << BinBits) + 1];
        int end = first;
        for (int bucket = IdKeys.BucketOf(entries[first].Key); end < entries.Length && IdKeys.BucketOf(entries[end].Key) == bucket; end++)
        {
            next[BinOf(entries[end].Key) + 1]++;
        }

        for (int bin = 1; bin < next.Length; bin++)
        {
            next[bin] += next[bin - 1];
        }

        for (int i = first; i < end; i++)
        {
            places[first + next[BinOf(entries[i].Key)]++] = ((ulong)entries[i].Key.First << 32) | (uint)i;
        }

        return end;
    }

    /// <summary>Sorts what is nearly in order; equal keys stay in the order of the log.</summary>
    private static void Order(ReadOnlySpan<IdTable.Entry> entries, Span<ulong> places)
    {
        for (int i = 1; i < places.Length; i++)
        {
            ulong place = places[i];
            int at = i;
            for (; at > 0 && Compare(entries, places[at - 1], place) > 0; at--)
            {
                places[at] = places[at - 1];
            }

            places[at] = place;
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int Compare(ReadOnlySpan<IdTable.Entry> entries, ulong one, ulong other) =>
        (one ^ other) >> 32 == 0 ? entries[(int)one].Key.CompareTo(entries[(int)other].Key) : one > other ? 1 : -1;

    private static int BinOf(PendingKey key) => (int)((uint)key.First >> (32 - BinBits));
}
