using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Kafka.Protocol;

namespace GoQueue.Kafka.Shares;

/// <summary>
/// The share consumer at one connection: which partitions it reads here, and which messages it has. Whatever it still has when the connection ends is given back at once, and has not failed. One request at a
/// time.
/// </summary>
internal sealed class ShareSession(IGroupRequests groups)
{
    private readonly Dictionary<TopicPartition, HeldMessages> partitions = [];
    private readonly Dictionary<TopicPartition, HeldMessages> forgotten = []; // left, but something of them is held
    private string group = string.Empty;
    private string member = string.Empty;
    private int next; // epoch of the next request; 0 while there is no session

    public IReadOnlyCollection<TopicPartition> Partitions => partitions.Keys;

    /// <summary>Begins a request.</summary>
    /// <param name="inner">The group as the broker knows it.</param>
    public async ValueTask<KafkaError> EnterAsync(ShareRequest request, string inner)
    {
        if (request.Epoch == 0 && !request.IsAcknowledgement)
        {
            await EndAsync();
            (group, member, next) = (inner, request.Member, 1);
            return KafkaError.None;
        }

        if (next == 0 || group != inner || member != request.Member)
        {
            return KafkaError.ShareSessionNotFound;
        }

        if (request.Epoch != -1 && request.Epoch != next)
        {
            return KafkaError.InvalidShareSessionEpoch;
        }

        next = next == int.MaxValue ? 1 : next + 1;
        return KafkaError.None;
    }

    public void Add(TopicPartition partition)
    {
        if (!partitions.ContainsKey(partition))
        {
            partitions.Add(partition, forgotten.Remove(partition, out HeldMessages? held) ? held : new HeldMessages());
        }
    }

    /// <summary>No more of it is leased; what the consumer has of it can still be settled while the session lasts.</summary>
    public void Forget(TopicPartition partition)
    {
        if (partitions.Remove(partition, out HeldMessages? held) && held.All.Count > 0)
        {
            forgotten[partition] = held;
        }
    }

    public void Hold(PolledPartition polled)
    {
        Add(polled.Partition);
        partitions[polled.Partition].Add(polled.Leases);
    }

    /// <summary>Settles by offset. What is answered holds, whatever fails then.</summary>
    /// <param name="lease">How long messages are held that are to be held for longer.</param>
    /// <returns>How it went with each partition; those that are missing went well.</returns>
    public async ValueTask<Dictionary<TopicPartition, KafkaError>> SettleAsync(IEnumerable<(TopicPartition Partition, IReadOnlyList<Acknowledgement> Acknowledged)> all, TimeSpan lease, CancellationToken gone)
    {
        Dictionary<TopicPartition, KafkaError> failed = [];
        Dictionary<Settlement, List<Receipt?>> orders = [];
        foreach ((TopicPartition partition, IReadOnlyList<Acknowledgement> acknowledged) in all)
        {
            HeldMessages? held = partitions.GetValueOrDefault(partition) ?? forgotten.GetValueOrDefault(partition);
            foreach (Acknowledgement one in acknowledged)
            {
                KafkaError error = !one.IsValid ? KafkaError.InvalidRequest : Take(held, partition, one, orders);
                if (error != KafkaError.None)
                {
                    failed[partition] = error;
                }
            }
        }

        foreach ((Settlement settlement, List<Receipt?> receipts) in orders)
        {
            Result<IReadOnlyList<SettleOutcome>> settled = await groups.SettleAsync(new SettleRequest(group, settlement, receipts, settlement == Settlement.Extend ? lease : null), gone);
            for (int i = 0; i < receipts.Count; i++)
            {
                Receipt receipt = receipts[i]!.Value;
                Error error = settled.TryGet(out IReadOnlyList<SettleOutcome>? outcomes, out Error refused) ? outcomes[i].Error : refused;
                if (error.Code != ErrorCode.None)
                {
                    failed[receipt.Partition] = error.Code is ErrorCode.UnknownReceipt or ErrorCode.LeaseExpired ? KafkaError.InvalidRecordState : error.Code.ToKafka();
                }
                else if (settlement == Settlement.Extend && partitions.TryGetValue(receipt.Partition, out HeldMessages? held))
                {
                    held.Add([new LeasedRange(receipt.First, receipt.Count, receipt.Delivery, 1)]);
                }
            }
        }

        return failed;
    }

    /// <summary>Undoes <see cref="Hold"/>: releases the messages of one poll without counting a failed delivery.</summary>
    public ValueTask ReleaseAsync(PolledPartition polled)
    {
        foreach (LeasedRange lease in polled.Leases)
        {
            partitions[polled.Partition].Take(lease.First, new Offset(lease.First.Value + lease.Count), static _ => { });
        }

        return ReleaseAsync([.. polled.Leases.Select(lease => (Receipt?)ReceiptOf(polled.Partition, lease))]);
    }

    /// <summary>Gives back what the consumer has, and ends the session. Does nothing without one.</summary>
    public async ValueTask EndAsync()
    {
        Receipt?[] left = [.. partitions.Concat(forgotten).SelectMany(static one => one.Value.All.Select(range => (Receipt?)ReceiptOf(one.Key, range)))];
        partitions.Clear();
        forgotten.Clear();
        next = 0;
        await ReleaseAsync(left);
    }

    private async ValueTask ReleaseAsync(Receipt?[] left)
    {
        if (left.Length > 0)
        {
            await groups.SettleAsync(new SettleRequest(group, Settlement.Extend, left, Delay: TimeSpan.Zero), CancellationToken.None); // what fails comes back when its lease is over
        }
    }

    /// <summary>Finds what is meant by offsets with the same fate, one run after the other.</summary>
    private static KafkaError Take(HeldMessages? held, TopicPartition partition, in Acknowledgement one, Dictionary<Settlement, List<Receipt?>> orders)
    {
        KafkaError error = KafkaError.None;
        for (int from = 0; from < one.Kinds.Count;)
        {
            byte kind = one.Kinds[from];
            int to = from + 1;
            while (to < one.Kinds.Count && one.Kinds[to] == kind)
            {
                to++;
            }

            Settlement settlement = kind switch
            {
                2 => Settlement.Return,
                3 => Settlement.Reject,
                4 => Settlement.Extend,
                _ => Settlement.Acknowledge,
            };
            Offset first = new(one.First + from);
            Offset end = new(one.Kinds.Count == 1 ? one.Last + 1 : one.First + to);
            int count = held?.Take(first, end, range => Of(orders, settlement).Add(ReceiptOf(partition, range))) ?? 0;
            if (kind != 0 && count < end - first)
            {
                error = KafkaError.InvalidRecordState; // some of it is somebody else's by now, or never was the consumer's
            }

            from = to;
        }

        return error;
    }

    private static List<Receipt?> Of(Dictionary<Settlement, List<Receipt?>> orders, Settlement settlement)
    {
        if (!orders.TryGetValue(settlement, out List<Receipt?>? receipts))
        {
            orders.Add(settlement, receipts = []);
        }

        return receipts;
    }

    private static Receipt ReceiptOf(TopicPartition partition, in LeasedRange range) => new(partition, range.First, range.Count, range.Delivery);
}
