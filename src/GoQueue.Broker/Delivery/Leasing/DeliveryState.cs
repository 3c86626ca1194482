using GoQueue.Broker.Delivery.Actions;
using GoQueue.Broker.Delivery.Lanes;
using GoQueue.Broker.Delivery.Limits;
using GoQueue.Broker.Delivery.Settling;
using GoQueue.Broker.Delivery.Visibility;
using GoQueue.Broker.Policies;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Partitions.Cursors;
using GoQueue.Threading;

namespace GoQueue.Broker.Delivery.Leasing;

/// <summary>The memory of one group's delivery in one partition and leader epoch, and the lock under which its parts decide.</summary>
internal sealed class DeliveryState
{
    public static readonly Offset NeverReached = new(long.MaxValue);

    private DeliveryLimiter? limiter;
    private volatile bool hasFailed;

    public DeliveryState(GroupId group, GroupLeases leases, GroupView partition, LeaderEpoch leadership, DeliveryServices services)
    {
        Pending = new PendingChanges(Gate);
        Group = group;
        Leases = leases;
        Partition = partition;
        Leadership = leadership;
        Services = services;
        Tasks = services.Tasks with { Interrupted = () => hasFailed = true };
        Tracer = new DeliveryTracer(group, partition, services);
        Settlements = new SettlementWriter(group, partition, leadership, services, Tasks);
    }

    public GroupId Group { get; }

    public GroupView Partition { get; }

    public LeaderEpoch Leadership { get; }

    public DeliveryServices Services { get; }

    public TaskObserver Tasks { get; }

    /// <summary>Whether one of the <see cref="Tasks"/> ended early, which can leave messages neither leased nor queued.</summary>
    public bool HasFailed => hasFailed;

    public Lock Gate { get; } = new();

    /// <summary>Guarded by <see cref="Gate"/>.</summary>
    public GroupLeases Leases { get; }

    /// <summary>Null while log order suffices. Guarded by <see cref="Gate"/>.</summary>
    public LaneQueues? Lanes { get; set; }

    /// <summary>
    /// The forwarded deliveries that are not known to have reached a client, with their expiry. Guarded by <see cref="Gate"/>.
    /// </summary>
    public Dictionary<long, TimeSpan> Unconfirmed { get; } = [];

    /// <summary>Null until the group has a limit.</summary>
    public DeliveryLimiter? Limiter => limiter;

    /// <summary>Null until a consumer releases a message under a limit. Guarded by <see cref="Gate"/>.</summary>
    public UnwantedReleases? Unwanted { get; set; }

    /// <summary>Null until an operator acts on a job. Guarded by <see cref="Gate"/>.</summary>
    public JobMarks? Marks { get; set; }

    public PendingChanges Pending { get; }

    public DeliveryUsage Usage { get; } = new();

    public DeliveryTracer Tracer { get; }

    public SettlementWriter Settlements { get; }

    /// <summary>Called under <see cref="Gate"/> when messages may have become deliverable.</summary>
    public Action? Changed { get; set; }

    /// <inheritdoc cref="ReadinessWatch.ReadyLanes"/>
    public Func<int>? ReadyLanes { get; set; }

    public TimeSpan Now => Services.Time.GetElapsedTime(0);

    public UnixMillis Wall => UnixMillis.From(Services.Time);

    public DeliveryLimiter EnsureLimiter() =>
        limiter
        ?? LazyInitializer.EnsureInitialized(ref limiter, () =>
            new(Group, Leases, Partition, Leadership, Services, Gate, Wake, () => ReadyLanes?.Invoke() ?? 0, Tasks)
        );

    /// <inheritdoc cref="DeliveryPolicy.AfterFailure"/>
    public string? AfterFailure(in MessageRun run, FailureCause cause) =>
        Partition.Policy.AfterFailure(run.History, cause, run.End <= Partition.LogStart);

    /// <summary>Returns what the cursor stores about failed messages. Below format level 3, that excludes the error.</summary>
    public FailedMessages FailureOf(in MessageRun run, int failures, string? error) =>
        new(run.First, run.End, failures, UnixMillis.None) { Error = Services.Image.Level >= FormatLevel.Three ? error : null };

    /// <summary>Wakes waiting polls. The caller holds <see cref="Gate"/>.</summary>
    public void Wake()
    {
        Invariant.Check(Gate.IsHeldByCurrentThread, "the caller holds the gate");
        Changed?.Invoke();
    }

    /// <summary>Records that a client has a delivery, whose expiry then counts as a failure. The caller holds <see cref="Gate"/>.</summary>
    public void Confirm(long delivery)
    {
        if (Unconfirmed.Remove(delivery, out TimeSpan expiresAt) && Leases.Of(delivery) is [var lease, ..] && expiresAt < lease.ExpiresAt)
        {
            Leases.Reschedule(delivery, expiresAt);
            Wake();
        }
    }

    /// <summary>Makes messages available immediately.</summary>
    public void GiveBack(in MessageRun run)
    {
        lock (Gate)
        {
            Leases.GiveBack(run);
            Wake();
        }
    }

    public void GiveBack(IReadOnlyList<MessageRun> runs, TimeSpan until)
    {
        lock (Gate)
        {
            foreach (MessageRun run in runs)
            {
                Leases.Wait(run, until);
            }

            Wake();
        }
    }

    /// <summary>
    /// Queues messages that were just taken from their leases as if they had never been leased. The caller holds <see cref="Gate"/>.
    /// </summary>
    public void Withdraw(List<MessageRun> runs) => Release(runs.ConvertAll(static run => run with { History = run.History.Withdrawn() }));

    /// <summary>Queues messages that were just taken from their leases, without a failure. The caller holds <see cref="Gate"/>.</summary>
    public void Release(List<MessageRun> runs)
    {
        // In descending order, so that no message of a key becomes available before an earlier one.
        runs.Sort(static (one, other) => other.First.CompareTo(one.First));
        GiveBack(runs, TimeSpan.Zero);
    }
}
