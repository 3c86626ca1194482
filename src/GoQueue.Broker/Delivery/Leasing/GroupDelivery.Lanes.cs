using GoQueue.Broker.Delivery.Lanes;
using GoQueue.Broker.Delivery.Operations;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Broker.Delivery.Leasing;

/// <summary>
/// Priority-based selection for unordered groups (P8). Unused while all remaining messages have normal priority and no fairness key,
/// because log order then suffices.
/// </summary>
internal sealed partial class GroupDelivery
{
    /// <summary>
    /// Limit on the settled ranges that priority delivery leaves above the committed offset. Every replica keeps them in memory and in
    /// snapshots.
    /// </summary>
    private const int MaxSettledAhead = 100_000;

    /// <summary>Bytes per look-ahead read.</summary>
    private const int LookAheadBytes = 256 << 10;

    /// <summary>Maximum look-ahead reads per poll, and how many of them may search for more fairness keys.</summary>
    private const int MaxLookAheads = 8;
    private const int MaxFairnessLookAheads = 4;

    /// <summary>Minimum read size. Messages of a lane tend to cluster, so one read finds several.</summary>
    private const int SmallestRead = 32 << 10;

    private readonly LaneRates rates = new(); // guarded by gate
    private LaneQueues? lanes; // guarded by gate; null while log order suffices
    private bool isMeasuring;

    public int InFlightIn(PriorityLane lane)
    {
        lock (gate)
        {
            return leases.InFlightIn(lane);
        }
    }

    /// <summary>Returns the partition's urgency rank. Polls visit lower ranks first.</summary>
    public int Rank()
    {
        lock (gate)
        {
            return LaneTable.RankOf(partition, lane => lanes is null ? leases.Next
                : lanes.Of(lane).IsEmpty ? lanes.Of(lane).Next
                : Offset.Zero);
        }
    }

    /// <param name="unsettled">The number of unsettled messages in the lane.</param>
    public LaneStats StatsOf(PriorityLane lane, long unsettled)
    {
        lock (gate)
        {
            int inFlight = leases.InFlightIn(lane);
            return new LaneStats(lane, Math.Max(0, unsettled - inFlight), inFlight, rates.Of(lane, Now));
        }
    }

    /// <summary>A redrive reads in log order, so that it republishes messages in the order in which they were dead-lettered.</summary>
    private bool IgnoresPriorities(LeaseRequest request) =>
        request.KeepsOrder || !partition.Lanes.IsUsed || (lanes is null && services.MayBeRedrive(partition.Partition.Topic, group));

    /// <summary>Returns whether messages are currently delivered by priority.</summary>
    private bool IsByLane(LeaseRequest request)
    {
        if (IgnoresPriorities(request))
        {
            return false;
        }

        lock (gate)
        {
            Offset end = partition.StableEnd;
            Offset next = lanes?.Advance(partition.Lanes, end) ?? leases.Next;
            bool isPlain = lanes is null or { IsEmpty: true } && !leases.HasWaiting(Now) && partition.Lanes.EndOfPlain(next, end) >= end;
            lanes = isPlain ? null : lanes ?? new LaneQueues(next);
            leases.PassTo(next);
            return !isPlain;
        }
    }

    /// <summary>Returns whether the next message can be leased in log order. The caller holds <c>gate</c>.</summary>
    private bool IsLogOrderGood(LeaseRequest request) =>
        IgnoresPriorities(request) || (lanes is null && partition.Lanes.EndOfPlain(leases.Next, NeverReached) > leases.Next);

    /// <summary>Returns the end of the range that can be leased in log order. The caller holds <c>gate</c>.</summary>
    private Offset EndOfPlain(Offset end) => lanes is null ? partition.Lanes.EndOfPlain(leases.Next, end) : leases.Next;

    private async ValueTask<Error> LeaseByLaneAsync(Poll poll)
    {
        Error error = await SortReturnedAsync(poll);
        for (int reads = 0; reads < MaxReads && error.Code == ErrorCode.None; reads++)
        {
            error = await LookAheadAsync(poll);
            List<FoundRun> chosen;
            lock (gate)
            {
                int room = CapacityFor(poll);
                Offset end = reads < MaxReads - 1 ? partition.StableEnd : Offset.None;
                chosen = room > 0 && lanes is not null ? lanes.Choose(room, poll.BytesLeft, LaneShares.Of(partition.Topic), end, Now) : [];
            }

            if (chosen.Count == 0)
            {
                break;
            }

            error = await LeaseChosenAsync(poll, chosen);
        }

        return error;
    }

    /// <summary>Returns messages awaiting redelivery to their lanes (P4).</summary>
    private async ValueTask<Error> SortReturnedAsync(Poll poll)
    {
        for (int reads = 0; reads < MaxReads; reads++)
        {
            MessageRun run;
            lock (gate)
            {
                if (lanes is null || !leases.TryTakeWaiting(Now, int.MaxValue, out run))
                {
                    return default;
                }
            }

            using FetchResult read = await reader.ReadAsync(
                poll,
                run.First,
                Math.Max(SmallestRead, reader.BytesFor(run.Count, LookAheadBytes))
            );
            if (!read.IsOk && read.Error.Code != ErrorCode.OffsetOutOfRange)
            {
                GiveBack(run);
                return read.Error;
            }

            OffsetRange range = new(run.First, read.IsOk ? read.NextOffset : Offset.Max(run.First, partition.LogStart));
            lock (gate)
            {
                if (lanes is null)
                {
                    leases.GiveBack(run);
                    return default;
                }

                List<OffsetRange> holes = [];
                new LaneSorting(lanes, null, holes).AddReturned(read.Slices, partition.Lanes, range, run, leases);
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
                lanes?.PassTo(partition.LogStart); // skip unread messages deleted by retention
                if (
                    lanes is null
                    || !leases.MayLookFurther
                    || !lanes.TryLookAhead(partition.Lanes, partition.StableEnd, isForOthers: looks < MaxFairnessLookAheads, out from)
                )
                {
                    leases.PassTo(lanes?.Next ?? leases.Next);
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
                lanes?.TakeIn(
                    read.Slices,
                    new OffsetRange(from, read.NextOffset),
                    partition.Lanes,
                    default,
                    new LaneSorting(lanes, leases, poll.Skipped)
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
            int bytes = (int)Math.Clamp(chosen[at].Count * chosen[at].Size, SmallestRead, Math.Max(SmallestRead, poll.Request.MaxBytes));
            using FetchResult read = await reader.ReadAsync(poll, from, bytes);
            bool isGone = read.Error.Code == ErrorCode.OffsetOutOfRange;
            if (!isGone && (!read.IsOk || read.Slices.Count == 0))
            {
                GiveBack(chosen.Skip(at).Select(static one => one.Run).ToList(), Now);
                return read.Error;
            }

            Offset reached = isGone ? Offset.Max(from.Next, partition.LogStart) : read.NextOffset;
            int before = poll.Leases.Count;
            while (at < chosen.Count && chosen[at].First < reached)
            {
                MessageRun run = chosen[at].Run;
                Offset end = Offset.Min(run.End, reached);
                int leased = poll.ByLane[(int)run.History.Lane];
                Lease(poll, read.Slices, run.First, end, run.History);
                leased = poll.ByLane[(int)run.History.Lane] - leased;
                lock (gate)
                {
                    lanes?.Refund(chosen[at], (int)(end - run.First) - leased, LaneShares.Of(partition.Topic));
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

    /// <summary>Periodically measures how much priority delivery has fragmented the settled ranges.</summary>
    private void MeasureSettledAhead()
    {
        if (lanes is not null && !Interlocked.Exchange(ref isMeasuring, true))
        {
            _ = MeasureAsync();
        }
    }

    private async Task MeasureAsync()
    {
        Result<int> pieces = await partition.InspectAsync(state =>
            state.Cursors.TryGet(group, out GroupCursor? cursor) ? cursor.Settled.Count : 0
        );
        lock (gate)
        {
            isMeasuring = false;
            if (lanes is not null)
            {
                lanes.IsFarAhead = pieces.IsOk && pieces.Value > MaxSettledAhead;
            }
        }
    }
}
