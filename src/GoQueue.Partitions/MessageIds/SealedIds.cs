using System.Buffers;
using System.Collections;
using System.Runtime.CompilerServices;
using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Partitions.MessageIds;

/// <summary>
/// Sealed ids that await writing and remain searchable until then. The writer sorts them by key and keeps the newest of equal keys.
/// Disposal returns the table to its pool.
/// </summary>
internal sealed class SealedIds(IdTable ids) : IReadOnlyCollection<PendingEntry>, IDisposable
{
    private const int BinBits = 14;

    /// <summary>The CPU prefetch distance. In key order, the entries are scattered across the table.</summary>
    private const int PrefetchedEntries = 12;

    private readonly byte[] value = new byte[IdKeys.ValueBytes];

    // Entry indexes in key order. The upper 32 bits hold a hash prefix, so that sorting rarely reads the entries.
    private ulong[] sortedIndexes = [];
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

    /// <summary>Prefetches index slots for upcoming <see cref="Find"/> calls.</summary>
    public void Prefetch(ReadOnlySpan<IdHash> wanted) => ids.Prefetch(wanted);

    /// <summary>Returns the newest entry for the id, or null.</summary>
    public IdTable.Entry? Find(IdHash id) => ids.Find(id);

    /// <summary>Returns the arrays to their pools. Call only after all reads have finished.</summary>
    public void Dispose()
    {
        ArrayPool<ulong>.Shared.Return(sortedIndexes);
        sortedIndexes = [];
        IdTable.Return(ids);
    }

    /// <summary>Enumerates the entries for the single writer thread. Each value is valid until the next entry is read.</summary>
    public IEnumerator<PendingEntry> GetEnumerator()
    {
        for (int i = 0; i < Count; i++)
        {
            ref readonly IdTable.Entry later = ref ids.Entries[(int)sortedIndexes[Math.Min(i + PrefetchedEntries, count - 1)]];
            ProcessorCache.Prefetch(in later);
            // every second entry spans two cache lines
            ProcessorCache.Prefetch(in Unsafe.AddByteOffset(ref Unsafe.AsRef(in later), Unsafe.SizeOf<IdTable.Entry>() - 1));
            IdTable.Entry entry = ids.Entries[(int)sortedIndexes[i]];
            IdKeys.Write(value, entry.Offset, entry.Timestamp);
            yield return new PendingEntry(entry.Key, value);
        }
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    /// <summary>Sorts each time bucket separately, since the buckets are already in order.</summary>
    private void Sort(ReadOnlySpan<IdTable.Entry> entries)
    {
        sortedIndexes = ArrayPool<ulong>.Shared.Rent(entries.Length);
        int kept = 0;
        for (int first = 0, end; first < entries.Length; first = end)
        {
            end = Scatter(entries, first, sortedIndexes);
            Order(entries, sortedIndexes.AsSpan(first..end));
            foreach (ulong place in sortedIndexes.AsSpan(first..end))
            {
                // a later entry replaces one with the same id
                kept -= kept > 0 && Compare(entries, sortedIndexes[kept - 1], place) == 0 ? 1 : 0;
                sortedIndexes[kept++] = place;
            }
        }

        count = kept;
    }

    /// <summary>Bucket-sorts one time bucket by hash prefix, which leaves it nearly sorted. Returns the bucket's end index.</summary>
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

    /// <summary>Finishes with a stable insertion sort, so that equal keys stay in log order.</summary>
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
        (one ^ other) >> 32 == 0 ? entries[(int)one].Key.CompareTo(entries[(int)other].Key)
        : one > other ? 1
        : -1;

    private static int BinOf(PendingKey key) => (int)((uint)key.First >> (32 - BinBits));
}
