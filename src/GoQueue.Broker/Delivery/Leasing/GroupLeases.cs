using System.Runtime.InteropServices;
using GoQueue.Broker.Delivery.Lanes;
using GoQueue.Broker.Delivery.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Broker.Delivery.Leasing;

/// <summary>
/// Tracks a group's leases in one partition, in the leader's memory. Messages below <see cref="Next"/> are settled, leased, being settled
/// or awaiting redelivery; the rest are unscanned. A new leader starts from the partition state: leased messages are redelivered
/// unless their leases are durable, and settled messages stay settled.
/// </summary>
/// <remarks>
/// <code>
/// next    --Lease-->      leased
/// leased  --Take-->       being settled  --> gone (settled), or Return
/// leased  --Expire-->     being settled or waiting, as the caller decides
/// waiting --TakeWaiting-> leased again
/// </code>
/// The caller provides time and locking. Memory grows with leased and failed messages, not with the backlog.
/// </remarks>
internal sealed partial class GroupLeases
{
    private readonly Dictionary<long, List<Lease>> deliveries = [];
    private readonly LeaseExpiries expiries = new();

    private readonly PriorityQueue<MessageRun, (int Rank, Offset First)> suspects = new(); // ready for an isolated attempt
    private readonly PriorityQueue<MessageRun, TimeSpan> rejected = new(); // awaiting dead-lettering, by retry time
    private readonly EndedDeliveries ended = new();
    private readonly SettledRanges settledAhead;

    /// <param name="next">Everything before it is settled.</param>
    /// <param name="settledAhead">Settled ranges above that offset, in order.</param>
    public GroupLeases(Offset next, int epoch, IEnumerable<OffsetRange> settledAhead)
    {
        Epoch = epoch;
        this.settledAhead = new SettledRanges([.. settledAhead]);
        Next = this.settledAhead.Skip(next);
    }

    public BackoffQueue Backoffs { get; } = new();

    /// <summary>Call <see cref="HasWaiting"/> first, which adds the messages whose backoff has ended.</summary>
    public ReadyQueue Ready { get; } = new();

    /// <summary>The first unscanned offset.</summary>
    public Offset Next { get; private set; }

    /// <summary>The last offset commit. It filters out runs that a poll was reading when the commit passed them.</summary>
    public Offset Committed { get; private set; } = Offset.Zero;

    /// <summary>The current assignment epoch; older epochs are fenced.</summary>
    public int Epoch { get; private set; }

    /// <summary>Messages that are leased now.</summary>
    public int InFlight => Counts.Total;

    public LeaseCounts Counts { get; } = new();

    /// <summary>The earliest scheduled lease expiry, or null. That lease may already have ended.</summary>
    public TimeSpan? NextExpiry => expiries.TryPeek(out _, out TimeSpan at) ? at : null;

    /// <summary>The time of the next lease expiry, redelivery or release of a throttled key, or null.</summary>
    public TimeSpan? NextEvent => Ready.IsEmpty ? NextTimer : TimeSpan.Zero;

    /// <summary>Like <see cref="NextEvent"/>, without the messages that are ready now.</summary>
    public TimeSpan? NextTimer
    {
        get
        {
            TimeSpan? expiry = Keys?.NextEvent is { } token && !(token >= NextExpiry) ? token : NextExpiry;
            return Backoffs.TryPeek(out _, out TimeSpan due) && !(due >= expiry) ? due : expiry;
        }
    }

    /// <summary>Returns the consumer that holds the delivery, or an empty string if it has ended.</summary>
    public string ConsumerOf(long delivery) => deliveries.TryGetValue(delivery, out List<Lease>? parts) ? parts[0].Consumer : string.Empty;

    /// <summary>Returns the leases that overlap the range, in offset order.</summary>
    public IEnumerable<Lease> Within(Offset from, Offset upTo) =>
        deliveries
            .Values.SelectMany(static parts => parts)
            .Where(lease => lease.End > from && lease.First < upTo)
            .OrderBy(static lease => lease.First);

    /// <summary>Returns the lease of a delivery that holds a message, or null.</summary>
    public Lease? Find(long delivery, Offset message)
    {
        foreach (Lease lease in deliveries.GetValueOrDefault(delivery) ?? [])
        {
            if (lease.First <= message && message < lease.End)
            {
                return lease;
            }
        }

        return null;
    }

    public IEnumerable<OffsetRange> Leased() =>
        deliveries.Values.SelectMany(static parts => parts, static (_, lease) => new OffsetRange(lease.First, lease.End));

    /// <summary>Returns the messages that wait for a poll, a backoff or their key.</summary>
    public IEnumerable<MessageRun> Waiting() =>
        [
            .. Ready.All,
            .. suspects.UnorderedItems.Select(static one => one.Element),
            .. Backoffs.UnorderedItems.Select(static one => one.Element),
            .. keyStates.Values.SelectMany(static key => key.Blocked),
            .. Backoffs.Unreached,
        ];

    /// <summary>Returns the messages that await dead-lettering.</summary>
    public IEnumerable<OffsetRange> Rejected() =>
        rejected.UnorderedItems.Select(static one => new OffsetRange(one.Element.First, one.Element.End));

    /// <summary>Lets the receipts of messages that were taken from a delivery fail with LeaseExpired.</summary>
    public void MarkRevoked(long delivery) => ended.Add(delivery);

    /// <summary>Returns the leases that remain of one delivery.</summary>
    public IReadOnlyList<Lease> Of(long delivery) => deliveries.GetValueOrDefault(delivery) ?? [];

    /// <inheritdoc cref="Partitions.Cursors.ReceiveStamp.IsRepeated"/>
    public bool IsRepeated(long delivery) => Of(delivery) is [{ History.Stamp.IsRepeated: true }, ..];

    /// <summary>The offset above which no message has been settled, leased or queued since this state was loaded.</summary>
    public Offset ScannedEnd => Offset.Max(Next, settledAhead.End);

    public int InFlightIn(PriorityLane lane) => Counts.In(lane);

    /// <summary>Queues messages for redelivery, or for dead-lettering if they were rejected.</summary>
    public void Wait(in MessageRun run, TimeSpan until)
    {
        if (run.History.IsRejected)
        {
            rejected.Enqueue(run, until);
            return;
        }

        if (!IsOrdered)
        {
            Enqueue(run, until);
            return;
        }

        for (int i = run.Count - 1; i >= 0; i--) // in reverse, so that none revokes another
        {
            Return(run with { First = run.First + i, Count = 1 }, until);
        }
    }

    /// <summary>Makes messages available immediately. They are redelivered in offset order.</summary>
    public void GiveBack(in MessageRun run) => Wait(run, TimeSpan.Zero);

    /// <summary>Dequeues messages that are due for dead-lettering.</summary>
    public bool TryTakeRejected(TimeSpan now, out MessageRun run)
    {
        bool isDue = rejected.TryPeek(out run, out TimeSpan until) && until <= now;
        run = isDue ? rejected.Dequeue() : default;
        return isDue;
    }

    /// <summary>Returns whether any message is ready for redelivery.</summary>
    public bool HasWaiting(TimeSpan now)
    {
        while (Backoffs.TryPeek(out MessageRun run, out TimeSpan until) && until <= now)
        {
            Backoffs.Dequeue();
            if (run.History.IsSuspect)
            {
                RequeueSuspect(run);
            }
            else
            {
                Ready.Add(run);
            }
        }

        return !Ready.IsEmpty;
    }

    /// <summary>Dequeues up to <paramref name="max"/> messages ready for redelivery, lowest offset first.</summary>
    public bool TryTakeWaiting(TimeSpan now, int max, out MessageRun run)
    {
        _ = HasWaiting(now);
        while (Ready.TryTake(max, out run) && MayOvertake(run.First))
        {
            Return(run, now + TimeSpan.FromMilliseconds(1));
        }

        return run.Count > 0;
    }

    /// <summary>Returns whether a suspected poison message is ready for its isolated attempt.</summary>
    public bool HasSuspects(TimeSpan now)
    {
        _ = HasWaiting(now);
        return suspects.Count > 0;
    }

    /// <summary>Dequeues one suspected poison message; null if there is none.</summary>
    public MessageRun? TakeSuspect()
    {
        if (!suspects.TryDequeue(out MessageRun run, out _))
        {
            return null;
        }

        if (run.Count > 1)
        {
            RequeueSuspect(run with { First = run.First.Next, Count = run.Count - 1 });
        }

        return run with
        {
            Count = 1,
        };
    }

    /// <summary>Queues suspects by priority and then by offset.</summary>
    public void RequeueSuspect(in MessageRun run)
    {
        if (run.First >= Committed)
        {
            suspects.Enqueue(run, (Array.IndexOf(LaneShares.Order, run.History.Lane), run.First));
        }
    }

    /// <summary>Advances the scan position. Unsettled messages below it must be leased or queued.</summary>
    public void PassTo(Offset next)
    {
        Next = settledAhead.Skip(Offset.Max(Next, next));
        Backoffs.Reach(Next, Committed);
    }

    /// <summary>Returns the first settled range that ends after the position, or null. Scans skip these ranges.</summary>
    public OffsetRange? SettledFrom(Offset position) => settledAhead.From(position);

    public Lease Add(long delivery, in MessageRun run, string consumer, TimeSpan expiresAt)
    {
        Lease lease = new(delivery, run.First, run.Count, run.History.Delivered(), consumer);
        ref List<Lease>? parts = ref CollectionsMarshal.GetValueRefOrAddDefault(deliveries, delivery, out _);
        (parts ??= []).Add(lease);
        Counts.Add(lease, lease.Count);
        expiries.Schedule(lease, expiresAt);
        for (int i = 0; IsOrdered && i < run.Count; i++)
        {
            if (keyOf.TryGetValue(run.First + i, out long key))
            {
                keyStates[key].Leased(run.First + i, delivery);
            }
        }

        return lease;
    }

    /// <summary>
    /// Removes messages from their lease for settlement. Errors: UnknownReceipt, LeaseExpired; both leave the lease unchanged.
    /// </summary>
    public Result<MessageRun> Take(long delivery, Offset first, int count, TimeSpan now)
    {
        if (!deliveries.TryGetValue(delivery, out List<Lease>? parts))
        {
            return ended.ErrorFor(delivery, first);
        }

        foreach (Lease lease in parts)
        {
            if (first < lease.First || first + count > lease.End)
            {
                continue;
            }

            if (lease.ExpiresAt <= now)
            {
                return EndedDeliveries.Expired(first); // the next expiry check revokes the lease
            }

            Cut(parts, lease, first, count);
            return new MessageRun(first, count, lease.History);
        }

        return ended.ErrorFor(delivery, first);
    }

    /// <summary>Leases messages again under the same receipt without counting a new delivery.</summary>
    public Lease Renew(long delivery, in MessageRun run, string consumer, TimeSpan expiresAt)
    {
        Keys?.Renewed(run);
        return Add(delivery, run with { History = run.History with { Deliveries = run.History.Deliveries - 1 } }, consumer, expiresAt);
    }

    /// <summary>Sets the expiry of all leases of a delivery.</summary>
    /// <param name="startedAt">Set when the delivery starts.</param>
    public void Reschedule(long delivery, TimeSpan expiresAt, TimeSpan? startedAt = null)
    {
        foreach (Lease lease in Of(delivery))
        {
            lease.StartedAt ??= startedAt;
            expiries.Schedule(lease, expiresAt);
        }
    }

    /// <summary>Removes all leases of a delivery, even those that have expired. The caller must queue the messages.</summary>
    public List<MessageRun> TakeAll(long delivery) =>
        [.. Of(delivery).ToArray().Select(lease => Take(delivery, lease.First, lease.Count, TimeSpan.MinValue).Value)];

    /// <inheritdoc cref="ReadyQueue.Lanes"/>
    public int LanesOfWaiting(TimeSpan now) => (HasSuspects(now) ? Readiness.BitOf(suspects.Peek().History.Lane) : 0) | Ready.Lanes();

    /// <summary>Settles everything below the position, for all consumers. Returns the runs that were leased.</summary>
    public IReadOnlyList<MessageRun> SettleBelow(Offset position)
    {
        Committed = Offset.Max(Committed, position);
        List<MessageRun> leased = [];
        foreach (Lease lease in deliveries.Values.SelectMany(parts => parts).Where(lease => lease.First < position).ToArray())
        {
            MessageRun run = new(lease.First, (int)Math.Min(lease.Count, position - lease.First), lease.History);
            Cut(deliveries[lease.Delivery], lease, run.First, run.Count);
            leased.Add(run);
        }

        (MessageRun Run, TimeSpan Until)[] all =
        [
            .. Ready.All.Select(static one => (one, TimeSpan.Zero)),
            .. suspects.UnorderedItems.Select(static one => (one.Element, TimeSpan.Zero)),
            .. Backoffs.UnorderedItems,
        ];
        Ready.Clear();
        suspects.Clear();
        Backoffs.Clear();
        foreach ((MessageRun run, TimeSpan until) in all)
        {
            Enqueue(run, until);
        }

        EndBelow(position);
        PassTo(position);
        return leased;
    }

    /// <summary>Revokes one expired lease, if any.</summary>
    public bool TryExpire(TimeSpan now, out Lease? expired)
    {
        expired = expiries.TakeExpired(now);
        if (expired is not null)
        {
            TakeBack(expired);
        }

        return expired is not null;
    }

    /// <summary>Switches to a new assignment epoch and revokes the previous consumer's leases.</summary>
    public IReadOnlyList<MessageRun> Reassign(int epoch, Offset? below = null)
    {
        Epoch = epoch;
        List<Lease> revoked = [.. deliveries.Values.SelectMany(parts => parts).Where(lease => below is null || lease.First < below)];
        revoked.ForEach(TakeBack);
        revoked.ForEach(lease => expiries.Schedule(lease, TimeSpan.MaxValue));
        return revoked.ConvertAll(static lease => new MessageRun(lease.First, lease.Count, lease.History));
    }

    /// <summary>Starts reporting changes to the consumer counts, beginning with the leases that were restored.</summary>
    public void StartCounting(Action<string, int> counted) => Counts.Start(counted, deliveries.Values.SelectMany(static parts => parts));

    /// <summary>Removes these leases from the consumer counts after a leader change or offset reset.</summary>
    public void Abandon() => Counts.Abandon(deliveries.Values.SelectMany(static parts => parts));

    private void Enqueue(in MessageRun run, TimeSpan until)
    {
        int below = (int)Math.Clamp(Committed - run.First, 0, run.Count);
        if (below < run.Count)
        {
            Backoffs.Enqueue(run with { First = run.First + below, Count = run.Count - below }, until);
        }
    }

    private void TakeBack(Lease lease)
    {
        int count = lease.Count;
        Keys?.Ended(lease.First, count);
        List<Lease> parts = deliveries[lease.Delivery];
        parts.Remove(lease);
        Counts.Add(lease, -count);
        RemoveIfEmpty(lease.Delivery, parts);
        ended.Add(lease.Delivery);
    }

    private void Cut(List<Lease> parts, Lease lease, Offset first, int count)
    {
        int behind = (int)(lease.End - (first + count));
        Keys?.Ended(first, count);
        Counts.Add(lease, -count);
        if (first == lease.First)
        {
            lease.First = first + count;
            lease.Count = behind;
        }
        else
        {
            lease.Count = (int)(first - lease.First);
            if (behind > 0)
            {
                Lease rest = new(lease.Delivery, first + count, behind, lease.History, lease.Consumer)
                {
                    StartedAt = lease.StartedAt,
                    Progress = lease.Progress,
                };
                parts.Add(rest);
                expiries.Schedule(rest, lease.ExpiresAt);
            }
        }

        if (lease.Count == 0)
        {
            parts.Remove(lease);
            RemoveIfEmpty(lease.Delivery, parts);
        }
    }

    private void RemoveIfEmpty(long delivery, List<Lease> parts)
    {
        if (parts.Count == 0)
        {
            deliveries.Remove(delivery);
        }
    }
}
