using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Kafka.Protocol;

namespace GoQueue.Kafka.Shares;

/// <summary>
/// The share session of one connection: its partitions and leased messages. When the connection closes, remaining leases are released
/// immediately without counting as failures. Handles one request at a time.
/// </summary>
internal sealed class ShareSession(IGroupRequests groups)
{
    private readonly Dictionary<TopicPartition, HeldMessages> partitions = [];
    private readonly Dictionary<TopicPartition, HeldMessages> forgotten = []; // removed partitions that still have leases
    private string group = string.Empty;
    private string member = string.Empty;
    private int next; // epoch of the next request; 0 while there is no session

    public IReadOnlyCollection<TopicPartition> Partitions => partitions.Keys;

    /// <summary>Whether a partition has joined the session since the start offsets were initialized.</summary>
    public bool HasNewPartitions { get; set; }

    /// <summary>Opens or validates the session for a request.</summary>
    /// <param name="inner">The internal group name.</param>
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
            HasNewPartitions = true;
            partitions.Add(partition, forgotten.Remove(partition, out HeldMessages? held) ? held : new HeldMessages());
        }
    }

    /// <summary>Stops leasing from a partition. Existing leases can still be settled during the session.</summary>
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

    /// <summary>Settles messages by offset. A confirmed settlement survives any later failure.</summary>
    /// <param name="lease">The duration of renewed leases.</param>
    /// <returns>The errors by partition. Partitions without an entry succeeded.</returns>
    public async ValueTask<Dictionary<TopicPartition, KafkaError>> SettleAsync(
        IEnumerable<(TopicPartition Partition, IReadOnlyList<Acknowledgement> Acknowledged)> all,
        TimeSpan lease,
        CancellationToken gone
    )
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
            Result<IReadOnlyList<SettleOutcome>> settled = await groups.SettleAsync(
                new SettleRequest(group, settlement, receipts, settlement == Settlement.Extend ? lease : null),
                gone
            );
            for (int i = 0; i < receipts.Count; i++)
            {
                Receipt receipt = receipts[i]!.Value;
                Error error = settled.TryGet(out IReadOnlyList<SettleOutcome>? outcomes, out Error refused) ? outcomes[i].Error : refused;
                if (error.Code != ErrorCode.None)
                {
                    failed[receipt.Partition] = error.Code is ErrorCode.UnknownReceipt or ErrorCode.LeaseExpired
                        ? KafkaError.InvalidRecordState
                        : error.Code.ToKafka();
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

    /// <summary>Releases all leases and ends the session, if there is one.</summary>
    public async ValueTask EndAsync()
    {
        Receipt?[] left =
        [
            .. partitions.Concat(forgotten).SelectMany(static one => one.Value.All.Select(range => (Receipt?)ReceiptOf(one.Key, range))),
        ];
        partitions.Clear();
        forgotten.Clear();
        next = 0;
        await ReleaseAsync(left);
    }

    private async ValueTask ReleaseAsync(Receipt?[] left)
    {
        if (left.Length > 0)
        {
            // If this fails, the messages are redelivered when their leases expire.
            await groups.SettleAsync(new SettleRequest(group, Settlement.Extend, left, Delay: TimeSpan.Zero), CancellationToken.None);
        }
    }

    /// <summary>Converts each run of offsets with the same acknowledgement type into receipts.</summary>
    private static KafkaError Take(
        HeldMessages? held,
        TopicPartition partition,
        in Acknowledgement one,
        Dictionary<Settlement, List<Receipt?>> orders
    )
    {
        KafkaError error = KafkaError.None;
        for (int from = 0; from < one.Kinds.Count; )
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
                error = KafkaError.InvalidRecordState; // the consumer lost some of these leases, or never held them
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

    private static Receipt ReceiptOf(TopicPartition partition, in LeasedRange range) =>
        new(partition, range.First, range.Count, range.Delivery);
}
