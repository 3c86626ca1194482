using GoQueue.Broker.Backups;
using GoQueue.Broker.Cursors;
using GoQueue.Broker.Delayed;
using GoQueue.Broker.Delayed.Recurring;
using GoQueue.Broker.Delivery;
using GoQueue.Broker.Delivery.Backlogs;
using GoQueue.Broker.Delivery.DeadLettering;
using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.Delivery.Limits;
using GoQueue.Broker.Delivery.Polling;
using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Jobs;
using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Positions;
using GoQueue.Broker.Purging;
using GoQueue.Broker.Quotas;
using GoQueue.Broker.Schemas;
using GoQueue.Broker.Topics;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Replication;

namespace GoQueue.Broker.Composition;

/// <summary>Creates the services that handle requests for the partitions that this node leads, and starts the router.</summary>
internal sealed class LeaderServices
{
    public LeaderServices(
        BrokerOptions options,
        BrokerEnvironment environment,
        IMetadataLog metadata,
        PartitionTable partitions,
        ITopicRequests topics
    )
    {
        ReplicaOptions replica = options.Replication.Replica;
        Coordinator = new TransactionCoordinator(options.Transactions, environment, metadata);

        // The router depends on these services, so they look it up on use.
        DeadLetters = new DeadLetters(metadata, topics, Coordinator, () => Routes!, environment.Time, environment.Tasks)
        {
            OverQuota = OverQuota,
            FullNodes = environment.FullNodes,
        };
        SplitParents parents = new(metadata, () => Routes!, () => Positions!);
        PoisonIsolation poison = new(metadata, () => Routes!);
        GroupTopics = new GroupTopics(metadata, environment, partitions);
        PermitCoordinator permits = new(metadata, environment, () => Routes, GroupTopics);
        DeliveryNotices notices = new(options.Node, environment.Peers, environment.Tasks);
        MovedMessageIds movedIds = new(metadata, partitions, () => Routes!, environment.Time);
        DeliveryServices = new DeliveryServices(metadata, environment, DeadLetters, parents, poison, permits, notices, replica)
        {
            MovedIds = movedIds,
        };
        Deliveries = new DeliveryTable(DeliveryServices, new CursorLimit(environment, metadata, partitions), environment.Memory);
        new DeliveryOperations(Deliveries, DeliveryServices).AddOperations(Operations);

        Clock = environment.Corrected!;
        BrokerEnvironment corrected = environment with { Time = Clock };
        Due = new DelayedDeliveryLoop(corrected, Clock, partitions, replica, OverQuota, metadata);
        SchemaGate schemas = new(environment, metadata, Documents);
        movedIds.AddOperations(Operations);
        ScheduleTable schedules = new(corrected, Due, schemas, OverQuota, movedIds);
        schedules.AddOperations(Operations);
        Due.Mover = new ScheduleMover(metadata, partitions, schedules.Recurring, () => Routes!, corrected.Time, environment.Tasks);
        new PurgeTable(Deliveries, new DelayedPurges(schedules, corrected, replica), metadata, environment.Time).AddOperations(Operations);
        new JobTable(Deliveries, DeliveryServices, new DelayedJobs(Due, corrected)).AddOperations(Operations);
        DeadJobs.AddOperation(Operations, DeliveryServices);
        new BacklogTable(metadata, Deliveries, environment.Time).AddOperations(Operations);

        TransactionStorageQuota quota = new(OverQuota, Coordinator);
        Transactions = new TransactionTable(Coordinator, environment, Deliveries, schedules, replica, quota);
        Transactions.AddOperations(Operations);

        Offsets = new OffsetLog(metadata, environment.Tasks);
        new StoredOffsetTable(environment, metadata, Offsets, Operations).AddOperations();
        PartitionRequests.AddOperations(Operations);
        Operations.Add(OperationKind.RelayNotifications, call => Relay(call.Partition.Partition, call.Operation.Body));
        BackupRequests.AddOperations(Operations, environment, metadata);
        FormatGate formats = new(metadata, environment.Peers);
        Partitions = new PartitionRequests(
            partitions,
            Operations,
            Transactions,
            schemas,
            OverQuota,
            formats,
            movedIds,
            new ProducerGate(metadata)
        );
        Routes = PartitionRouter.Start(options, environment, Partitions, metadata);
        Positions = new GroupPositions(Routes, metadata, Offsets, catchUp: null);
        ReadinessService readiness = new(partitions, Deliveries, DeliveryServices, environment.Peers);
        Dispatch = new PollDispatch(environment, metadata, Routes, readiness, DeliveryServices);
        Coordinator.Start(options.Node, Routes);
    }

    public OperationTable Operations { get; } = new();

    /// <summary>See <see cref="BrokerNode.OnNotifications"/>.</summary>
    public Func<TopicPartition, ReadOnlyMemory<byte>, ValueTask<OperationReply>> Relay { get; set; } =
        static (_, _) => new(OperationReply.Refused(ErrorCode.NotLeader, "this node does not relay SNS topics yet"));

    public SchemaDocuments Documents { get; } = new();

    public OverQuotaTopics OverQuota { get; } = new();

    public TransactionCoordinator Coordinator { get; }

    public DeadLetters DeadLetters { get; }

    public GroupTopics GroupTopics { get; }

    public DeliveryServices DeliveryServices { get; }

    public DeliveryTable Deliveries { get; }

    public PollDispatch Dispatch { get; }

    public CorrectedTime Clock { get; }

    public DelayedDeliveryLoop Due { get; }

    public TransactionTable Transactions { get; }

    public IPartitionRequests Partitions { get; }

    public IPartitionRoutes Routes { get; }

    /// <summary>For background queries about groups, which need no quorum read.</summary>
    public GroupPositions Positions { get; }

    public OffsetLog Offsets { get; }

    /// <summary>See <see cref="BrokerApi.NextDue"/>.</summary>
    public UnixMillis? NextDue(UnixMillis time) => Deliveries.IsExpiring || Coordinator.HasOverdue(time) ? null : Due.NextDue(time);
}
