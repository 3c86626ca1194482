using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Broker.Delivery.Polling;

/// <summary>Removes expired messages from the response of a leader below format level 3, which does not drop them itself.</summary>
internal static class ExpiredMessages
{
    /// <summary>Returns the partition without its expired messages, and adds their receipts to <paramref name="expired"/>.</summary>
    public static PolledPartition TakeOut(PolledPartition partition, UnixMillis now, List<Receipt?> expired)
    {
        HashSet<Offset> over = Find(partition, now);
        if (over.Count == 0)
        {
            return partition;
        }

        List<LeasedRange> living = [];
        foreach (LeasedRange lease in partition.Leases)
        {
            Offset end = lease.First + lease.Count;
            for (Offset at = lease.First; at < end; )
            {
                bool isOver = over.Contains(at);
                Offset next = at.Next;
                while (next < end && over.Contains(next) == isOver)
                {
                    next = next.Next;
                }

                LeasedRange part = lease with { First = at, Count = (int)(next - at) };
                if (isOver)
                {
                    expired.Add(partition.ReceiptOf(part));
                }
                else
                {
                    living.Add(part);
                }

                at = next;
            }
        }

        return partition with
        {
            Leases = living,
        };
    }

    private static HashSet<Offset> Find(PolledPartition partition, UnixMillis now)
    {
        HashSet<Offset> over = [];
        foreach (BufferSlice slice in partition.Slices)
        {
            foreach (ReadOnlySpan<byte> batch in new RecordBatchSequence(slice.Span))
            {
                if (!RecordTtl.MayBeIn(batch))
                {
                    continue;
                }

                // Corruption is reported later, when the batch is decoded for the consumer.
                using RecordBatchReader reader = RecordBatchReader.Open(batch, RecordReadLimits.Default, out _);
                foreach (Record record in reader)
                {
                    if (RecordTtl.IsExpired(record, now))
                    {
                        over.Add(record.Offset);
                    }
                }
            }
        }

        return over;
    }
}
