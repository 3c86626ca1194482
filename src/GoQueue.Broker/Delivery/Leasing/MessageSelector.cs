using GoQueue.Broker.Delivery.Operations;
using GoQueue.Broker.Delivery.Visibility;
using GoQueue.Broker.Operations;
using GoQueue.Core;

namespace GoQueue.Broker.Delivery.Leasing;

/// <summary>
/// Finds the messages for a poll: by priority, or else redeliveries and new messages in log order. Suspects and messages that keep
/// returning take turns with the others.
/// </summary>
internal sealed class MessageSelector(DeliveryState state, GroupReader reader, LeaseGranter granter, LaneSelector byLane)
{
    private readonly Lock gate = state.Gate;
    private readonly GroupLeases leases = state.Leases;
    private readonly GroupView partition = state.Partition;
    private readonly DeliveryServices services = state.Services;
    private volatile bool suspectsYield; // whether the last poll was isolated

    /// <summary>Leases messages to the poll. The leases do not expire until the caller starts their time.</summary>
    public async ValueTask<Error> SelectAsync(Poll poll)
    {
        if (state.Marks is { Places: { HasWaiting: true } places })
        {
            using Lock.Scope held = gate.EnterScope();
            places.Advance(leases, state.Lanes is null && leases.Keys is null ? partition.StableEnd : Offset.Zero);
        }

        bool yields = suspectsYield && !poll.Request.IsSweep;
        suspectsYield = !yields && await LeaseSuspectAsync(poll);
        poll.IsByKey = leases.IsOrdered && partition.Policy.BatchesByKey;
        Error unscanned = poll.IsByKey ? await LeaseFreshAsync(poll) : default;
        Admit(poll, isFilling: false);
        Error error = await LeaseAdmittedAsync(poll);
        if (error.Code == ErrorCode.None && Admit(poll, isFilling: true))
        {
            error = await LeaseAdmittedAsync(poll);
        }

        if (yields && poll.Messages == 0)
        {
            suspectsYield = await LeaseSuspectAsync(poll);
        }

        return error.Code == ErrorCode.None ? unscanned : error;
    }

    /// <summary>Returns an upper bound on the messages that the poll can lease. The caller holds <c>gate</c>.</summary>
    public int DemandOf(Poll poll) =>
        leases.HasWaiting(state.Now) || leases.HasSuspects(state.Now) || state.Lanes is { IsEmpty: false }
            ? granter.CapacityFor(poll)
            : (int)Math.Min(granter.CapacityFor(poll), leases.MayLookFurther ? partition.StableEnd - leases.Next : 0);

    /// <summary>Returns whether any messages were yielding. A sweep must reach all of them.</summary>
    /// <param name="isFilling">Whether the poll has found all other messages.</param>
    private bool Admit(Poll poll, bool isFilling)
    {
        lock (gate)
        {
            if (!leases.HasWaiting(state.Now) || !leases.Ready.HasYielding)
            {
                return false;
            }

            if (poll.Request.IsSweep || poll.IsByKey)
            {
                leases.Ready.Admit(int.MaxValue, null, goesLast: poll.IsByKey);
                return true;
            }

            int spare = isFilling && leases.Ready.Admitted == 0 ? granter.CapacityFor(poll) : 0;
            leases.Ready.Admit(spare, state.Lanes, goesLast: !leases.IsOrdered);
            return true;
        }
    }

    private async ValueTask<Error> LeaseAdmittedAsync(Poll poll)
    {
        long started = services.Time.GetTimestamp();
        while (true)
        {
            int dropped = poll.Dropped.Count;
            bool isByLane = byLane.IsByLane(poll.Request);
            poll.IsByLane |= isByLane;
            Error error = isByLane ? await byLane.LeaseByLaneAsync(poll) : await LeaseWaitingAsync(poll);
            if (!isByLane && !poll.IsByKey && error.Code == ErrorCode.None && !MustWait(poll.Request.Visibility))
            {
                error = await LeaseFreshAsync(poll);
                if (error.Code == ErrorCode.None && poll.Messages == 0 && MustWait(poll.Request.Visibility))
                {
                    error = await LeaseWaitingAsync(poll); // the scan has reached a restored retry
                }
            }

            // Dropping a message can release the next message of its key.
            if (
                error.Code != ErrorCode.None
                || poll.Dropped.Count == dropped
                || poll.MessagesLeft <= 0
                || services.Time.GetElapsedTime(started) >= PollBudget.Dropping
            )
            {
                return error;
            }
        }
    }

    /// <summary>Returns whether redeliveries must go first. Required for exclusive members, which commit by offset.</summary>
    private bool MustWait(TimeSpan? visibility)
    {
        if (visibility != LeaseRequest.Forever)
        {
            return false;
        }

        lock (gate)
        {
            return leases.HasWaiting(state.Now);
        }
    }

    /// <summary>Returns whether the poll has leased a suspect.</summary>
    private async ValueTask<bool> LeaseSuspectAsync(Poll poll)
    {
        MessageRun? suspect;
        lock (gate)
        {
            suspect =
                poll.Request.HasMessages || granter.CapacityFor(poll) <= 0 || !leases.HasSuspects(state.Now) ? null : leases.TakeSuspect();
        }

        if (suspect is not { } run)
        {
            return false;
        }

        bool isReserved = await services.Poison.TryReserveAsync(state.Group, poll.Request.Consumer);
        using FetchResult? read = isReserved ? await reader.ReadAsync(poll, run.First, 1) : null;
        if (read?.Error.Code is not (ErrorCode.None or ErrorCode.OffsetOutOfRange) || (read.IsOk && read.NextOffset <= run.First))
        {
            lock (gate)
            {
                leases.RequeueSuspect(run);
            }
        }
        else if (granter.Lease(poll, read.Slices, run.First, run.End, run.History) > 0)
        {
            poll.Carry(read);
        }

        if (isReserved)
        {
            services.Poison.Release(state.Group, poll.Request.Consumer);
        }

        return poll.Messages > 0;
    }

    private async ValueTask<Error> LeaseWaitingAsync(Poll poll)
    {
        Offset leased = Offset.None;
        for (int reads = 0; reads < PollBudget.MaxReads; reads++)
        {
            MessageRun run;
            lock (gate)
            {
                lock (services.Consumers.GateOf(state.Group, poll.Request.Consumer))
                {
                    if (
                        granter.CapacityFor(poll) is not (> 0 and int room)
                        || (
                            !leases.TryFollow(leased, state.Now, DeliveryState.NeverReached, out run)
                            && !leases.TryTakeWaiting(state.Now, room + poll.Dropped.Count, out run)
                        )
                    )
                    {
                        return default;
                    }

                    if (state.Marks?.AreSettled(run.First, run.End) is true)
                    {
                        leases.End(run.First, run.End);
                        reads--;
                        continue;
                    }

                    long? key = run.Count == 1 ? leases.KeyOf(run.First) : null;
                    if (
                        run.Count <= room
                        && (state.Runs.Blocked == 0 || (run.Count == 1 && !state.Runs.MustWait(run.First)))
                        && poll.Carries(run)
                        && (leases.Keys is null || key is not null)
                        && state.Marks?.Affects(run.First, run.End) is not true
                    )
                    {
                        leased = leases.TryAdmit(key, run, state.Now) ? run.First : Offset.None;
                        granter.Lease(poll, leased.IsNone ? default : run);
                        reads--; // no read was needed
                        continue;
                    }
                }
            }

            using FetchResult read = await reader.ReadAsync(
                poll,
                run.First,
                leases.IsOrdered && !poll.IsByKey ? poll.BytesLeft : reader.BytesFor(run.Count, poll.BytesLeft)
            );
            if (read.IsOk ? poll.Overflows(read) : read.Error.Code != ErrorCode.OffsetOutOfRange)
            {
                state.GiveBack(run);
                return read.Error;
            }

            if (!read.IsOk)
            {
                lock (gate)
                {
                    leases.EndBelow(partition.LogStart);
                }
            }

            // Requeue messages beyond the read. Messages missing within its range were compacted or expired, and count as settled.
            Offset reached = read.IsOk
                ? Offset.Min(read.NextOffset, run.End)
                : Offset.Min(Offset.Max(run.First, partition.LogStart), run.End);
            if (reached < run.End)
            {
                state.GiveBack(run with { First = reached, Count = (int)(run.End - reached) });
            }

            if (granter.Lease(poll, read.Slices, run.First, reached, run.History) > 0)
            {
                leased = granter.LeaseFollowers(poll, read, run.First);
                poll.Carry(read);
                reads -= poll.IsByKey ? 1 : 0; // the messages of a key can be far apart
            }
            else if (leases.Keys is not null)
            {
                leased = Offset.None; // its follower is throttled
            }
        }

        return default;
    }

    private async ValueTask<Error> LeaseFreshAsync(Poll poll)
    {
        int atLeast = 1;
        for (int reads = 0; reads < PollBudget.MaxReads; reads++)
        {
            Offset from;
            int bytes;
            lock (gate)
            {
                leases.PassTo(partition.LogStart); // skip unread messages deleted by retention
                if (
                    granter.CapacityFor(poll) <= 0
                    || leases.Next == partition.StableEnd
                    || MustWait(poll.Request.Visibility)
                    || !leases.MayLookFurther
                    || (poll.IsByKey && !leases.WantsMoreKeys(state.Now))
                    || !byLane.IsLogOrderGood(poll.Request)
                )
                {
                    return default;
                }

                from = leases.Next;

                // Key-ordered groups read the limit, because most messages may be blocked.
                bytes = Math.Max(atLeast, leases.IsOrdered ? poll.BytesLeft : reader.BytesToFind(granter.CapacityFor(poll), poll));
            }

            using FetchResult read = await reader.ReadAsync(poll, from, bytes, isScan: true);
            if (read.Error.Code == ErrorCode.OffsetOutOfRange)
            {
                continue; // deleted by retention during the read
            }

            if (!read.IsOk || read.Slices.Count == 0 || (!poll.IsByKey && poll.Overflows(read)))
            {
                return read.Error;
            }

            if (LeaseNext(poll, read))
            {
                poll.Carry(read);
                atLeast = 1;
            }
            else
            {
                // Only state records or throttled keys, perhaps a long run of them.
                atLeast = Math.Max(GroupReader.SmallestRead, Math.Min(2 * atLeast, Math.Min(poll.BytesLeft, GroupReader.MaxScanBytes)));
            }
        }

        return default;
    }

    /// <summary>Leases the fetched messages that no concurrent poll has taken.</summary>
    private bool LeaseNext(Poll poll, FetchResult read)
    {
        lock (gate)
        {
            int before = poll.Leases.Count;
            Offset end = byLane.IgnoresPriorities(poll.Request) ? read.NextOffset : byLane.EndOfPlain(read.NextOffset);
            while (leases.Next < end && granter.CapacityFor(poll) > 0 && leases.MayLookFurther && !MustWait(poll.Request.Visibility))
            {
                OffsetRange? settled = leases.SettledFrom(leases.Next);
                Offset upTo = settled is { } range && range.First < end ? range.First : end;
                Offset passed = granter.LeaseUnderGate(poll, read.Slices, leases.Next, upTo, null);
                leases.PassTo(passed);
            }

            return poll.Leases.Count > before;
        }
    }
}
