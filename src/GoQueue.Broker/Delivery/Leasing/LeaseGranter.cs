using GoQueue.Broker.Delivery.Actions;
using GoQueue.Broker.Delivery.Lanes;
using GoQueue.Broker.Delivery.Operations;
using GoQueue.Broker.Delivery.Visibility;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Policies;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Core.Records;

namespace GoQueue.Broker.Delivery.Leasing;

/// <summary>
/// Leases the messages that a selector has read, as far as the poll, the consumer's limit and the keys allow. Drops expired messages
/// instead of leasing them.
/// </summary>
internal sealed class LeaseGranter(DeliveryState state)
{
    private readonly Lock gate = state.Gate;
    private readonly GroupLeases leases = state.Leases;
    private readonly DeliveryServices services = state.Services;

    /// <summary>The delivery rate of each lane. Guarded by the gate.</summary>
    public LaneRates Rates { get; } = new();

    public int CapacityFor(Poll poll) =>
        state.Transitions.IsClaimed
            ? 0
            : Math.Min(poll.MessagesLeft, poll.Request.MaxInFlight - services.Consumers.CountOf(state.Group, poll.Request.Consumer));

    public int Lease(Poll poll, IReadOnlyList<BufferSlice> slices, Offset from, Offset upTo, DeliveryAttempts attempts)
    {
        lock (gate)
        {
            int before = poll.Leases.Count;
            Offset passed = LeaseUnderGate(poll, slices, from, upTo, attempts);
            if (passed < upTo)
            {
                leases.GiveBack(new MessageRun(passed, (int)(upTo - passed), attempts));
            }

            return poll.Leases.Count - before;
        }
    }

    /// <summary>Leases as much of the range as fits and returns the offset reached.</summary>
    /// <param name="known">Null for messages scanned for the first time.</param>
    public Offset LeaseUnderGate(Poll poll, IReadOnlyList<BufferSlice> slices, Offset from, Offset upTo, DeliveryAttempts? known)
    {
        lock (services.Consumers.GateOf(state.Group, poll.Request.Consumer)) // another partition may lease to the same consumer now
        {
            return state.Transitions.IsClaimed ? from : LeaseWhatFits(poll, slices, from, upTo, known);
        }
    }

    /// <summary>Leases subsequent messages with the same key from this read. Returns the last leased offset.</summary>
    public Offset LeaseFollowers(Poll poll, FetchResult read, Offset leased)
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

    public void Lease(Poll poll, in MessageRun run)
    {
        if (run.Count > 0)
        {
            for (MessageRun rest = run, same; rest.Count > 0; rest = rest with { First = same.End, Count = rest.Count - same.Count })
            {
                same = poll.Dropped.WithLimit(rest);
                if (same.History.Failures > 0 && state.Policy.IsExhausted(same.History))
                {
                    leases.Keys?.Ended(same.First, same.Count);
                    poll.Dropped.Add(state.Transitions.DeadLetter(same, FailureCause.Rejection, "received too often"));
                    continue;
                }

                bool isLast =
                    services.Image.Level >= FeatureLevel.LastAttempts
                    && same.History.Failures >= same.History.MaxFailures(state.Policy.MaxFailures) - 1;
                poll.Add(leases.Add(poll.Delivery, poll.Stamped(same), poll.Request.Consumer, TimeSpan.MaxValue), isLast);
            }

            if (run.History is { Failures: > 0, IsSuspect: false } && !poll.Request.IsSweep && poll.Visibility != LeaseRequest.Forever)
            {
                services.Poison.NoteRetry(state.Group, poll.Request.Consumer, poll.Visibility, state.Now);
            }

            leases.Ready.Delivered(run, state.Lanes);
            Rates.Add(run.History.Lane, poll.Request.IsSweep ? 0 : run.Count, state.Now);
        }
    }

    private Offset LeaseWhatFits(Poll poll, IReadOnlyList<BufferSlice> slices, Offset from, Offset upTo, DeliveryAttempts? known)
    {
        List<OffsetRange> found = [];
        List<OffsetRange> empty = [];
        MessageOffsets.AddTo(found, slices, from, upTo, empty);
        if (
            (leases.IsOrdered ? known is null : state.Policy.DelayMillis > 0)
            || leases.Keys is not null
            || state.Runs.Blocked > 0
            || state.Marks?.Affects(from, upTo) is true
        )
        {
            upTo = LeaseByKey(poll, slices, from, upTo, known);
            found.Clear();
        }

        for (int i = 0; found.Count > 0 && i < slices.Count; i++)
        {
            poll.Dropped.Scan(slices[i].Span, from, upTo);
        }

        foreach (OffsetRange range in found)
        {
            Offset reached = LeaseRun(poll, new MessageRun(range.First, (int)range.Count, known ?? default));
            if (reached < range.End)
            {
                upTo = reached;
                break;
            }
        }

        foreach (OffsetRange hole in empty.TakeWhile(hole => hole.End <= upTo))
        {
            poll.Skipped.Add(hole);
            leases.End(hole.First, hole.End);
        }

        return upTo;
    }

    /// <summary>
    /// Leases the messages that fit and whose key is neither blocked nor throttled. Returns the offset reached. The caller holds
    /// <c>gate</c>.
    /// </summary>
    private Offset LeaseByKey(Poll poll, IReadOnlyList<BufferSlice> slices, Offset from, Offset upTo, DeliveryAttempts? known)
    {
        TimeSpan now = state.Now;
        MessageRun leased = default;
        int room = CapacityFor(poll);
        bool hasDelay = state.Policy.DelayMillis > 0;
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

                    if (state.Marks is { } marks && TryPass(marks, record, known, now))
                    {
                        continue;
                    }

                    DeliveryAttempts attempts = known ?? default;
                    poll.Dropped.Check(record);
                    if (poll.Dropped.Includes(record.Offset))
                    {
                        Drop(poll, new MessageRun(record.Offset, 1, known ?? leases.TakeHistory(record.Offset)));
                        continue;
                    }

                    long? key = leases.KeyOf(record);
                    if (hasDelay && state.Policy.DelayLeft(header, record, known, state.Wall) is > 0 and long left)
                    {
                        leases.Postpone(key, record.Offset, known, now, now + TimeSpan.FromMilliseconds(left));
                        continue;
                    }

                    if (state.Runs.MustWait(record.Offset))
                    {
                        leases.Keys?.Forget(record.Offset, record.Offset.Next); // its predecessor may need the key's capacity
                        leases.Postpone(key, record.Offset, known, now, now + UniqueRunOrder.Wait);
                        continue;
                    }

                    bool isNextOfKey =
                        known is not null
                        || !leases.IsOrdered
                        || leases.TryBegin(key, record.Offset, poll.IsByKey ? null : poll.Delivery, now, out attempts);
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

    /// <summary>Handles a message that has a mark. Returns false for others.</summary>
    private bool TryPass(JobMarks marks, in Record record, DeliveryAttempts? known, TimeSpan now)
    {
        if (marks.Places.TryTake(record.Offset, known) || marks.Superseded.TryTake(record.Offset))
        {
            return true;
        }

        bool isRejected = marks.Rejected.Contains(record.Offset, out bool isPending);
        if (isRejected && isPending && known is null && leases.IsOrdered)
        {
            leases.TryBegin(leases.KeyOf(record), record.Offset, null, now, out _); // it is passed once it holds its key
            return true;
        }

        marks.Rejected.Remove(record.Offset);
        if (isRejected && isPending)
        {
            leases.Keys?.Forget(record.Offset, record.Offset.Next);
            return true;
        }

        if (isRejected || marks.AreSettled(record.Offset, record.Offset.Next))
        {
            leases.TakeHistory(record.Offset);
            leases.End(record.Offset, record.Offset.Next);
            return true;
        }

        if (marks.IsMarked(record.Offset))
        {
            leases.Postpone(leases.KeyOf(record), record.Offset, known, now, now + JobMarks.Recheck);
            return true;
        }

        return false;
    }

    private bool TryFollow(Poll poll, Offset leased, Offset upTo, out MessageRun next)
    {
        lock (gate)
        {
            next = default;
            return CapacityFor(poll) > 0 && leases.TryFollow(leased, state.Now, upTo, out next);
        }
    }

    /// <summary>Leases or drops consecutive messages. Returns the offset of the first one that does not fit, or else their end.</summary>
    private Offset LeaseRun(Poll poll, MessageRun rest)
    {
        while (rest.Count > 0)
        {
            MessageRun run = poll.Dropped.PrefixOf(rest);
            int count = run.Count;
            if (poll.Dropped.Includes(run.First))
            {
                Drop(poll, run);
            }
            else
            {
                count = Math.Clamp(CapacityFor(poll), 0, run.Count);
                Lease(poll, run with { Count = count });
            }

            rest = rest with { First = rest.First + count, Count = rest.Count - count };
            if (count < run.Count)
            {
                break;
            }
        }

        return rest.First;
    }

    private void Drop(Poll poll, in MessageRun run)
    {
        poll.Dropped.Add(run);
        leases.End(run.First, run.End);
    }
}
