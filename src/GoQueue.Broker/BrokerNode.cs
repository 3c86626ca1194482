using GoQueue.Broker.Controller;
using GoQueue.Broker.Delayed;
using GoQueue.Broker.Delayed.Recurring;
using GoQueue.Broker.Delivery;
using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Maintenance;
using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Planning;
using GoQueue.Broker.Producers;
using GoQueue.Broker.Quotas;
using GoQueue.Broker.Redriving;
using GoQueue.Broker.Replication;
using GoQueue.Broker.Schemas;
using GoQueue.Broker.Topics;
using GoQueue.Broker.Tracing;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Storage.Directories;

namespace GoQueue.Broker;

/// <summary>
/// The broker part of one node: its partitions and the request ports over them. Made by <see cref="OpenAsync"/>, which returns when
/// every partition has recovered; ended by <see cref="CloseAsync"/>, which answers what is waiting, flushes and marks each log clean.
/// </summary>
/// <remarks>The metadata log and the schedulers belong to the host and outlive the broker.</remarks>
public sealed class BrokerNode : IAsyncDisposable
{
    private readonly PartitionTable partitions;
    private readonly BrokerReplication replication;
    private readonly CancellationTokenSource stopping = new();
    private readonly BackgroundWork background;
    private readonly TraceWriter? traces;
    private readonly Func<UnixMillis, UnixMillis?> nextDue;
    private readonly GroupMembership membership;
    private readonly TransactionCoordinator transactions;
    private readonly RedriveRounds redrives;
    private int closed;
    private bool hasWorkEnded; // abandoned work may still open a partition or write to one

    private BrokerNode(BrokerOptions options, BrokerEnvironment environment, IMetadataLog metadata, PartitionTable partitions, BrokerReplication replication, TraceWriter? traces)
    {
        this.partitions = partitions;
        this.replication = replication;
        TopicRequests topics = new(options, environment, metadata, partitions);
        (Topics, DeletedTopics) = (topics, topics);
        transactions = new TransactionCoordinator(options.Transactions, environment, metadata);
        DeadLetters deadLetters = new(metadata, Topics, transactions, () => Routes!, environment.Time); // which need the partitions first
        DeliveryTable deliveries = new(new DeliveryServices(metadata, environment, deadLetters, new SplitParents(metadata, () => Routes!), options.Replication.Replica));
        CorrectedTime clock = new(environment.Time, environment.Agreed);
        BrokerEnvironment corrected = environment with { Time = clock };
        DueRounds due = new(corrected, clock, partitions, options.Replication.Replica);
        nextDue = time => deliveries.IsExpiring || transactions.HasOverdue(time) ? null : due.NextDue(time);
        SchemaDocuments documents = new();
        SchemaGate schemas = new(environment, metadata, documents);
        FullTopics full = new();
        ScheduleTable schedules = new(corrected, due, schemas, full);
        TransactionTable written = new(transactions, environment, deliveries, schedules, options.Replication.Replica);
        OperationTable operations = new();
        PartitionRequests.AddOperations(operations);
        deliveries.AddOperations(operations);
        schedules.AddOperations(operations);
        written.AddOperations(operations);
        Partitions = new PartitionRequests(partitions, environment, operations, written, schemas, full, new FormatGate(metadata, environment.Peers));
        Routes = PartitionRouter.Start(options, environment, Partitions, metadata);
        transactions.Start(options.Node, Routes);
        membership = GroupMembership.Start(options.Node, options.Groups, environment with { Time = environment.Sessions ?? environment.Time }, metadata, options.Replication.Replica);
        GroupRequests groups = new(membership, Routes, metadata, environment.Time, environment.Traces, (partition, group) => partitions.TryGet(partition, out PartitionLoop? loop, out _) ? deliveries.RankOf(loop, group) : LaneTable.UsualRank);
        membership.OnIdleGroup(groups.WouldRepeatAsync, groups.ForgetAsync);
        Groups = groups;
        RedriveRequests redriveRequests = new(environment, metadata, Topics, new LetterScan(Routes, groups, environment.Time));
        (Redrives, redrives) = (redriveRequests, new RedriveRounds(environment, metadata, redriveRequests, Topics, Routes, groups, transactions));
        Delayed = new DelayedRequests(Routes, clock);
        Schedules = new ScheduleRequests(Routes, clock);
        Producers = new ProducerRequests(metadata);
        Quotas = new ClusterQuotas(options.Node, metadata, environment.Peers, environment.Sessions ?? environment.Time, partitions, full, environment.Metrics.Quotas);
        Schemas = new SchemaRequests(environment, metadata, documents);
        Acts = environment.Quorum is { } quorum ? new PlannedActs(metadata, quorum, environment.CatchUpAsync, (log, members) => new ActPorts(log.Image, new ClusterRequests(options.Node, log, members), new SchemaRequests(environment, log, documents), new TopicRequests(options, environment, log, log is TrialLog ? null : partitions))) : null;
        CatchUps = new CatchUpRequests(options.Node, partitions, metadata, environment.Peers);
        this.traces = traces;
        Traces = new TraceRequests(new TraceNodes(options.Node, traces, metadata, environment.Peers), metadata);
        background = new BackgroundWork(environment.Time, environment.Logger, stopping.Token);
        if (traces is not null)
        {
            background.Start("writing traces", traces.RunAsync);
        }

        background.Start("following the metadata log", partitions.FollowAsync);
        background.Start("maintenance", new MaintenanceRounds(options, environment, partitions).RunAsync);
        background.Start("scrubbing", new ScrubRounds(options, environment, partitions).RunAsync);
        background.Start("expiring leases", new DeliveryRounds(environment, partitions, deliveries, written).RunAsync);
        background.Start("completing partition splits", new SplitEnds(environment, partitions, metadata).RunAsync);
        background.Start("removing deleted topics", new DeletedTopicRounds(options.Node, environment, partitions, metadata).RunAsync);
        background.Start("delivering delayed messages", due.RunAsync);
        background.Start("measuring consumer lag", new GroupLag(environment, partitions, metadata, Routes).RunAsync);
        environment.Metrics.Observe("goqueue.groups.held.messages", null,
            "Messages waiting for an earlier message with the same key, in groups with key ordering.", () => deliveries.Held);
        environment.Metrics.Groups.ObserveInFlight(deliveries.InFlightIn);
        environment.Metrics.Observe("goqueue.groups.in.flight", null,
            "Messages currently leased from the partitions that this node leads.", () => deliveries.InFlight);
        environment.Metrics.Observe("goqueue.memory.budget", "By",
            "Memory budget of this node for buffers and caches.", () => environment.Memory.MaxBytes);
        environment.Metrics.Observe("goqueue.memory.buffers", "By", "Memory used by buffers, including caches.", () => environment.Memory.HeldBytes);
        environment.Metrics.Observe("goqueue.memory.caches", "By", "Memory used by evictable caches.", () => environment.Memory.CachedBytes);
        environment.Metrics.Observe("goqueue.delayed.pending.messages", null,
            "Pending delayed messages in the partitions that this node leads.", () => partitions.Loops.Sum(static loop => loop.LeadingEpoch == LeaderEpoch.None ? 0 : loop.ScheduledCount));
        environment.Metrics.Observe("goqueue.transactions.open", null,
            "Transactions in the cluster that are open or completing.", () => metadata.Image.Transactions.OpenCount);
        environment.Metrics.Observe("goqueue.storage.partitions", null, "Partitions open on this node.", () => partitions.Count);
        environment.Metrics.Observe("goqueue.storage.size.bytes", "By", "Bytes of all partition logs of this node.", () => partitions.Loops.Sum(loop => loop.SizeBytes));
        environment.Metrics.Observe("goqueue.storage.deleted.size.bytes", "By",
            "Disk space used on this node by deleted topics that can still be restored.", () => partitions.KeptBytes);
        environment.Metrics.Observe("goqueue.replication.leaders", null, "Partitions that this node leads.", () => partitions.Loops.Count(loop => loop.Cell.Figures().Leads));
        environment.Metrics.Observe("goqueue.replication.under.replicated.partitions", null,
            "Partitions led by this node that have a replica out of sync.", () => partitions.Loops.Count(loop => loop.Cell.Figures().IsUnderReplicated));
        environment.Metrics.Observe("goqueue.replication.under.min.in.sync.partitions", null,
            "Partitions led by this node whose high watermark cannot advance because too few replicas are in sync.", () => partitions.Loops.Count(loop => loop.Cell.Figures().IsBlocked));
        environment.Metrics.Observe("goqueue.replication.in.sync.replicas", null,
            "Total in-sync replicas of the partitions that this node leads.", () => partitions.Loops.Sum(loop => (long)loop.Cell.Figures().InSync));
        environment.Metrics.Observe("goqueue.replication.lag.records", null,
            "Lag in records of the slowest follower, over all partitions that this node leads.", () => partitions.Loops.Select(loop => loop.Cell.Figures().LargestLag).DefaultIfEmpty().Max());
    }

    /// <summary>The partitions open here, in order, for the simulator.</summary>
    internal IEnumerable<PartitionLoop> Replicas => partitions.InOrder();

    /// <summary>Those of them for which time has to pass.</summary>
    internal IReadOnlyList<PartitionLoop> Watched => partitions.Watched;

    /// <summary>What is on the disk of this node, in order.</summary>
    public IReadOnlyList<HeldPartition> Held() => [.. partitions.InOrder().Select(static loop => new HeldPartition(loop.Partition, loop.SizeBytes, Math.Max(0, loop.Status.HighWatermark.Value - loop.Status.LogEnd.Value)))];

    public ITopicRequests Topics { get; }

    public IDeletedTopicRequests DeletedTopics { get; }

    public IPartitionRequests Partitions { get; }

    /// <summary>The partitions wherever they are led.</summary>
    public IPartitionRoutes Routes { get; }

    public IGroupRequests Groups { get; }

    /// <summary>Dead letters that are sent again.</summary>
    public IRedriveRequests Redrives { get; }

    internal GroupMembership Membership => membership;

    public IProducerRequests Producers { get; }

    public IDelayedRequests Delayed { get; }

    public IScheduleRequests Schedules { get; }

    public ITransactionRequests Transactions => transactions;

    public ISchemaRequests Schemas { get; }

    /// <summary>What admins do to the metadata, shown before it is done. Null without a quorum, where there is no cluster.</summary>
    public PlannedActs? Acts { get; }

    public ClusterQuotas Quotas { get; }

    public ICatchUpRequests CatchUps { get; }

    /// <summary>What was recorded of the lives of messages.</summary>
    public ITraceRequests Traces { get; }

    /// <summary>
    /// Names who is told that a partition's log failed here: the leadership and the place in the in-sync set go to others
    /// (<see cref="Controller.ClusterMember.ReportFailureAsync"/>). The receiver must be quick; it is called from a turn.
    /// </summary>
    public void OnPartitionFailure(Action<TopicPartition> receiver) => replication.FailureReceiver = receiver;

    /// <summary>After <see cref="CloseAsync"/>: everything that was acknowledged is on the disk, for the marker of a clean stop.</summary>
    public bool IsClosedCleanly => hasWorkEnded && partitions.IsClosedCleanly;

    /// <summary>Tells the fetchers that the registration was made or a link came up, so that nothing waits for the end of a pause.</summary>
    public void RetryReplicationNow() => replication.RetryNow();

    /// <summary>Works on redrives of dead letters, those that others left among them, until it is cancelled: before the node is closed.</summary>
    /// <param name="ended">Told of each that is over. Must be quick.</param>
    public Task RedriveAsync(Action<Redrive> ended, CancellationToken stopping) => redrives.RunAsync(ended, stopping);

    /// <summary>Opens every partition that the metadata names, in <c>partitions/</c> of the data directory.</summary>
    public static async Task<BrokerNode> OpenAsync(BrokerOptions options, BrokerEnvironment environment, ILogDirectory data, IMetadataLog metadata)
    {
        long started = environment.Time.GetTimestamp();
        ILogDirectory directory = data.Subdirectory("partitions");
        data.Sync();
        if (options.Tracing.MaxBytes > 0)
        {
            environment = environment with { Traces = new TraceNotes(options.Tracing, environment.Time) };
        }

        BrokerReplication replication = new(options, environment, metadata);
        PartitionTable partitions = new(options, environment, directory, metadata, replication);
        replication.Start(partitions);
        await partitions.OpenAsync();
        TraceWriter? traces = environment.Traces is { } notes ? new TraceWriter(options.Node, options.Tracing, notes, data.Subdirectory("traces"), partitions, metadata, environment) : null;
        BrokerNode node = new(options, environment, metadata, partitions, replication, traces);
        Log.BrokerOpened(environment.Logger, options.Node, metadata.Image.TopicCount, partitions.Count, (long)environment.Time.GetElapsedTime(started).TotalMilliseconds);
        return node;
    }

    /// <summary>Returns when the partitions here are as the metadata of <paramref name="version"/> says: those that it has this node lead take requests.</summary>
    public Task ReachedAsync(long version) => partitions.ReachedAsync(version);

    /// <summary>
    /// When a delayed message or a schedule is due next, the end of time when none waits; null while something has yet to happen that was due at <paramref name="time"/>: a delivery, the end of a
    /// lease or of a transaction. For hosts that move the clock ahead.
    /// </summary>
    public UnixMillis? NextDue(UnixMillis time) => nextDue(time);

    /// <summary>Stops taking requests, answers those taken, closes every partition cleanly. Idempotent.</summary>
    /// <param name="hurry">
    /// Cancelled when there is no time left. Background work is then abandoned, open partitions are only flushed, and the next start
    /// verifies the ends of their logs.
    /// </param>
    public async Task CloseAsync(CancellationToken hurry = default)
    {
        if (Interlocked.Exchange(ref closed, 1) != 0)
        {
            return;
        }

        traces?.BeginStop(hurry);
        stopping.Cancel();
        background.Add("coordinating groups", membership.CloseAsync());
        background.Add("coordinating transactions", transactions.CloseAsync());
        hasWorkEnded = await background.EndAsync(hurry);
        background.Add("replication", replication.StopAsync());
        hasWorkEnded &= await background.EndAsync(hurry);
        await partitions.CloseAsync(hurry);
        if (hasWorkEnded)
        {
            traces?.Dispose();
            stopping.Dispose();
        }
    }

    public async ValueTask DisposeAsync() => await CloseAsync();
}
