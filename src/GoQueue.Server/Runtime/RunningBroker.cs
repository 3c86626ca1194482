using System.Net;
using GoQueue.Broker.Controller;
using GoQueue.Broker.Delayed;
using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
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
using GoQueue.Metadata.Quorum;

namespace GoQueue.Server.Runtime;

/// <summary>A recovered broker behind its ports. <see cref="CloseAsync"/> drains, flushes and leaves the clean-shutdown marks.</summary>
internal sealed record RunningBroker(
    ITopicRequests Topics,
    IPartitionRequests Partitions,
    IProducerRequests Producers,
    Func<Task> CloseAsync)
{
    /// <summary>The partitions wherever they are led; null when all are led here.</summary>
    public IPartitionRoutes? Routes { get; init; }

    /// <summary>Topics that can be restored.</summary>
    public required IDeletedTopicRequests DeletedTopics { get; init; }

    /// <summary>Consumer groups, whoever coordinates them and leads what they read.</summary>
    public required IGroupRequests Groups { get; init; }

    /// <summary>Dead letters that are sent again.</summary>
    public required IRedriveRequests Redrives { get; init; }

    /// <summary>Messages that are delivered later, whoever leads their partitions.</summary>
    public required IDelayedRequests Delayed { get; init; }

    public required IScheduleRequests Schedules { get; init; }

    /// <summary>Transactions over any partitions.</summary>
    public required ITransactionRequests Transactions { get; init; }

    public required ISchemaRequests Schemas { get; init; }

    /// <summary>What subjects with a quota may do; null on a broker without quotas.</summary>
    public IQuotas? Quotas { get; init; }

    /// <summary>What all nodes recorded of the lives of messages.</summary>
    public required ITraceRequests Traces { get; init; }

    /// <summary>What this node knows of the cluster.</summary>
    public required IMetadataLog Metadata { get; init; }

    /// <summary>Null on a node that takes part in no cluster.</summary>
    public IClusterRequests? Cluster { get; init; }

    /// <summary>What is done to the metadata, shown before it is done. Null on a node that takes part in no cluster.</summary>
    public PlannedActs? Acts { get; init; }

    /// <summary>What moving replicas still lack; null where nothing moves.</summary>
    public ICatchUpRequests? CatchUps { get; init; }

    /// <summary>The first step of a stop, while everything still serves: moves leaderships to other nodes. Null where there is nobody to take them.</summary>
    public Func<Task>? HandOverAsync { get; init; }

    /// <summary>The replicas on this node's disk; null on a broker that is not asked.</summary>
    public Func<IReadOnlyList<HeldPartition>>? Held { get; init; }

    /// <summary>When something is due next for messages; null while something is due now. Null on a broker that is not asked.</summary>
    public Func<UnixMillis, UnixMillis?>? NextDue { get; init; }

    /// <summary>Counts a publish that was refused before the broker saw it. Null on a broker that counts nothing.</summary>
    public Action<ErrorCode>? PublishRefused { get; init; }

    /// <summary>What the peer port is bound to; null on a node without one.</summary>
    public IPEndPoint? PeerEndpoint { get; init; }

    /// <summary>Null on a node whose metadata log has no quorum.</summary>
    public IMetadataQuorum? Quorum { get; init; }
}

/// <summary>Opens and recovers a broker. Throws <see cref="StartRefusedException"/> when the data directory must not be used.</summary>
internal delegate Task<RunningBroker> BrokerFactory(IServiceProvider services, CancellationToken cancellationToken);
