using GoQueue.Broker.Delivery.Operations;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Replication;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata.Topics;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Broker.Delivery;

/// <summary>
/// Delivers one partition to one group, during one leadership. Decisions are made here under a lock; what must survive this leader is appended to the
/// partition's log as state records, and answered when it is committed.
/// </summary>
internal sealed partial class GroupDelivery(GroupId group, GroupLeases leases, ILeaderPartition partition, LeaderEpoch leadership, DeliveryServices services)
{
    /// <summary>Reads of one poll, so that one that passes over much that is settled still answers.</summary>
    private const int MaxReads = 16;

    private static readonly Offset NeverReached = new(long.MaxValue);

    private readonly Lock gate = new();
    private readonly List<TaskCompletionSource> listeners = []; // under the gate; each has its own, so that nothing of one that gave up stays behind
    private readonly List<OffsetRange> holes = []; // under the gate: what compaction took and the scan passed over, to be settled so that nobody counts it as lag
    private readonly Outage outage = new();
    private readonly SemaphoreSlim owner = new(1, 1); // polls of an exclusive group, one at a time
    private long newest; // delivery to the owner, under the gate
    private double bytesPerMessage = 1024; // as last read; only a guess, so any thread may write it

    public LeaderEpoch Leadership => leadership;

    public int InFlight
    {
        get
        {
            lock (gate)
            {
                return leases.InFlight;
            }
        }
    }

    /// <summary>What has to be read before this partition is done, for groups that keep an order.</summary>
    public bool MayBegin { get; set; }

    /// <summary>Whether the order of each key is kept.</summary>
    public bool IsOrdered => leases.IsOrdered;

    /// <summary>Messages that wait for an earlier one of their key.</summary>
    public int Held
    {
        get
        {
            lock (gate)
            {
                return leases.Held;
            }
        }
    }

    private TimeSpan Now => services.Time.GetElapsedTime(0);

    private UnixMillis Wall => UnixMillis.From(services.Time);

    /// <summary>Leases what waits to be delivered again, then what nobody has looked at.</summary>
    /// <remarks>Not to be cancelled: messages that are being looked at would be nowhere.</remarks>
    public async ValueTask<OperationReply> LeaseAsync(LeaseRequest request)
    {
        if (request.Visibility != LeaseRequest.Forever)
        {
            return await LeaseNowAsync(request);
        }

        await owner.WaitAsync();
        try
        {
            return await LeaseNowAsync(request);
        }
        finally
        {
            owner.Release();
        }
    }

    private async ValueTask<OperationReply> LeaseNowAsync(LeaseRequest request)
    {
        if (await TakeEpochAsync(request.Epoch) is { Code: not ErrorCode.None } fenced)
        {
            return OperationReply.Refused(fenced);
        }

        Expire();
        mayGiveUp = true;
        GiveUpRejected();
        lock (gate)
        {
            if (MustAwaitDecision())
            {
                return new LeaseReply(UnixMillis.None, []).ToReply([]);
            }
        }

        TakeBackUnreceived(request);
        TimeSpan visibility = request.Visibility ?? services.VisibilityOf(partition.Topic);
        Poll poll = new(request, services.Ids.Next(), visibility, partition.Topic.CleanupPolicy == CleanupPolicy.Compact);
        bool isByLane = IsByLane(request);
        Error error = isByLane ? await LeaseByLaneAsync(poll) : await LeaseWaitingAsync(poll);
        if (!isByLane && error.Code == ErrorCode.None && !MustWait(visibility))
        {
            error = await LeaseFreshAsync(poll);
        }

        if (poll.Leases.Count == 0)
        {
            poll.Dispose();
            _ = SettleForGoodAsync([]).AsTask(); // holes only: nobody waits for it
            return error.Code == ErrorCode.None ? new LeaseReply(UnixMillis.None, []).ToReply([]) : OperationReply.Refused(error);
        }

        if (!await partition.ProveLeadershipAsync(leadership))
        {
            GiveBack(poll);
            return OperationReply.Refused(LeadershipProofs.NotProved(partition.Partition, leadership));
        }

        Note(poll);
        TimeSpan now = Now;
        UnixMillis expiresAt = visibility == LeaseRequest.Forever ? UnixMillis.None : new UnixMillis(Wall.Value + (long)(poll.ExpiresAt(now) - now).TotalMilliseconds);
        TraceLeases(poll, expiresAt);
        services.Metrics.Delivered(poll.Leases.Sum(lease => lease.Count), poll.Leases.Sum(lease => lease.Attempt > 1 ? lease.Count : 0), poll.ByLane);
        return poll.ToReply(expiresAt, isByLane);
    }

    /// <summary>An exclusive member commits by offset: nothing new before all that came back.</summary>
    private bool MustWait(TimeSpan visibility)
    {
        lock (gate)
        {
            return visibility == LeaseRequest.Forever && leases.HasWaiting(Now);
        }
    }

    /// <summary>What is leased is delivered again, and has not failed: the answer that spoke of it may have been lost.</summary>
    public void ReturnLeases()
    {
        lock (gate)
        {
            foreach (MessageRun run in leases.Reassign(leases.Epoch))
            {
                leases.GiveBack(run);
            }

            Wake();
        }
    }

    /// <summary>Time went by.</summary>
    public void Tick()
    {
        Expire();
        GiveUpRejected();
        MeasureSettledAhead();
        _ = DecideAsync(); // an end may have come from the leader before, or been missed
    }

    /// <summary>Returns when there may be something to lease, or when the time is over.</summary>
    public async ValueTask AwaitAsync(LeaseRequest request, TimeSpan maxWait, CancellationToken cancellationToken)
    {
        Expire();
        TaskCompletionSource changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Offset next;
        TimeSpan wait;
        lock (gate)
        {
            bool isFull = services.Consumers.MustWait(group, request.Consumer, request.MaxInFlight, changed); // until something of it is settled, here or in another partition
            bool hasRoom = !isFull && !MustAwaitDecision();
            bool hasMore = leases.Next < partition.StableEnd && leases.MayLookFurther;
            TimeSpan untilEvent = lanes is { IsEmpty: false } ? TimeSpan.Zero : leases.NextEvent is { } at ? at - Now : TimeSpan.MaxValue;
            if (hasRoom && (untilEvent <= TimeSpan.Zero || hasMore))
            {
                return;
            }

            wait = untilEvent < maxWait && untilEvent > TimeSpan.Zero ? untilEvent : maxWait;
            next = hasRoom && leases.MayLookFurther ? leases.Next : NeverReached;
            if (!isFull)
            {
                listeners.Add(changed);
            }
        }

        using CancellationTokenSource enough = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task committed = partition.WaitForMessagesAsync(next, wait, enough.Token).AsTask();
        await TaskWaiting.EitherAsync(committed, changed.Task);
        enough.Cancel();
        await committed;
        lock (gate)
        {
            listeners.Remove(changed);
        }

        services.Consumers.Forget(group, request.Consumer, changed);
    }

    /// <summary>
    /// Something was handed out since the delivery that the owner got last: an answer was lost between nodes or on its way to the owner, or a poll came late that it had given up. All that is
    /// leased comes again.
    /// </summary>
    private void TakeBackUnreceived(LeaseRequest request)
    {
        bool hasMissed;
        lock (gate)
        {
            hasMissed = request.Received is { } received && received != newest;
        }

        if (hasMissed)
        {
            ReturnLeases();
        }
    }

    private void Note(Poll poll)
    {
        lock (gate)
        {
            newest = poll.Delivery;
        }
    }

    /// <summary>A newer assignment takes the partition over; an older one is fenced (G6).</summary>
    private async ValueTask<Error> TakeEpochAsync(int epoch)
    {
        lock (gate)
        {
            if (epoch == leases.Epoch)
            {
                return default;
            }

            if (epoch < leases.Epoch)
            {
                return Fenced(epoch);
            }
        }

        // Committed before anything is read under it: from then on no leader takes a commit of an older one.
        PublishReceipt opened = await partition.AppendStateAsync(CursorRecords.Opened(group, partition.LogStart, epoch, Wall), leadership);
        if (!opened.IsOk)
        {
            return opened.Error;
        }

        Task[] older;
        lock (gate)
        {
            if (epoch > leases.Epoch)
            {
                foreach (MessageRun run in leases.Reassign(epoch))
                {
                    leases.GiveBack(run);
                }
            }

            older = [.. commits];
        }

        await TaskWaiting.AllAsync(older); // they say where the new owner begins
        return default;
    }

    private Error Fenced(int epoch) =>
        new(ErrorCode.FencedMember,
            $"partition {partition.Partition} was reassigned in epoch {leases.Epoch}; the caller's assignment is from epoch {epoch}");

    /// <summary>Who waits for messages looks again. Under the gate.</summary>
    private void Wake()
    {
        listeners.ForEach(static listener => listener.TrySetResult());
        listeners.Clear();
    }

    /// <summary>Another delivery takes the place of this one, which may still have a request under way.</summary>
    public void Abandon()
    {
        lock (gate)
        {
            leases.Abandon();
        }
    }
}
