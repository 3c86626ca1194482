using GoQueue.Broker;
using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Producers;
using GoQueue.Broker.Topics;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Configuration;

namespace GoQueue.Server.Runtime;

/// <summary>
/// The broker's interfaces for endpoints. Listeners open before recovery so that health checks work; the pipelines reject all other
/// requests until <see cref="Open"/> is called. Partition operations are routed to the leader, while <see cref="Local"/> covers only this
/// node's partitions.
/// </summary>
internal sealed class BrokerPorts(ServerOptions options) : ITopicRequests, IPartitionRoutes, IProducerRequests, IMetadataView
{
    private volatile RunningBroker? broker;

    public bool IsOpen => broker is not null;

    public IPartitionRequests Local => Api.Partitions;

    /// <summary>Null until the broker has recovered.</summary>
    public RunningBroker? IfOpen => broker;

    /// <summary>The newest metadata applied here.</summary>
    public MetadataImage Image => Api.Metadata.Image;

    /// <summary>The interfaces of all features. Available once the broker has recovered.</summary>
    public BrokerApi Api
    {
        get
        {
            RunningBroker? running = broker;
            Invariant.Check(running is not null, "no request reaches the broker before it has recovered");
            return running;
        }
    }

    private IPartitionRoutes Routes => Api.Routes;

    public void Open(RunningBroker running)
    {
        Invariant.Check(broker is null, "the broker is opened once");
        broker = running;
    }

    public NodeId Self => options.NodeId;

    public ValueTask<MetadataImage> WaitForChangeAsync(long seenVersion, CancellationToken cancellationToken) =>
        Api.Metadata.WaitForChangeAsync(seenVersion, cancellationToken);

    public bool LeadsHere(TopicPartition partition) => Routes.LeadsHere(partition);

    public LeaderHint? LeaderOf(TopicPartition partition) => Routes.LeaderOf(partition);

    public ValueTask<Result<TopicImage>> CreateAsync(CreateTopic request, CancellationToken cancellationToken) =>
        Api.Topics.CreateAsync(request, cancellationToken);

    public Result<TopicImage> Describe(string name) => Api.Topics.Describe(name);

    public ValueTask<Result<TopicImage>> DescribeAsync(string name, TopicId known, CancellationToken cancellationToken) =>
        Api.Topics.DescribeAsync(name, known, cancellationToken);

    public TopicSettings Defaults => Api.Topics.Defaults;

    public IReadOnlyList<TopicImage> List() => Api.Topics.List();

    public ValueTask<Result<TopicImage>> AlterAsync(
        string name,
        TopicSettingsPatch patch,
        long? expectedVersion,
        CancellationToken cancellationToken
    ) => Api.Topics.AlterAsync(name, patch, expectedVersion, cancellationToken);

    public ValueTask<Result<TopicImage>> AddPartitionsAsync(
        string name,
        int total,
        long? expectedVersion,
        CancellationToken cancellationToken
    ) => Api.Topics.AddPartitionsAsync(name, total, expectedVersion, cancellationToken);

    public ValueTask<Result<TopicImage>> AddAssignedPartitionsAsync(
        string name,
        int total,
        IReadOnlyList<NodeList> assignment,
        CancellationToken cancellationToken
    ) => Api.Topics.AddAssignedPartitionsAsync(name, total, assignment, cancellationToken);

    public ValueTask<Result<TopicImage>> DeleteAsync(string name, CancellationToken cancellationToken) =>
        Api.Topics.DeleteAsync(name, cancellationToken);

    public ValueTask<Result<TopicImage>> DeleteByIdAsync(TopicId id, CancellationToken cancellationToken) =>
        Api.Topics.DeleteByIdAsync(id, cancellationToken);

    public ValueTask<PublishReceipt> PublishAsync(PublishRequest request) => Routes.PublishAsync(request);

    public ValueTask<FetchResult> FetchAsync(FetchRequest request, CancellationToken cancellationToken) =>
        Routes.FetchAsync(request, cancellationToken);

    public ValueTask<Result<PartitionOffsets>> OffsetsAsync(TopicPartition partition, CancellationToken cancellationToken) =>
        Routes.OffsetsAsync(partition, cancellationToken);

    public ValueTask<Result<Offset>> LogStartAsync(TopicPartition partition, CancellationToken cancellationToken) =>
        Routes.LogStartAsync(partition, cancellationToken);

    public ValueTask<Result<Offset>> OffsetForTimeAsync(TopicPartition partition, UnixMillis time, CancellationToken cancellationToken) =>
        Routes.OffsetForTimeAsync(partition, time, cancellationToken);

    public ValueTask<OperationReply> OperateAsync(
        TopicPartition partition,
        PartitionOperation operation,
        CancellationToken cancellationToken
    ) => Routes.OperateAsync(partition, operation, cancellationToken);

    public ValueTask<Result<ProducerIdentity>> InitProducerAsync(CancellationToken cancellationToken) =>
        Api.Producers.InitProducerAsync(cancellationToken);
}
