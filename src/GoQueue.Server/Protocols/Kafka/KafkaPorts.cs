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
using GoQueue.Kafka.Serving;
using GoQueue.Metadata;
using GoQueue.Server.Configuration;
using GoQueue.Server.Runtime;
using GoQueue.Server.Security;

namespace GoQueue.Server.Protocols.Kafka;

/// <summary>Adapts the broker for the Kafka listener.</summary>
internal sealed class KafkaPorts(BrokerPorts broker, NodeState node, ServerOptions options, Authorizer authorizer) : IKafkaBroker
{
    public NodeId Self => broker.Self;

    public bool IsServing => node.IsReady;

    public CancellationToken Stopping => node.Draining;

    public MetadataImage Image => broker.Image;

    public ValueTask<MetadataImage> WaitForChangeAsync(long seenVersion, CancellationToken cancellationToken) =>
        broker.WaitForChangeAsync(seenVersion, cancellationToken);

    public bool AutoCreatesTopics => options.Broker.AutoCreatesTopics;

    public int DefaultPartitions => options.Broker.DefaultPartitions;

    public int MaxTransactionTimeoutMillis => options.Broker.Transactions.MaxTimeoutMillisAt(Image.Level);

    public TimeSpan OffsetsRetention => options.Broker.Groups.IdleRetention;

    public string SecurityProtocol => (authorizer.IsOn ? "SASL_" : string.Empty) + (options.Tls.Kafka is null ? "PLAINTEXT" : "SSL");

    public NodeStorage Storage()
    {
        (long size, long free) = (-1, -1);
        try
        {
            DriveInfo disk = new(options.DataDirectory);
            (size, free) = (disk.TotalSize, disk.AvailableFreeSpace);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException)
        {
            // The partition sizes are still available.
        }

        return new NodeStorage(Path.GetFullPath(options.DataDirectory), size, free, broker.IfOpen?.Held() ?? []);
    }

    public IGroupAdminRequests GroupAdmin => broker.Api.GroupAdmin;

    public ITopicRequests Topics => broker;

    public AdminPlanner Planner =>
        broker.Api.Acts ?? throw new InvariantViolationException("the Kafka listener requires a metadata quorum");

    public IClusterRequests Cluster =>
        broker.IfOpen?.Cluster ?? throw new InvariantViolationException("the Kafka listener requires a cluster");

    public IPartitionRequests Partitions => broker.Local;

    public IOffsetRequests Offsets => broker.Api.Offsets;

    public ILocalReplicas LocalReplicas => broker.Api.LocalReplicas;

    public TieringRequests Tiering => broker.Api.Tiering;

    public IProducerRequests Producers => broker;

    public PublishMetrics Publishes => broker.Api.Publishes;

    public IGroupRequests Groups => broker.Api.Groups;

    public ITransactionRequests Transactions => broker.Api.Transactions;
}
