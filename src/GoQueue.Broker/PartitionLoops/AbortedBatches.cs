using System.Collections.Immutable;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Partitions.Transactions;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>
/// Hides aborted transactions from read-committed consumers. Aborted batches are returned empty, as after compaction, so readers skip them
/// and groups settle them like deleted records (docs/internals/rules.md RC3, RC6).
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

    /// <summary>
    /// Lists the aborted transactions that have messages or their marker in the slices. Others must be omitted: compaction may have removed
    /// the marker, and a reader would then also discard the producer's later transactions.
    /// </summary>
    public static (ProducerId Producer, Offset First)[] List(
        IReadOnlyList<BufferSlice> slices,
        ImmutableList<AbortedTransaction> aborted,
        Offset from,
        Offset next
    )
    {
        AbortedTransaction[] here = aborted.IsEmpty || slices.Count == 0 ? [] : Between(aborted, from, next);
        if (here.Length == 0)
        {
            return [];
        }

        HashSet<(ProducerId Producer, Offset First)> found = [];
        foreach (BufferSlice slice in slices)
        {
            foreach (ReadOnlySpan<byte> batch in new RecordBatchSequence(slice.Span))
            {
                RecordBatchHeader header = new(batch);
                if (header.RecordCount > 0 && IndexOf(here, header) is >= 0 and int at)
                {
                    found.Add((here[at].Producer, here[at].First));
                }
            }
        }

        return [.. found.OrderBy(static transaction => transaction.First.Value)];
    }

    /// <summary>Whether the batch was written within one of the transactions.</summary>
    /// <param name="aborted">Sorted by producer, then by first offset.</param>
    public static bool Contains(AbortedTransaction[] aborted, in RecordBatchHeader batch) =>
        !batch.IsControl && IndexOf(aborted, batch) >= 0;

    private static int IndexOf(AbortedTransaction[] aborted, in RecordBatchHeader batch)
    {
        if (!batch.IsTransactional)
        {
            return -1;
        }

        int at = Array.BinarySearch(aborted, new AbortedTransaction(batch.ProducerId, batch.BaseOffset, default, default), ByProducer);
        at = at >= 0 ? at : ~at - 1;
        return at >= 0 && aborted[at].Producer == batch.ProducerId && batch.BaseOffset <= aborted[at].Marker ? at : -1;
    }

    /// <summary>Returns the aborted transactions that may overlap the range, sorted by producer and first offset.</summary>
    public static AbortedTransaction[] Between(ImmutableList<AbortedTransaction> aborted, Offset from, Offset next)
    {
        int low = 0;
        for (int high = aborted.Count; low < high; )
        {
            int middle = (low + high) / 2;
            (low, high) = aborted[middle].Marker >= from ? (low, middle) : (middle + 1, high);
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
