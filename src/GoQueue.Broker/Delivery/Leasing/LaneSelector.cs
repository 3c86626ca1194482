using GoQueue.Broker.Delivery.Lanes;
using GoQueue.Broker.Delivery.Operations;
using GoQueue.Broker.Delivery.Visibility;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Broker.Delivery.Leasing;

/// <summary>
/// Priority-based selection for unordered groups (P8). Unused while all remaining messages have normal priority and no fairness key,
/// because log order then suffices.
/// </summary>
internal sealed class LaneSelector(DeliveryState state, GroupReader reader, LeaseGranter granter)
{
    /// <summary>
    /// Limit on the settled ranges that priority delivery leaves above the committed offset. Every replica keeps them in memory and in
    /// snapshots.
    /// </summary>
    private const int MaxSettledAhead = 100_000;

    /// <summary>The limit while the memory for ranges is full.</summary>
    private const int MinSettledAhead = 100;

    /// <summary>Bytes per look-ahead read.</summary>
    private const int LookAheadBytes = 256 << 10;

    /// <summary>Maximum look-ahead reads per poll, and how many of them may search for more fairness keys.</summary>
    private const int MaxLookAheads = 8;
    private const int MaxFairnessLookAheads = 4;

    private readonly Lock gate = state.Gate;
    private readonly GroupLeases leases = state.Leases;
    private readonly GroupView partition = state.Partition;
    private readonly DeliveryServices services = state.Services;
    private bool isMeasuring;

    /// <summary>A redrive reads in log order, so that it republishes messages in the order in which they were dead-lettered.</summary>
    public bool IgnoresPriorities(LeaseRequest request) =>
        request.KeepsOrder
        || !partition.Lanes.IsUsed
        || (state.Lanes is null && services.MayBeRedrive(partition.Partition.Topic, state.Group));

    /// <summary>Returns whether messages are currently delivered by priority.</summary>
    public bool IsByLane(LeaseRequest request)
    {
        if (IgnoresPriorities(request))
        {
            return false;
        }

        lock (gate)
        {
            Offset end = partition.StableEnd;
            Offset next = state.Lanes?.Advance(partition.Lanes, end) ?? leases.Next;
            bool isPlain =
                state.Lanes is null or { IsEmpty: true } && !leases.HasWaiting(state.Now) && partition.Lanes.EndOfPlain(next, end) >= end;
            state.Lanes = isPlain ? null : state.Lanes ?? new LaneQueues(next);
            leases.PassTo(next);
            return !isPlain;
        }
    }

    /// <summary>Returns whether the next message can be leased in log order. The caller holds <c>gate</c>.</summary>
    public bool IsLogOrderGood(LeaseRequest request) =>
        IgnoresPriorities(request)
        || (state.Lanes is null && partition.Lanes.EndOfPlain(leases.Next, DeliveryState.NeverReached) > leases.Next);

    /// <summary>Returns the end of the range that can be leased in log order. The caller holds <c>gate</c>.</summary>
    public Offset EndOfPlain(Offset end) => state.Lanes is null ? partition.Lanes.EndOfPlain(leases.Next, end) : leases.Next;

    public async ValueTask<Error> LeaseByLaneAsync(Poll poll)
    {
        Error error = await SortReturnedAsync(poll);
        for (int reads = 0; reads < PollBudget.MaxReads && error.Code == ErrorCode.None; reads++)
        {
            error = await LookAheadAsync(poll);
            List<FoundRun> chosen;
            lock (gate)
            {
                int room = granter.CapacityFor(poll);
                Offset end = reads < PollBudget.MaxReads - 1 ? partition.StableEnd : Offset.None;
                // A poll that finds expired messages takes more at a time. Live messages that do not fit are queued again.
                chosen =
                    room > 0 && state.Lanes is not null
                        ? state.Lanes.Choose(
                            room + poll.Dropped.Count,
                            poll.BytesLeft,
                            LaneShares.Of(partition.Topic),
                            end,
                            state.Now,
                            poll.Request.Origin
                        )
                        : [];
            }

            if (chosen.Count == 0)
            {
                break;
            }

            error = await LeaseChosenAsync(poll, chosen);
        }

        return error;
    }

    /// <summary>Periodically measures how much priority delivery has fragmented the settled ranges.</summary>
    public void MeasureSettledAhead()
    {
        if (state.Lanes is not null && !Interlocked.Exchange(ref isMeasuring, true))
        {
            state.Tasks.Observe(MeasureAsync(), "measuring settled ranges");
        }
    }

    /// <summary>Returns messages awaiting redelivery to their lanes (P4).</summary>
    private async ValueTask<Error> SortReturnedAsync(Poll poll)
    {
        for (int reads = 0; reads < PollBudget.MaxReads; reads++)
        {
            MessageRun run;
            lock (gate)
            {
                if (state.Lanes is null || !leases.TryTakeWaiting(state.Now, int.MaxValue, out run))
                {
                    return default;
                }
            }

            using FetchResult read = await reader.ReadAsync(
                poll,
                run.First,
                Math.Max(GroupReader.SmallestRead, reader.BytesFor(run.Count, LookAheadBytes))
            );
            if (!read.IsOk && read.Error.Code != ErrorCode.OffsetOutOfRange)
            {
                state.GiveBack(run);
                return read.Error;
            }

            OffsetRange range = new(run.First, read.IsOk ? read.NextOffset : Offset.Max(run.First, partition.LogStart));
            lock (gate)
            {
                if (state.Lanes is null)
                {
                    leases.GiveBack(run);
                    return default;
                }

                List<OffsetRange> holes = [];
                new LaneSorting(state.Lanes, null, holes).AddReturned(read.Slices, partition.Lanes, range, run, leases);
                holes.ForEach(hole => leases.End(hole.First, hole.End));
                poll.Skipped.AddRange(holes);
            }
        }

        return default;
    }

    /// <summary>Reads ahead to refill empty lanes and to discover more fairness keys.</summary>
    private async ValueTask<Error> LookAheadAsync(Poll poll)
    {
        for (int looks = 0; looks < MaxLookAheads; looks++)
        {
            Offset from;
            lock (gate)
            {
                // Skip deleted messages, and those that a poll has sorted while a purge passed them.
                state.Lanes?.PassTo(Offset.Max(partition.LogStart, leases.Committed));
                if (
                    state.Lanes is null
                    || !leases.MayLookFurther
                    || !state.Lanes.TryLookAhead(partition.Lanes, partition.StableEnd, isForOthers: looks < MaxFairnessLookAheads, out from)
                )
                {
                    leases.PassTo(state.Lanes?.Next ?? leases.Next);
                    return default;
                }
            }

            using FetchResult read = await reader.ReadAsync(poll, from, LookAheadBytes);
            if (read.Error.Code == ErrorCode.OffsetOutOfRange)
            {
                continue; // deleted by retention during the read
            }

            if (!read.IsOk || read.Slices.Count == 0)
            {
                return read.Error;
            }

            lock (gate)
            {
                state.Lanes?.TakeIn(
                    read.Slices,
                    new OffsetRange(from, read.NextOffset),
                    partition.Lanes,
                    default,
                    new LaneSorting(state.Lanes, leases, poll.Skipped)
                );
            }
        }

        return default;
    }

    /// <summary>Leases the chosen messages in offset order and requeues those that no longer fit.</summary>
    private async ValueTask<Error> LeaseChosenAsync(Poll poll, List<FoundRun> chosen)
    {
        int at = 0;
        while (at < chosen.Count)
        {
            Offset from = chosen[at].First;
            int bytes = (int)
                Math.Clamp(
                    chosen[at].Count * chosen[at].Size,
                    GroupReader.SmallestRead,
                    Math.Max(GroupReader.SmallestRead, poll.Request.MaxBytes)
                );
            using FetchResult read = await reader.ReadAsync(poll, from, bytes);
            bool isGone = read.Error.Code == ErrorCode.OffsetOutOfRange;
            if (!isGone && (!read.IsOk || read.Slices.Count == 0))
            {
                state.Transitions.Wait(chosen.Skip(at).Select(static one => one.Run), state.Now);
                return read.Error;
            }

            Offset reached = isGone ? Offset.Max(from.Next, partition.LogStart) : read.NextOffset;
            int before = poll.Leases.Count;
            while (at < chosen.Count && chosen[at].First < reached)
            {
                MessageRun run = chosen[at].Run;
                Offset end = Offset.Min(run.End, reached);
                int leased = poll.ByLane[(int)run.History.Lane];
                granter.Lease(poll, read.Slices, run.First, end, run.History);
                leased = poll.ByLane[(int)run.History.Lane] - leased;
                lock (gate)
                {
                    state.Lanes?.Refund(chosen[at], (int)(end - run.First) - leased, LaneShares.Of(partition.Topic));
                }

                if (end == run.End)
                {
                    at++;
                }
                else
                {
                    chosen[at] = chosen[at].Without((int)(end - run.First));
                }
            }

            poll.CarryLeased(read, before);
        }

        return default;
    }

    private async Task MeasureAsync()
    {
        Result<bool> isFarAhead = await partition.InspectAsync(stored =>
            stored.Cursors.TryGet(state.Group, out GroupCursor? cursor)
            && (
                cursor.Settled.Count > MaxSettledAhead
                || (cursor.Settled.Count > MinSettledAhead && !services.Memory.Ranges.MayGrow(cursor.SettledBytes))
            )
        );
        lock (gate)
        {
            isMeasuring = false;
            if (state.Lanes is not null)
            {
                state.Lanes.IsFarAhead = isFarAhead is { IsOk: true, Value: true };
            }
        }
    }
}
