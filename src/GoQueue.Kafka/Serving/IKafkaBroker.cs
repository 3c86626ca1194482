using GoQueue.Broker.Controller;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Planning;
using GoQueue.Broker.Positions;
using GoQueue.Broker.Producers;
using GoQueue.Broker.Tiering;
using GoQueue.Broker.Topics;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Metadata;

namespace GoQueue.Kafka.Serving;

/// <summary>The broker operations that serve Kafka clients; the same ones that REST and gRPC use.</summary>
public interface IKafkaBroker
{
    /// <summary>This node.</summary>
    NodeId Self { get; }

    /// <summary>Whether the node accepts requests. False during recovery and shutdown.</summary>
    bool IsServing { get; }

    /// <summary>Cancelled when shutdown begins. Waiting requests must then respond immediately.</summary>
    CancellationToken Stopping { get; }

    /// <summary>The latest metadata applied on this node.</summary>
    MetadataImage Image { get; }

    /// <summary>Waits for an image newer than the given version.</summary>
    ValueTask<MetadataImage> WaitForChangeAsync(long seenVersion, CancellationToken cancellationToken);

    /// <summary>Whether a Metadata request may create missing topics.</summary>
    bool AutoCreatesTopics { get; }

    /// <summary>The partition count of a topic created without one.</summary>
    int DefaultPartitions { get; }

    /// <summary>The longest transaction timeout that a producer may request.</summary>
    int MaxTransactionTimeoutMillis { get; }

    /// <summary>How long an unused group keeps its offsets.</summary>
    TimeSpan OffsetsRetention { get; }

    /// <summary>The listener's security protocol under Kafka's name, such as <c>SASL_SSL</c>.</summary>
    string SecurityProtocol { get; }

    /// <summary>Returns this node's disk usage.</summary>
    NodeStorage Storage();

    ITopicRequests Topics { get; }

    IGroupAdminRequests GroupAdmin { get; }

    /// <summary>Runs dry runs and version-checked changes.</summary>
    AdminPlanner Planner { get; }

    IClusterRequests Cluster { get; }

    /// <summary>Operations on the partitions that this node leads. Kafka clients connect to leaders directly.</summary>
    IPartitionRequests Partitions { get; }

    IOffsetRequests Offsets { get; }

    ILocalReplicas LocalReplicas { get; }

    TieringRequests Tiering { get; }

    IProducerRequests Producers { get; }

    PublishMetrics Publishes { get; }

    IGroupRequests Groups { get; }

    ITransactionRequests Transactions { get; }
}
