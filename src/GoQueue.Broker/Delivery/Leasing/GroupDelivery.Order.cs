using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Broker.Delivery.Leasing;

/// <summary>Selection for groups with key ordering or per-key limits, which must decode the records of each batch.</summary>
internal sealed partial class GroupDelivery
{
    /// <summary>
    /// Leases the messages that fit and whose key is neither blocked nor throttled. Returns the offset reached. The caller holds
    /// <c>gate</c>.
    /// </summary>
    private Offset LeaseByKey(Poll poll, IReadOnlyList<BufferSlice> slices, Offset from, Offset upTo, DeliveryAttempts? known)
    {
        TimeSpan now = Now;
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

                using RecordBatchReader records = RecordBatchReader.OpenStored(batch);
                foreach (Record record in records)
                {
                    if (record.Offset < from)
                    {
                        continue;
                    }

                    if (room <= 0 || record.Offset >= upTo || (known is null && !leases.MayLookFurther))
                    {
                        Lease(poll, leased);
                        return Offset.Min(record.Offset, upTo);
                    }

                    uint? key = record.KeyIsNull ? null : Murmur3.Hash(record.Key);
                    DeliveryAttempts attempts = known ?? default;
                    bool isNextOfKey =
                        known is not null || !IsOrdered || leases.TryBegin(key, record.Offset, poll.Delivery, now, out attempts);
                    if (isNextOfKey && leases.TryAdmit(key, new MessageRun(record.Offset, 1, attempts), now))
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
