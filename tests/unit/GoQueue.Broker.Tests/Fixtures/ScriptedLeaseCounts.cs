using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Operations;
using GoQueue.Core;

namespace GoQueue.Broker.Tests.Fixtures;

/// <summary>Leaders that respond to every operation with <see cref="Reply"/>.</summary>
internal sealed class ScriptedLeaseCounts : IPartitionRoutes
{
    public Task<OperationReply> Reply { get; set; } = Task.FromResult(OperationReply.Of(default));

    public IPartitionRequests Local => this;

    public bool LeadsHere(TopicPartition partition) => false;

    public LeaderHint? LeaderOf(TopicPartition partition) => null;

    public ValueTask<OperationReply> OperateAsync(
        TopicPartition partition,
        PartitionOperation operation,
        CancellationToken cancellationToken
    ) => new(Reply);

    public ValueTask<PublishReceipt> PublishAsync(PublishRequest request) => throw new NotSupportedException();

    public ValueTask<FetchResult> FetchAsync(FetchRequest request, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    public ValueTask<Result<PartitionOffsets>> OffsetsAsync(TopicPartition partition, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    public ValueTask<Result<Offset>> LogStartAsync(TopicPartition partition, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    public ValueTask<Result<Offset>> OffsetForTimeAsync(TopicPartition partition, UnixMillis time, CancellationToken cancellationToken) =>
        throw new NotSupportedException();
}
