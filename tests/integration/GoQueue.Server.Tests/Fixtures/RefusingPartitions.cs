using GoQueue.Broker.Operations;
using GoQueue.Core;

namespace GoQueue.Server.Tests.Fixtures;

/// <summary>The real partitions, except that publishing to one of them is refused.</summary>
internal sealed class RefusingPartitions(IPartitionRequests real, int refused, ErrorCode code, string detail = "a test refuses")
    : IPartitionRequests
{
    public ValueTask<PublishReceipt> PublishAsync(PublishRequest request)
    {
        if (request.Partition.Partition.Value != refused)
        {
            return real.PublishAsync(request);
        }

        request.Batch.Release();
        return new ValueTask<PublishReceipt>(PublishReceipt.Refused(code, detail));
    }

    public ValueTask<FetchResult> FetchAsync(FetchRequest request, CancellationToken cancellationToken) =>
        real.FetchAsync(request, cancellationToken);

    public ValueTask<Result<Offset>> LogStartAsync(TopicPartition partition, CancellationToken cancellationToken) =>
        real.LogStartAsync(partition, cancellationToken);

    public ValueTask<Result<PartitionOffsets>> OffsetsAsync(TopicPartition partition, CancellationToken cancellationToken) =>
        real.OffsetsAsync(partition, cancellationToken);

    public ValueTask<Result<Offset>> OffsetForTimeAsync(TopicPartition partition, UnixMillis time, CancellationToken cancellationToken) =>
        real.OffsetForTimeAsync(partition, time, cancellationToken);

    public ValueTask<OperationReply> OperateAsync(
        TopicPartition partition,
        PartitionOperation operation,
        CancellationToken cancellationToken
    ) => real.OperateAsync(partition, operation, cancellationToken);
}
