using System.Runtime.InteropServices;
using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Broker.Delivery;

/// <summary>
/// What a group works on in one partition, in the leader's memory. Everything below <see cref="Next"/> is settled, leased, about to be settled, or waits to be
/// delivered again; everything from there on was never looked at. A leader that takes over begins with what the fold says: leases are lost, which means
/// that their messages are delivered again, and settled messages stay settled.
/// </summary>
/// <remarks>
/// <code>
/// next    --Lease-->      leased
/// leased  --Take-->       being settled  --> gone (settled), or Return
/// leased  --Expire-->     being settled or waiting, as the caller decides
/// waiting --TakeWaiting-> leased again
/// </code>
/// No clock and no lock: the owner has both. Memory grows with what is leased and with what failed, not with the backlog.
/// </remarks>
internal sealed partial class GroupLeases
{
    /// <summary>Deliveries that ended and are remembered, to tell a late receipt from one that never was.</summary>
    private const int MaxEnded = 10_000;

    private readonly Dictionary<long, List<Lease>> deliveries = [];
    private readonly PriorityQueue<Lease, TimeSpan> expiries = new();
    private readonly PriorityQueue<MessageRun, TimeSpan> waiting = new(); // not to be delivered before a time
    private readonly PriorityQueue<MessageRun, Offset> ready = new(); // whose time has come, lowest first: who commits an offset must have had everything before it
    private readonly PriorityQueue<MessageRun, TimeSpan> rejected = new(); // to be given up, not before a time
    private readonly Dictionary<long, bool> ended = []; // whether anything of it was taken back
    private readonly Queue<long> endedInOrder = new();
    private readonly int[] inFlightIn = new int[5]; // by lane
    private readonly OffsetRange[] settledAhead; // stays: a lane may look at what lies before the next message of the others
    private Offset committed = Offset.Zero; // what a poll is reading when a commit passes it is nowhere here, and may come back later

    /// <param name="next">Everything before it is settled.</param>
    /// <param name="settledAhead">Ranges behind that are settled, in order.</param>
    public GroupLeases(Offset next, int epoch, IEnumerable<OffsetRange> settledAhead)
    {
        Next = next;
        Epoch = epoch;
        this.settledAhead = [.. settledAhead];
        SkipSettled();
    }

    /// <summary>The first message that nobody has looked at.</summary>
    public Offset Next { get; private set; }

    /// <summary>The assignment under which the partition is read; older ones are fenced.</summary>
    public int Epoch { get; private set; }

    /// <summary>Messages that are leased now.</summary>
    public int InFlight { get; private set; }

    /// <summary>Told when a consumer has more or fewer messages leased here than before.</summary>
    public Action<string, int>? Counted { get; set; }

    /// <summary>When the next lease runs out that nobody may have ended meanwhile; null when there is none.</summary>
    public TimeSpan? NextExpiry => expiries.TryPeek(out _, out TimeSpan at) ? at : null;

    /// <summary>When a lease runs out or a message may be delivered again; null when nothing waits for time.</summary>
    public TimeSpan? NextEvent
    {
        get
        {
            TimeSpan? expiry = NextExpiry;
            return ready.Count > 0 ? TimeSpan.Zero : waiting.TryPeek(out _, out TimeSpan due) && !(due >= expiry) ? due : expiry;
        }
    }

    /// <summary>Who has the delivery; empty when it is over.</summary>
    public string ConsumerOf(long delivery) => deliveries.TryGetValue(delivery, out List<Lease>? parts) ? parts[0].Consumer : string.Empty;

    /// <summary>What is leased of a stretch of offsets, in their order.</summary>
    public IEnumerable<Lease> Within(Offset from, Offset upTo) =>
        deliveries.Values.SelectMany(static parts => parts).Where(lease => lease.End > from && lease.First < upTo).OrderBy(static lease => lease.First);

    public int InFlightIn(PriorityLane lane) => inFlightIn[(int)lane];

    /// <summary>Puts messages where they wait to be delivered again, or to be given up when they were rejected.</summary>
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

        for (int i = run.Count - 1; i >= 0; i--) // the last first: none of them takes back another
        {
            Return(run with { First = run.First + i, Count = 1 }, until);
        }
    }

    /// <summary>Anybody may have the messages now, the lowest first, in whatever order they came back.</summary>
    public void GiveBack(in MessageRun run) => Wait(run, TimeSpan.Zero);

    /// <summary>Takes messages that are to be given up.</summary>
    public bool TryTakeRejected(TimeSpan now, out MessageRun run)
    {
        bool isDue = rejected.TryPeek(out run, out TimeSpan until) && until <= now;
        run = isDue ? rejected.Dequeue() : default;
        return isDue;
    }

    /// <summary>Messages may be delivered again now.</summary>
    public bool HasWaiting(TimeSpan now)
    {
        while (waiting.TryPeek(out MessageRun run, out TimeSpan until) && until <= now)
        {
            waiting.Dequeue();
            ready.Enqueue(run, run.First);
        }

        return ready.Count > 0;
    }

    /// <summary>Takes messages that may be delivered again, the lowest first, whenever they came back; at most <paramref name="max"/> of them.</summary>
    public bool TryTakeWaiting(TimeSpan now, int max, out MessageRun run)
    {
        run = HasWaiting(now) ? ready.Dequeue() : default;
        if (run.Count > max)
        {
            ready.Enqueue(new MessageRun(run.First + max, run.Count - max, run.History), run.First + max);
            run = run with { Count = max };
        }

        return run.Count > 0;
    }

    /// <summary>Messages up to there have been looked at, and those to be worked on are leased or waiting.</summary>
    public void PassTo(Offset next)
    {
        Next = Offset.Max(Next, next);
        SkipSettled();
    }

    /// <summary>The first settled range that begins at or behind the position, which a scan leaves out; null when there is none.</summary>
    public OffsetRange? SettledFrom(Offset position)
    {
        int low = 0;
        int high = settledAhead.Length;
        while (low < high)
        {
            int middle = (low + high) / 2;
            if (settledAhead[middle].End > position)
            {
                high = middle;
            }
            else
            {
                low = middle + 1;
            }
        }

        return low < settledAhead.Length ? settledAhead[low] : null;
    }

    public Lease Add(long delivery, in MessageRun run, string consumer, TimeSpan expiresAt)
    {
        Lease lease = new(delivery, run.First, run.Count, run.History.Delivered(), consumer);
        ref List<Lease>? parts = ref CollectionsMarshal.GetValueRefOrAddDefault(deliveries, delivery, out _);
        (parts ??= []).Add(lease);
        Count(lease, lease.Count);
        Schedule(lease, expiresAt);
        for (int i = 0; IsOrdered && i < run.Count; i++)
        {
            if (keyOf.TryGetValue(run.First + i, out uint key))
            {
                turns[key].Delivery = delivery;
            }
        }

        return lease;
    }

    /// <summary>Takes messages out of their lease, to be settled. Codes: UnknownReceipt, LeaseExpired; then nothing was taken.</summary>
    public Result<MessageRun> Take(long delivery, Offset first, int count, TimeSpan now)
    {
        if (!deliveries.TryGetValue(delivery, out List<Lease>? parts))
        {
            return ended.TryGetValue(delivery, out bool wasTakenBack) && wasTakenBack ? Expired(first) : Unknown(first);
        }

        foreach (Lease lease in parts)
        {
            if (first < lease.First || first + count > lease.End)
            {
                continue;
            }

            if (lease.ExpiresAt <= now)
            {
                return Expired(first); // its messages are taken back with the next look at the clock
            }

            Cut(parts, lease, first, count);
            return new MessageRun(first, count, lease.History);
        }

        return ended.ContainsKey(delivery) ? Expired(first) : Unknown(first);
    }

    /// <summary>Leases taken messages again under the same receipt; that is no new delivery.</summary>
    public void Renew(long delivery, in MessageRun run, string consumer, TimeSpan expiresAt) =>
        Add(delivery, run with { History = run.History with { Deliveries = run.History.Deliveries - 1 } }, consumer, expiresAt);

    /// <summary>Everything below the position is settled, whoever has it. What was leased of it.</summary>
    public IReadOnlyList<MessageRun> SettleBelow(Offset position)
    {
        committed = Offset.Max(committed, position);
        List<MessageRun> leased = [];
        foreach (Lease lease in deliveries.Values.SelectMany(parts => parts).Where(lease => lease.First < position).ToArray())
        {
            MessageRun run = new(lease.First, (int)Math.Min(lease.Count, position - lease.First), lease.History);
            Cut(deliveries[lease.Delivery], lease, run.First, run.Count);
            leased.Add(run);
        }

        (MessageRun Run, TimeSpan Until)[] all = [.. ready.UnorderedItems.Select(static one => (one.Element, TimeSpan.Zero)), .. waiting.UnorderedItems];
        ready.Clear();
        waiting.Clear();
        foreach ((MessageRun run, TimeSpan until) in all)
        {
            Enqueue(run, until);
        }

        EndBelow(position);
        PassTo(position);
        return leased;
    }

    /// <summary>Takes back what was leased for too long.</summary>
    public bool TryExpire(TimeSpan now, out Lease? expired)
    {
        while (expiries.TryPeek(out expired, out TimeSpan at) && at <= now)
        {
            expiries.Dequeue();
            if (expired.Count > 0 && expired.ExpiresAt == at)
            {
                TakeBack(expired);
                return true;
            }
        }

        expired = null;
        return false;
    }

    /// <summary>Another consumer reads the partition from now on: what the one before it has leased is taken back.</summary>
    public IReadOnlyList<MessageRun> Reassign(int epoch)
    {
        Epoch = epoch;
        List<MessageRun> back = [];
        foreach (Lease lease in deliveries.Values.SelectMany(parts => parts).ToArray())
        {
            back.Add(new MessageRun(lease.First, lease.Count, lease.History));
            TakeBack(lease);
        }

        return back;
    }

    /// <summary>Another leadership, or another position, takes the place of this one: nobody goes by its leases.</summary>
    public void Abandon()
    {
        foreach (Lease lease in deliveries.Values.SelectMany(static parts => parts))
        {
            Counted?.Invoke(lease.Consumer, -lease.Count);
        }

        Counted = null;
    }

    private void Enqueue(in MessageRun run, TimeSpan until)
    {
        int below = (int)Math.Clamp(committed - run.First, 0, run.Count);
        if (below < run.Count)
        {
            waiting.Enqueue(run with { First = run.First + below, Count = run.Count - below }, until);
        }
    }

    private void TakeBack(Lease lease)
    {
        int count = lease.Count;
        List<Lease> parts = deliveries[lease.Delivery];
        parts.Remove(lease);
        Count(lease, -count);
        End(lease.Delivery, parts, isTakenBack: true);
    }

    private void Cut(List<Lease> parts, Lease lease, Offset first, int count)
    {
        int behind = (int)(lease.End - (first + count));
        Count(lease, -count);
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
                Lease rest = new(lease.Delivery, first + count, behind, lease.History, lease.Consumer);
                parts.Add(rest);
                Schedule(rest, lease.ExpiresAt);
            }
        }

        if (lease.Count == 0)
        {
            parts.Remove(lease);
            End(lease.Delivery, parts, isTakenBack: false);
        }
    }

    /// <summary>Remembers that a delivery lost messages to time, or is over.</summary>
    private void End(long delivery, List<Lease> parts, bool isTakenBack)
    {
        if (parts.Count == 0)
        {
            deliveries.Remove(delivery);
        }

        if ((parts.Count == 0 || isTakenBack) && !ended.TryAdd(delivery, isTakenBack))
        {
            ended[delivery] |= isTakenBack;
        }
        else if (parts.Count == 0 || isTakenBack)
        {
            endedInOrder.Enqueue(delivery);
            if (endedInOrder.Count > MaxEnded)
            {
                ended.Remove(endedInOrder.Dequeue());
            }
        }
    }

    private void Schedule(Lease lease, TimeSpan expiresAt)
    {
        lease.ExpiresAt = expiresAt;
        if (expiresAt < TimeSpan.MaxValue)
        {
            expiries.Enqueue(lease, expiresAt);
        }
    }

    private void Count(Lease lease, int change)
    {
        InFlight += change;
        inFlightIn[(int)lease.History.Lane] += change;
        Counted?.Invoke(lease.Consumer, change);
    }

    private void SkipSettled()
    {
        while (SettledFrom(Next) is { } range && range.First <= Next)
        {
            Next = range.End;
        }
    }

    private static Error Expired(Offset first) => new(ErrorCode.LeaseExpired,
        $"the lease of message {first} has expired; the message was or will be redelivered");

    private static Error Unknown(Offset first) =>
        new(ErrorCode.UnknownReceipt,
            $"message {first} is not leased with this receipt: the message is already settled, or a different partition leader issued "
            + "the receipt");
}
