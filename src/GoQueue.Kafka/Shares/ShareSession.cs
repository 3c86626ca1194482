using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata.Groups;

namespace GoQueue.Kafka.Shares;

/// <summary>
/// The share session of one member: its partitions and leased messages. When the session ends, the remaining leases are released without
/// counting as deliveries. Thread-safe, because a member can acknowledge on one connection while it fetches on another.
/// </summary>
/// <param name="group">The internal group name.</param>
internal sealed class ShareSession(IKafkaBroker broker, string group, string member, MemberOwner owner)
{
    private readonly Lock gate = new();
    private readonly Dictionary<TopicPartition, HeldMessages> partitions = [];
    private readonly Dictionary<TopicPartition, HeldMessages> forgotten = []; // removed partitions that still have leases
    private int next = 1; // epoch of the next request; 0 after the session has ended

    public (string Group, string Member, MemberOwner Owner) Key => (group, member, owner);

    /// <summary>A copy of the partitions that the session leases from.</summary>
    public TopicPartition[] Partitions
    {
        get
        {
            lock (gate)
            {
                return [.. partitions.Keys];
            }
        }
    }

    /// <summary>Whether a partition has joined the session since the start offsets were initialized.</summary>
    public bool HasNewPartitions { get; set; }

    /// <summary>Validates the epoch of a request, and expects the following one next.</summary>
    public KafkaError Advance(int epoch)
    {
        lock (gate)
        {
            if (next == 0 || (epoch != -1 && epoch != next))
            {
                return next == 0 ? KafkaError.ShareSessionNotFound : KafkaError.InvalidShareSessionEpoch;
            }

            next = next == int.MaxValue ? 1 : next + 1;
            return KafkaError.None;
        }
    }

    public void Add(TopicPartition partition)
    {
        lock (gate)
        {
            if (!partitions.ContainsKey(partition))
            {
                HasNewPartitions = true;
                partitions.Add(partition, forgotten.Remove(partition, out HeldMessages? held) ? held : new HeldMessages());
            }
        }
    }

    /// <summary>Stops leasing from a partition. Existing leases can still be settled during the session.</summary>
    public void Forget(TopicPartition partition)
    {
        lock (gate)
        {
            if (partitions.Remove(partition, out HeldMessages? held) && held.All.Count > 0)
            {
                forgotten[partition] = held;
            }
        }
    }

    /// <summary>Returns false if the session has ended. The caller must then release the messages.</summary>
    public bool TryHold(PolledPartition polled)
    {
        lock (gate)
        {
            if (next != 0)
            {
                Add(polled.Partition);
                partitions[polled.Partition].Add(polled.Leases);
            }

            return next != 0;
        }
    }

    /// <summary>Settles messages by offset. A confirmed settlement survives any later failure.</summary>
    /// <param name="lease">The duration of renewed leases.</param>
    /// <returns>The errors by partition. Partitions without an entry succeeded.</returns>
    public async ValueTask<Dictionary<TopicPartition, KafkaError>> SettleAsync(
        IEnumerable<(TopicPartition Partition, IReadOnlyList<Acknowledgement> Acknowledged)> all,
        TimeSpan lease,
        CancellationToken cancellationToken
    )
    {
        Dictionary<TopicPartition, KafkaError> failed = [];
        Dictionary<Settlement, List<Receipt?>> orders = [];
        foreach ((TopicPartition partition, IReadOnlyList<Acknowledgement> acknowledged) in all)
        {
            lock (gate)
            {
                foreach (Acknowledgement one in acknowledged)
                {
                    KafkaError error = !one.IsValid ? KafkaError.InvalidRequest : Take(HeldIn(partition), partition, one, orders);
                    if (error != KafkaError.None)
                    {
                        failed[partition] = error;
                    }
                }
            }
        }

        foreach ((Settlement settlement, List<Receipt?> receipts) in orders)
        {
            Result<IReadOnlyList<SettleOutcome>> settled = await broker.Groups.SettleAsync(
                new SettleRequest(group, settlement, receipts, settlement == Settlement.Extend ? lease : null),
                cancellationToken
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
                else if (settlement == Settlement.Extend)
                {
                    lock (gate)
                    {
                        HeldIn(receipt.Partition)?.Add([new LeasedRange(receipt.First, receipt.Count, receipt.Delivery, 1)]);
                    }
                }
            }
        }

        return failed;
    }

    /// <summary>Undoes <see cref="TryHold"/>: releases the messages of one poll without counting the delivery.</summary>
    public ValueTask ReleaseAsync(PolledPartition polled)
    {
        lock (gate)
        {
            foreach (LeasedRange lease in polled.Leases)
            {
                HeldIn(polled.Partition)?.Take(lease.First, new Offset(lease.First.Value + lease.Count), static _ => { });
            }
        }

        return ReleaseAsync([.. polled.Leases.Select(lease => (Receipt?)ReceiptOf(polled.Partition, lease))]);
    }

    /// <summary>Releases all leases and ends the session.</summary>
    /// <param name="hasCrashed">
    /// Whether the consumer vanished without closing the session. One of its messages may be the cause, so the leases expire immediately
    /// instead. That counts an attempt and isolates a poison message.
    /// </param>
    public ValueTask EndAsync(bool hasCrashed)
    {
        Receipt?[] left;
        lock (gate)
        {
            left =
            [
                .. partitions
                    .Concat(forgotten)
                    .SelectMany(static one => one.Value.All.Select(range => (Receipt?)ReceiptOf(one.Key, range))),
            ];
            partitions.Clear();
            forgotten.Clear();
            next = 0;
        }

        return ReleaseAsync(left, hasCrashed);
    }

    private async ValueTask ReleaseAsync(Receipt?[] left, bool hasCrashed = false)
    {
        if (left.Length > 0)
        {
            // If this fails, the messages are redelivered when their leases expire.
            SettleRequest request = hasCrashed
                ? new(group, Settlement.Extend, left, TimeSpan.FromMilliseconds(1))
                : SettleRequest.ToWithdraw(group, left, broker.Image.Level);
            await broker.Groups.SettleAsync(request, CancellationToken.None);
        }
    }

    private HeldMessages? HeldIn(TopicPartition partition) =>
        partitions.GetValueOrDefault(partition) ?? forgotten.GetValueOrDefault(partition);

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
