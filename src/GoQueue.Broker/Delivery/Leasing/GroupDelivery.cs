using GoQueue.Broker.Delivery.DeadLettering;
using GoQueue.Broker.Delivery.Limits;
using GoQueue.Broker.Delivery.Operations;
using GoQueue.Broker.Delivery.Settling;
using GoQueue.Broker.Delivery.Visibility;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Replication;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Broker.Delivery.Leasing;

/// <summary>
/// Delivers one partition to one group during one leader epoch. Decides under a lock, appends durable changes to the log as state records,
/// and responds once they are committed.
/// </summary>
internal sealed partial class GroupDelivery(
    GroupId group,
    GroupLeases leases,
    ILeaderPartition partition,
    LeaderEpoch leadership,
    DeliveryServices services
)
{
    /// <summary>Maximum reads per poll, so that a poll that skips many settled messages still returns.</summary>
    private const int MaxReads = 16;

    private static readonly Offset NeverReached = new(long.MaxValue);

    private readonly Lock gate = new();
    private readonly List<TaskCompletionSource> listeners = []; // guarded by gate; one per waiter, so that cancelled waits do not leak

    private readonly GroupReader reader = new(group, partition, services);
    private readonly SettlementWriter settlements = new(group, partition, leadership, services);
    private readonly DeadLetterCircuitBreaker circuitBreaker = new();
    private readonly DeliveryTracer tracer = new(group, partition, services);
    private StateRecordSettler? stateRecords; // used only by ticks
    private readonly SemaphoreSlim owner = new(1, 1); // serializes an exclusive group's polls
    private long newest; // id of the latest delivery to the owner; guarded by gate
    private DeliveryLimiter? limiter; // null until the group has a limit

    public LeaderEpoch Leadership => leadership;

    public DeliveryUsage Usage { get; } = new();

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

    /// <summary>For ordered groups, whether the parent partitions are finished so that delivery may start.</summary>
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

    /// <summary>The per-key limits, for statistics; null without such limits.</summary>
    public KeyThrottle? Keys => leases.Keys;

    public DeliveryLimiter Limiter =>
        limiter ?? LazyInitializer.EnsureInitialized(ref limiter, () => new(group, leases, partition, leadership, services, gate, Wake));

    private TimeSpan Now => services.Time.GetElapsedTime(0);

    private UnixMillis Wall => UnixMillis.From(services.Time);

    /// <summary>Leases messages awaiting redelivery first, then new messages.</summary>
    /// <remarks>Not cancellable: messages being read would be neither queued nor leased.</remarks>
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
        mayDeadLetter = true;
        DeadLetterRejected();
        lock (gate)
        {
            if (MustAwaitDecision())
            {
                return new LeaseReply(UnixMillis.None, []).ToReply([]);
            }
        }

        TakeBackUnreceived(request);
        GroupSettings settings = services.SettingsOf(group);
        TimeSpan visibility = request.Visibility
            ?? TimeSpan.FromMilliseconds(settings.VisibilityMillis ?? partition.Topic.VisibilityMillis);
        Poll poll = new(request, services.Ids.Next(), visibility, partition.Topic.CleanupPolicy.Compacts());
        (Error error, bool isByLane) = await FillAsync(poll, settings);

        if (poll.Leases.Count == 0)
        {
            poll.Dispose();
            return error.Code == ErrorCode.None ? new LeaseReply(UnixMillis.None, []).ToReply([]) : OperationReply.Refused(error);
        }

        if (!await partition.ProveLeadershipAsync(leadership))
        {
            GiveBack(poll);
            return OperationReply.Refused(LeadershipProofs.NotProved(partition.Partition, leadership));
        }

        if (settings.DurableLeases && await ReplicateAsync(poll.Delivery, null) is { Code: not ErrorCode.None } failed)
        {
            GiveBack(poll);
            return OperationReply.Refused(failed);
        }

        RecordResult(poll);
        TimeSpan now = Now;
        UnixMillis expiresAt =
            visibility == LeaseRequest.Forever
                ? UnixMillis.None
                : new UnixMillis(Wall.Value + (long)(poll.ExpiresAt(now) - now).TotalMilliseconds);
        tracer.Leased(poll, expiresAt);
        services.Metrics.Delivered(
            poll.Leases.Sum(lease => lease.Count),
            poll.Leases.Sum(lease => lease.Attempt > 1 ? lease.Count : 0),
            poll.ByLane
        );
        return poll.ToReply(expiresAt, isByLane);
    }

    /// <summary>Commits the leases of a new delivery, or else those of the changed receipts.</summary>
    private async ValueTask<Error> ReplicateAsync(long delivery, Receipt[]? changed)
    {
        SharedBuffer record;
        lock (gate)
        {
            record = changed is null
                ? DurableLeases.Granted(group, leases, delivery, services.Time)
                : DurableLeases.Changed(group, leases, changed, services.Time);
        }

        return (await partition.AppendStateAsync(record, leadership)).Error;
    }

    /// <summary>Returns whether redeliveries must go first. Required for exclusive members, which commit by offset.</summary>
    private bool MustWait(TimeSpan? visibility)
    {
        lock (gate)
        {
            return visibility == LeaseRequest.Forever && leases.HasWaiting(Now);
        }
    }

    /// <summary>Requeues all leased messages without counting a failure, because the poll response may have been lost.</summary>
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

    /// <summary>Runs periodic work such as lease expiry.</summary>
    public void Tick()
    {
        Expire();
        DeadLetterRejected();
        MeasureSettledAhead();
        settlements.Flush();
        limiter?.Update();
        (stateRecords ??= new StateRecordSettler(partition, group, leadership, services.Time)).Tick();
        _ = DecideAsync(); // in case a transaction's end was missed or written by the previous leader
    }

    /// <summary>Waits until messages may be available or the timeout elapses.</summary>
    public async ValueTask AwaitAsync(LeaseRequest request, TimeSpan maxWait, CancellationToken cancellationToken)
    {
        Expire();
        TaskCompletionSource changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Offset next;
        TimeSpan wait;
        lock (gate)
        {
            // until the consumer settles a message in any partition
            bool isFull = services.Consumers.MustWait(group, request.Consumer, request.MaxInFlight, changed);
            bool hasRoom = !isFull && !MustAwaitDecision() && limiter is not { IsBlocked: true };
            bool hasMore = leases.Next < partition.StableEnd && leases.MayLookFurther;
            TimeSpan untilEvent =
                lanes is { IsEmpty: false } ? TimeSpan.Zero
                : leases.NextEvent is { } at ? at - Now
                : TimeSpan.MaxValue;
            if (hasRoom && (untilEvent <= TimeSpan.Zero || hasMore))
            {
                return;
            }

            wait = untilEvent < maxWait && untilEvent > TimeSpan.Zero ? untilEvent : maxWait;
            wait = leases.HasSuspects(Now) && wait > PoisonIsolation.RecheckInterval ? PoisonIsolation.RecheckInterval : wait;
            next = hasRoom && leases.MayLookFurther ? leases.Next : NeverReached;
            if (!isFull)
            {
                listeners.Add(changed);
            }
        }

        limiter?.WatchPermits(Rank());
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
    /// Requeues all leases if the owner did not receive the latest delivery. This happens when a response is lost or an abandoned poll
    /// arrives late.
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

    private void RecordResult(Poll poll)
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

        // Commit the epoch before delivering under it, so that every leader rejects offset commits from older epochs.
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

        await TaskWaiting.AllAsync(older); // they determine the new owner's start offset
        return default;
    }

    private Error Fenced(int epoch) =>
        new(
            ErrorCode.FencedMember,
            $"partition {partition.Partition} was reassigned in epoch {leases.Epoch}; the caller's assignment is from epoch {epoch}"
        );

    /// <summary>Wakes waiting polls. The caller holds <c>gate</c>.</summary>
    private void Wake()
    {
        listeners.ForEach(static listener => listener.TrySetResult());
        listeners.Clear();
    }

    /// <summary>Releases the lease counts when this delivery is replaced. Requests may still be in flight.</summary>
    public void Abandon()
    {
        partition.Leased.RemoveHolder(Unsettled);
        _ = settlements.CloseAsync();
        lock (gate)
        {
            leases.Abandon();
            limiter?.Abandon();
        }
    }

    /// <summary>Returns the messages that may be dead-lettered without another delivery.</summary>
    public IEnumerable<OffsetRange> Unsettled()
    {
        lock (gate)
        {
            return [.. leases.Unsettled(), .. undecided.SelectMany(one => one.Runs, (_, run) => new OffsetRange(run.First, run.End))];
        }
    }
}
