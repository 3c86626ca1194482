using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Server.Runtime;

namespace GoQueue.Server.Tests.Fixtures;

/// <summary>Publishes one batch at a time, and triples the partitions of a topic before each of the given publish calls.</summary>
internal sealed class SplittingPartitions(RunningBroker broker, string topic, params int[] calls) : IPartitionRequests
{
    private readonly Lock gate = new();
    private Task previous = Task.CompletedTask;
    private int call;

    public int PartitionCount { get; private set; } = 1;

    public ValueTask<PublishReceipt> PublishAsync(PublishRequest request)
    {
        lock (gate)
        {
            Task<PublishReceipt> publishing = PublishAfterAsync(previous, calls.Contains(++call), request);
            previous = publishing;
            return new ValueTask<PublishReceipt>(publishing);
        }
    }

    public ValueTask<FetchResult> FetchAsync(FetchRequest request, CancellationToken cancellationToken) =>
        broker.Partitions.FetchAsync(request, cancellationToken);

    public ValueTask<Result<Offset>> LogStartAsync(TopicPartition partition, CancellationToken cancellationToken) =>
        broker.Partitions.LogStartAsync(partition, cancellationToken);

    public ValueTask<Result<PartitionOffsets>> OffsetsAsync(TopicPartition partition, CancellationToken cancellationToken) =>
        broker.Partitions.OffsetsAsync(partition, cancellationToken);

    public ValueTask<Result<Offset>> OffsetForTimeAsync(TopicPartition partition, UnixMillis time, CancellationToken cancellationToken) =>
        broker.Partitions.OffsetForTimeAsync(partition, time, cancellationToken);

    public ValueTask<OperationReply> OperateAsync(
        TopicPartition partition,
        PartitionOperation operation,
        CancellationToken cancellationToken
    ) => broker.Partitions.OperateAsync(partition, operation, cancellationToken);

    private async Task<PublishReceipt> PublishAfterAsync(Task earlier, bool splits, PublishRequest request)
    {
        await earlier;
        if (splits)
        {
            PartitionCount *= 3;
            Assert.True((await broker.Topics.AddPartitionsAsync(topic, PartitionCount, null, CancellationToken.None)).IsOk);
        }

        return await broker.Partitions.PublishAsync(request);
    }
}
