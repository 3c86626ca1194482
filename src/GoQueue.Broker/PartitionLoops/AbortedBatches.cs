using System.Collections.Immutable;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Partitions.Transactions;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>
/// Hides aborted transactions from read-committed consumers. Aborted batches are returned empty, as after compaction, so readers skip them
/// and groups settle them like deleted records (docs/rules.md RC3, RC6).
/// </summary>
internal static class AbortedBatches
{
    /// <param name="slices">
    /// The whole batches of <c>[from, next)</c>; ownership is transferred. Returned unchanged if none was aborted.
    /// </param>
    /// <param name="aborted">Sorted by marker offset.</param>
    public static IReadOnlyList<BufferSlice> Hide(
        IReadOnlyList<BufferSlice> slices,
        ImmutableList<AbortedTransaction> aborted,
        Offset from,
        Offset next
    )
    {
        AbortedTransaction[] here = aborted.IsEmpty ? [] : Between(aborted, from, next);
        if (here.Length == 0)
        {
            return slices;
        }

        List<BufferSlice> shown = [];
        using RecordBatchRewriter rewriter = new();
        foreach (BufferSlice slice in slices)
        {
            int shownTo = 0;
            for (int at = 0; at < slice.Length; )
            {
                RecordBatchHeader header = new(slice.Span[at..]);
                int size = (int)header.TotalSize;
                if (Contains(here, header))
                {
                    Show(shown, slice, shownTo, at);
                    rewriter.Begin(slice.Span[at..]);
                    SharedBuffer empty = rewriter.Build();
                    shown.Add(new BufferSlice(empty, 0, empty.Length));
                    shownTo = at + size;
                }

                at += size;
            }

            Show(shown, slice, shownTo, slice.Length);
            slice.Buffer.Release();
        }

        return shown;
    }

    /// <summary>Whether the batch was written within one of the transactions.</summary>
    /// <param name="aborted">Sorted by producer, then by first offset.</param>
    public static bool Contains(AbortedTransaction[] aborted, in RecordBatchHeader batch)
    {
        if (!batch.IsTransactional || batch.IsControl)
        {
            return false;
        }

        int at = Array.BinarySearch(aborted, new AbortedTransaction(batch.ProducerId, batch.BaseOffset, default, default), ByProducer);
        at = at >= 0 ? at : ~at - 1;
        return at >= 0 && aborted[at].Producer == batch.ProducerId && batch.BaseOffset < aborted[at].Marker;
    }

    /// <summary>Returns the aborted transactions that may overlap the range, sorted by producer and first offset.</summary>
    public static AbortedTransaction[] Between(ImmutableList<AbortedTransaction> aborted, Offset from, Offset next)
    {
        int low = 0;
        for (int high = aborted.Count; low < high; )
        {
            int middle = (low + high) / 2;
            (low, high) = aborted[middle].Marker > from ? (low, middle) : (middle + 1, high);
        }

        List<AbortedTransaction> found = [];
        for (; low < aborted.Count; low++)
        {
            AbortedTransaction one = aborted[low];
            if (one.First < next)
            {
                found.Add(one);
            }

            if (one.Stable >= next)
            {
                break; // transactions that ended later started after the range
            }
        }

        found.Sort(ByProducer);
        return [.. found];
    }

    private static readonly Comparer<AbortedTransaction> ByProducer = Comparer<AbortedTransaction>.Create(
        static (one, other) => one.Producer != other.Producer ? one.Producer.CompareTo(other.Producer) : one.First.CompareTo(other.First)
    );

    private static void Show(List<BufferSlice> shown, in BufferSlice slice, int from, int to)
    {
        if (to > from)
        {
            shown.Add(new BufferSlice(slice.Buffer.Retain(), slice.Start + from, to - from));
        }
    }
}
