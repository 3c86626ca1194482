using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Operations;
using GoQueue.Core;

namespace GoQueue.Broker.Tests.Fixtures;

/// <summary>Partitions whose leader is on another node, which leases messages and whose answer is lost, once.</summary>
/// <param name="at">Where that happens.</param>
/// <param name="isLate">The request was under way for so long that the leader gets it only behind the next return of leases.</param>
internal sealed class LostLeases(IPartitionRoutes partitions, TopicPartition at, bool isLate = false) : IPartitionRoutes
{
    private bool hasHappened;
    private PartitionOperation? underWay;

    public IPartitionRequests Local => partitions.Local;

    public bool LeadsHere(TopicPartition partition) => partitions.LeadsHere(partition);

    public LeaderHint? LeaderOf(TopicPartition partition) => partitions.LeaderOf(partition);

    public ValueTask<PublishReceipt> PublishAsync(PublishRequest request) => partitions.PublishAsync(request);

    public ValueTask<FetchResult> FetchAsync(FetchRequest request, CancellationToken cancellationToken) =>
        partitions.FetchAsync(request, cancellationToken);

    public ValueTask<Result<PartitionOffsets>> OffsetsAsync(TopicPartition partition, CancellationToken cancellationToken) =>
        partitions.OffsetsAsync(partition, cancellationToken);

    public ValueTask<Result<Offset>> LogStartAsync(TopicPartition partition, CancellationToken cancellationToken) =>
        partitions.LogStartAsync(partition, cancellationToken);

    public ValueTask<Result<Offset>> OffsetForTimeAsync(TopicPartition partition, UnixMillis time, CancellationToken cancellationToken) =>
        partitions.OffsetForTimeAsync(partition, time, cancellationToken);

    public async ValueTask<OperationReply> OperateAsync(
        TopicPartition partition,
        PartitionOperation operation,
        CancellationToken cancellationToken
    )
    {
        if (hasHappened || partition != at || operation.Kind != OperationKind.LeaseMessages)
        {
            OperationReply reply = await partitions.OperateAsync(partition, operation, cancellationToken);
            if (operation.Kind == OperationKind.ReturnLeases && partition == at && underWay is { } late)
            {
                underWay = null;
                (await partitions.OperateAsync(at, late, CancellationToken.None)).Dispose();
            }

            return reply;
        }

        hasHappened = true;
        if (isLate)
        {
            underWay = operation;
        }
        else
        {
            (await partitions.OperateAsync(partition, operation, cancellationToken)).Dispose();
        }

        return new OperationReply(new Error(ErrorCode.OutcomeUnknown, "the link broke"), default, []);
    }
}
