using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Broker.Delivery;

/// <summary>Selection for key-ordered groups, which must decode the records of each batch.</summary>
internal sealed partial class GroupDelivery
{
    /// <summary>
    /// Leases scanned messages that fit and whose key is not in flight in another delivery. Returns the offset reached. The caller holds
    /// <c>gate</c>.
    /// </summary>
    private Offset LeaseInOrder(Poll poll, IReadOnlyList<BufferSlice> slices, Offset from, Offset upTo)
    {
        MessageRun leased = default;
        int room = CapacityFor(poll);
        foreach (BufferSlice slice in slices)
        {
            foreach (ReadOnlySpan<byte> batch in new RecordBatchSequence(slice.Span))
            {
                RecordBatchHeader header = new(batch);
                if (header.IsControl || header.NextOffset <= from || header.BaseOffset >= upTo)
                {
                    continue;
                }

                // it was checked when it was stored
                using RecordBatchReader reader = RecordBatchReader.Open(batch, RecordReadLimits.Default, out _);
                foreach (Record record in reader)
                {
                    if (record.Offset < from || record.Offset >= upTo)
                    {
                        continue;
                    }

                    if (room <= 0 || !leases.MayLookFurther)
                    {
                        Lease(poll, leased);
                        return record.Offset;
                    }

                    uint? key = record.KeyIsNull ? null : Murmur3.Hash(record.Key);
                    if (leases.TryBegin(key, record.Offset, poll.Delivery, Now, out DeliveryAttempts attempts))
                    {
                        room--;
                        bool isNext = leased.Count > 0 && leased.End == record.Offset && leased.History == attempts;
                        if (!isNext)
                        {
                            Lease(poll, leased);
                        }

                        leased = isNext ? leased with { Count = leased.Count + 1 } : new MessageRun(record.Offset, 1, attempts);
                    }
                }
            }
        }

        Lease(poll, leased);
        return upTo;
    }

    /// <summary>Leases subsequent messages with the same key from this read. Returns the last leased offset.</summary>
    private Offset LeaseFollowers(Poll poll, FetchResult read, Offset leased)
    {
        while (
            TryFollow(poll, leased, read.NextOffset, out MessageRun next)
            && Lease(poll, read.Slices, next.First, next.End, next.History) > 0
        )
        {
            leased = next.First;
        }

        return leased;
    }

    private bool TryFollow(Poll poll, Offset leased, Offset upTo, out MessageRun next)
    {
        lock (gate)
        {
            next = default;
            return CapacityFor(poll) > 0 && leases.TryFollow(leased, Now, upTo, out next);
        }
    }

    private void Lease(Poll poll, in MessageRun run)
    {
        if (run.Count > 0)
        {
            poll.Add(leases.Add(poll.Delivery, run, poll.Request.Consumer, poll.ExpiresAt(Now)));
            rates.Add(run.History.Lane, run.Count, Now);
        }
    }
}
