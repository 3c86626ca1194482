using GoQueue.Broker.Operations;
using GoQueue.Core;

namespace GoQueue.Broker.Forwarding;

/// <summary>Routing for a standalone broker, where every partition is local.</summary>
public sealed class LocalPartitionRoutes(IPartitionRequests here) : IPartitionRoutes
{
    public IPartitionRequests Local => here;

    public bool LeadsHere(TopicPartition partition) => true;

    public LeaderHint? LeaderOf(TopicPartition partition) => null;

    public ValueTask<PublishReceipt> PublishAsync(PublishRequest request) => here.PublishAsync(request);

    public ValueTask<FetchResult> FetchAsync(FetchRequest request, CancellationToken cancellationToken) =>
        here.FetchAsync(request, cancellationToken);

    public ValueTask<Result<PartitionOffsets>> OffsetsAsync(TopicPartition partition, CancellationToken cancellationToken) =>
        here.OffsetsAsync(partition, cancellationToken);

    public ValueTask<Result<Offset>> LogStartAsync(TopicPartition partition, CancellationToken cancellationToken) =>
        here.LogStartAsync(partition, cancellationToken);

    public ValueTask<Result<Offset>> OffsetForTimeAsync(TopicPartition partition, UnixMillis time, CancellationToken cancellationToken) =>
        here.OffsetForTimeAsync(partition, time, cancellationToken);

    public ValueTask<OperationReply> OperateAsync(
        TopicPartition partition,
        PartitionOperation operation,
        CancellationToken cancellationToken
    ) => here.OperateAsync(partition, operation, cancellationToken);
}
