using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Replication.Following;
using GoQueue.Broker.Replication.Serving;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata;
using GoQueue.Metadata.Events;

namespace GoQueue.Broker.Replication;

/// <summary>
/// Runs replication for this node's partitions: replica fetchers, the fetch server, ISR proposals and checks for slow followers. Inactive
/// on a node without peers.
/// </summary>
internal sealed class BrokerReplication
{
    private readonly BrokerOptions options;
    private readonly BrokerEnvironment environment;
    private readonly FetcherTable? fetchers;
    private readonly InSyncProposals proposals;

    private readonly DamagedReplicas damaged;
    private readonly CancellationTokenSource stopping = new();
    private PartitionTable? partitions;
    private FetchServer? server;
    private SnapshotTransfers? snapshotTransfers;
    private SegmentTransfers? segmentTransfers;
    private Task ticking = Task.CompletedTask;

    public BrokerReplication(BrokerOptions options, BrokerEnvironment environment, IMetadataLog metadata)
    {
        this.options = options;
        this.environment = environment;
        Metadata = metadata;
        Throttle = new ReassignmentThrottle(environment.Time);
        fetchers = environment.Peers is { } peers ? new FetcherTable(options.Replication, environment, peers, Throttle) : null;
        proposals = new InSyncProposals(options.Node, options.Replication, environment, metadata);
        Losses = new LossReports(options.Node, options.Replication, environment, metadata);
        damaged = new DamagedReplicas(options.Node, options.Replication, environment, metadata, Positioned);
        Proofs = new LeadershipProofs(options.Replication, environment, metadata);
    }

    /// <summary>The bandwidth limit for reassignments, updated from the metadata.</summary>
    public ReassignmentThrottle Throttle { get; }

    public LeadershipProofs Proofs { get; }

    public LossReports Losses { get; }

    public IMetadataLog Metadata { get; }

    public WatchedPartitions Watched { get; } = WatchedPartitions.ForTicks();

    /// <summary>Begins to serve followers; the partitions are open.</summary>
    public void Start(PartitionTable table)
    {
        partitions = table;
        if (environment.Peers is { } peers)
        {
            server = new FetchServer(options.Replication, environment, table, peers, Throttle, Metadata);
            _ = new StateServer(table, new SegmentServer(table, Throttle), new PendingServer(table, Throttle, environment.Readers), peers);
            snapshotTransfers = new SnapshotTransfers(
                options.Replication,
                environment,
                peers,
                table,
                new PendingFetch(options.Replication, environment, peers, Throttle),
                this
            );
            segmentTransfers = new SegmentTransfers(options.Replication, environment, peers, Throttle, this);
            ticking = TickAsync(table, stopping.Token);
            environment.Tasks.Observe(ticking, "running the replication timer");
        }
    }

    public void Follow(PartitionLoop loop, NodeId leader) => fetchers?.Follow(loop, leader);

    public void Unfollow(PartitionLoop loop) => fetchers?.Unfollow(loop);

    public void Positioned(PartitionLoop loop) => fetchers?.Positioned(loop);

    public void RetryLater(PartitionLoop loop) => fetchers?.RetryLater(loop);

    public void Proposes(PartitionLoop loop) => proposals.Add(loop);

    /// <summary>Called when a local partition's log fails.</summary>
    public Action<TopicPartition>? FailureReceiver { get; set; }

    public void Failed(PartitionLoop loop)
    {
        Unfollow(loop);
        FailureReceiver?.Invoke(loop.Partition);
        partitions?.RequestDirectoryCheck();
    }

    /// <summary>Starts a snapshot transfer for a follower whose next offset the leader has already deleted.</summary>
    public void CatchUp(PartitionLoop loop) => snapshotTransfers?.Add(loop);

    /// <summary>
    /// Starts a segment transfer for a follower that lags far and is at the start of one of the leader's sealed segments.
    /// </summary>
    public void Ship(PartitionLoop loop) => segmentTransfers?.Add(loop);

    /// <inheritdoc cref="FollowedPartition.IsBlocked"/>
    public bool IsBlocked(PartitionLoop loop) => fetchers?.IsBlocked(loop) ?? false;

    /// <summary>Skips the fetchers' backoff after a registration or link change.</summary>
    public void RetryNow() => fetchers?.RetryNow();

    public async Task StopAsync()
    {
        stopping.Cancel();
        await ticking;
        server?.Dispose();
        if (fetchers is not null)
        {
            await fetchers.StopAsync();
        }

        if (snapshotTransfers is not null)
        {
            await snapshotTransfers.StopAsync();
        }

        if (segmentTransfers is not null)
        {
            await segmentTransfers.StopAsync();
        }

        await proposals.StopAsync();
        await Losses.StopAsync();
        await damaged.StopAsync();
        await Proofs.StopAsync();
        damaged.Dispose();
        stopping.Dispose();
    }

    private async Task TickAsync(PartitionTable table, CancellationToken cancellationToken)
    {
        using PeriodicTimer timer = new(options.Replication.TickInterval, environment.LoopTimers);
        try
        {
            while (await timer.WaitForNextTickAsync(cancellationToken))
            {
                IReadOnlyList<PartitionLoop> watched = Watched.InOrder();
                foreach (PartitionLoop loop in watched)
                {
                    loop.Tick();
                }

                table.TryStarvedAgain();
                damaged.Tick(table, watched);
                if (FailureReceiver is { } receiver)
                {
                    foreach (TopicPartition unusable in table.TakeUnusableToReport())
                    {
                        receiver(unusable);
                    }
                }

                RetryNow(); // in case the broker has registered since the last tick
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // Shutting down.
        }
    }
}
