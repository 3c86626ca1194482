using GoQueue.Broker.Backups;
using GoQueue.Broker.Backups.Cuts;
using GoQueue.Broker.Delayed;
using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Monitoring;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Planning;
using GoQueue.Broker.Positions;
using GoQueue.Broker.Producers;
using GoQueue.Broker.Quotas;
using GoQueue.Broker.Redriving;
using GoQueue.Broker.Replication;
using GoQueue.Broker.Schemas;
using GoQueue.Broker.Tiering;
using GoQueue.Broker.Topics;
using GoQueue.Broker.Tracing;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker;

/// <summary>The interfaces through which a host calls the broker. A test host replaces some of them in a <c>with</c> expression.</summary>
public record BrokerApi
{
    public required ITopicRequests Topics { get; init; }

    /// <summary>Deleted topics that can still be restored.</summary>
    public required IDeletedTopicRequests DeletedTopics { get; init; }

    /// <summary>The partitions on this node only.</summary>
    public required IPartitionRequests Partitions { get; init; }

    public required ILocalReplicas LocalReplicas { get; init; }

    /// <summary>All partitions. Forwards each request to the partition's leader.</summary>
    public required IPartitionRoutes Routes { get; init; }

    public required IOffsetRequests Offsets { get; init; }

    public required IProducerRequests Producers { get; init; }

    public required IGroupRequests Groups { get; init; }

    public required IGroupAdminRequests GroupAdmin { get; init; }

    public required IPurgeRequests Purges { get; init; }

    public required IJobRequests Jobs { get; init; }

    public required IRedriveRequests Redrives { get; init; }

    public required IDelayedRequests Delayed { get; init; }

    public required IScheduleRequests Schedules { get; init; }

    public required ITransactionRequests Transactions { get; init; }

    public required ISchemaRequests Schemas { get; init; }

    public required ITraceRequests Traces { get; init; }

    public required IQuotas Quotas { get; init; }

    public required IMonitoringRequests Monitoring { get; init; }

    public required PublishMetrics Publishes { get; init; }

    public required TieringRequests Tiering { get; init; }

    public required BackupRequests Backups { get; init; }

    public required RestoreRequests Restores { get; init; }

    public required BackupJobs BackupJobs { get; init; }

    /// <summary>The progress of replicas that are being reassigned.</summary>
    public required ICatchUpRequests CatchUps { get; init; }

    /// <summary>Admin operations that support a dry run. Null on a node without a metadata quorum.</summary>
    public required AdminPlanner? Acts { get; init; }

    public required IMetadataLog Metadata { get; init; }

    /// <inheritdoc cref="BrokerEnvironment.NewId"/>
    public required Func<Guid> NewId { get; init; }

    /// <summary>Returns the nodes of the cluster whose disks are full.</summary>
    public Func<NodeList> FullNodes { get; init; } = static () => NodeList.Empty;

    /// <summary>Chooses partitions for keyless messages, by the state at this moment.</summary>
    public WritablePartitions Writable => new(Metadata.Image, FullNodes());

    /// <summary>Lists the replicas on this node's disk, in partition order.</summary>
    public required Func<IReadOnlyList<HeldPartition>> Held { get; init; }

    /// <summary>
    /// For hosts that advance the clock. Returns the next due time of a delayed message or schedule, or the maximum time if none is
    /// pending. Returns null while a delivery, lease expiry or transaction timeout that was due at the given time is unfinished.
    /// </summary>
    public required Func<UnixMillis, UnixMillis?> NextDue { get; init; }
}
