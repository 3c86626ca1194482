using GoQueue.Broker.Delivery.Visibility;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Metadata.Groups;

namespace GoQueue.Broker.Delivery.Leasing;

/// <summary>Finding messages for a poll.</summary>
internal sealed partial class GroupDelivery
{
    private async ValueTask<(Error Error, bool IsByLane)> FillAsync(Poll poll, GroupSettings settings)
    {
        if (await reader.PrepareAsync(poll, settings) is { Code: not ErrorCode.None } stale)
        {
            return (stale, false);
        }

        bool isLimited = limiter is not null || leases.Keys is not null || settings.HasGroupLimits() || settings.HasKeyLimits();
        poll.Permits = isLimited ? await Limiter.AcquireAsync(() => DemandOf(poll)) : null;
        try
        {
            await LeaseSuspectAsync(poll);
            bool isByLane = IsByLane(poll.Request);
            Error error = isByLane ? await LeaseByLaneAsync(poll) : await LeaseWaitingAsync(poll);
            bool scans = !isByLane && error.Code == ErrorCode.None && !MustWait(poll.Request.Visibility);
            return (scans ? await LeaseFreshAsync(poll) : error, isByLane);
        }
        finally
        {
            limiter?.Complete(poll);
            settlements.Skip(poll);
        }
    }

    /// <summary>Returns an upper bound on the messages that the poll can lease. The caller holds <c>gate</c>.</summary>
    private int DemandOf(Poll poll) =>
        leases.HasWaiting(Now) || leases.HasSuspects(Now) || lanes is { IsEmpty: false }
            ? CapacityFor(poll)
            : (int)Math.Min(CapacityFor(poll), leases.MayLookFurther ? partition.StableEnd - leases.Next : 0);

    private async ValueTask LeaseSuspectAsync(Poll poll)
    {
        MessageRun? suspect;
        lock (gate)
        {
            suspect = poll.Request.HasMessages || CapacityFor(poll) <= 0 || !leases.HasSuspects(Now) ? null : leases.TakeSuspect();
        }

        if (suspect is not { } run)
        {
            return;
        }

        bool isReserved = await services.Poison.TryReserveAsync(group, poll.Request.Consumer);
        using FetchResult? read = isReserved ? await reader.ReadAsync(poll, run.First, 1) : null;
        if (read?.Error.Code is not (ErrorCode.None or ErrorCode.OffsetOutOfRange) || (read.IsOk && read.NextOffset <= run.First))
        {
            lock (gate)
            {
                leases.RequeueSuspect(run);
            }
        }
        else if (Lease(poll, read.Slices, run.First, run.End, run.History) > 0)
        {
            poll.Carry(read);
        }

        if (isReserved)
        {
            services.Poison.Release(group, poll.Request.Consumer);
        }
    }

    private async ValueTask<Error> LeaseWaitingAsync(Poll poll)
    {
        Offset leased = Offset.None;
        for (int reads = 0; reads < MaxReads; reads++)
        {
            MessageRun run;
            lock (gate)
            {
                lock (services.Consumers.GateOf(group, poll.Request.Consumer))
                {
                    if (
                        CapacityFor(poll) is not (> 0 and int room)
                        || (!leases.TryFollow(leased, Now, NeverReached, out run) && !leases.TryTakeWaiting(Now, room, out run))
                    )
                    {
                        return default;
                    }

                    uint? key = run.Count == 1 ? leases.KeyOf(run.First) : null;
                    if (poll.Carries(run) && (leases.Keys is null || key is not null))
                    {
                        leased = leases.TryAdmit(key, run, Now) ? run.First : Offset.None;
                        Lease(poll, leased.IsNone ? default : run);
                        reads--; // no read was needed
                        continue;
                    }
                }
            }

            using FetchResult read = await reader.ReadAsync(
                poll,
                run.First,
                leases.IsOrdered ? poll.BytesLeft : reader.BytesFor(run.Count, poll.BytesLeft)
            );
            if (read.IsOk ? poll.Overflows(read) : read.Error.Code != ErrorCode.OffsetOutOfRange)
            {
                GiveBack(run);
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
                GiveBack(run with { First = reached, Count = (int)(run.End - reached) });
            }

            if (Lease(poll, read.Slices, run.First, reached, run.History) > 0)
            {
                leased = LeaseFollowers(poll, read, run.First);
                poll.Carry(read);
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
        for (int reads = 0; reads < MaxReads; reads++)
        {
            Offset from;
            int bytes;
            lock (gate)
            {
                leases.PassTo(partition.LogStart); // skip unread messages deleted by retention
                if (CapacityFor(poll) <= 0 || leases.Next == partition.StableEnd || !leases.MayLookFurther || !IsLogOrderGood(poll.Request))
                {
                    return default;
                }

                from = leases.Next;

                // Key-ordered groups read the limit, because most messages may be blocked.
                bytes = Math.Max(atLeast, leases.IsOrdered ? poll.BytesLeft : reader.BytesToFind(CapacityFor(poll), poll));
            }

            using FetchResult read = await reader.ReadAsync(poll, from, bytes, isScan: true);
            if (read.Error.Code == ErrorCode.OffsetOutOfRange)
            {
                continue; // deleted by retention during the read
            }

            if (!read.IsOk || read.Slices.Count == 0 || poll.Overflows(read))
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
                atLeast = Math.Max(SmallestRead, Math.Min(2 * atLeast, Math.Min(poll.BytesLeft, GroupReader.MaxScanBytes)));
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
            Offset end = IgnoresPriorities(poll.Request) ? read.NextOffset : EndOfPlain(read.NextOffset);
            while (leases.Next < end && CapacityFor(poll) > 0 && leases.MayLookFurther)
            {
                OffsetRange? settled = leases.SettledFrom(leases.Next);
                Offset upTo = settled is { } range && range.First < end ? range.First : end;
                Offset passed = LeaseUnderGate(poll, read.Slices, leases.Next, upTo, null);
                leases.PassTo(passed);
            }

            return poll.Leases.Count > before;
        }
    }

    private int Lease(Poll poll, IReadOnlyList<BufferSlice> slices, Offset from, Offset upTo, DeliveryAttempts attempts)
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
    private Offset LeaseUnderGate(Poll poll, IReadOnlyList<BufferSlice> slices, Offset from, Offset upTo, DeliveryAttempts? known)
    {
        lock (services.Consumers.GateOf(group, poll.Request.Consumer)) // another partition may lease to the same consumer now
        {
            return LeaseWhatFits(poll, slices, from, upTo, known);
        }
    }

    private Offset LeaseWhatFits(Poll poll, IReadOnlyList<BufferSlice> slices, Offset from, Offset upTo, DeliveryAttempts? known)
    {
        List<OffsetRange> found = [];
        List<OffsetRange> empty = [];
        MessageOffsets.AddTo(found, slices, from, upTo, empty);
        if ((leases.IsOrdered && known is null) || leases.Keys is not null)
        {
            upTo = LeaseByKey(poll, slices, from, upTo, known);
            found.Clear();
        }

        foreach (OffsetRange range in found)
        {
            int room = CapacityFor(poll);
            int count = (int)Math.Min(range.Count, room);
            if (count > 0)
            {
                Lease(poll, new MessageRun(range.First, count, known ?? default));
            }

            if (count < range.Count)
            {
                upTo = range.First + Math.Max(0, count);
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

    private int CapacityFor(Poll poll) =>
        Math.Min(poll.MessagesLeft, poll.Request.MaxInFlight - services.Consumers.CountOf(group, poll.Request.Consumer));

    /// <summary>Releases leases that were never sent to the consumer.</summary>
    private void GiveBack(Poll poll)
    {
        lock (gate)
        {
            foreach (LeasedRange lease in poll.Leases)
            {
                // even if the lease has expired
                if (leases.Take(lease.Delivery, lease.First, lease.Count, TimeSpan.Zero).TryGet(out MessageRun run, out _))
                {
                    leases.Wait(run, Now);
                    limiter?.Refund(run);
                }
            }

            Wake();
        }

        poll.Dispose();
    }

    private void GiveBack(in MessageRun run)
    {
        lock (gate)
        {
            leases.GiveBack(run);
            Wake();
        }
    }
}
