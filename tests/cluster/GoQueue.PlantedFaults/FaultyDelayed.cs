using GoQueue.Broker.Delayed;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Metadata.Topics;

namespace GoQueue.PlantedFaults;

/// <summary>Delayed messages that are lost, or come although they were cancelled, as their source says.</summary>
internal sealed class FaultyDelayed(IDelayedRequests delayed, FaultSource source) : IDelayedRequests
{
    private static readonly TimeSpan Before = TimeSpan.FromMilliseconds(200);

    public UnixMillis Now => delayed.Now;

    public IDelayedRequests In(ProducerIdentity transaction) => new FaultyDelayed(delayed.In(transaction), source);

    public IDelayedRequests By(ChangeAuthor author) => new FaultyDelayed(delayed.By(author), source);

    public async ValueTask<PublishReceipt> ScheduleAsync(
        TopicPartition partition,
        IReadOnlyList<DelayedMessage> messages,
        int knownPartitions = 0
    )
    {
        PublishReceipt receipt = await delayed.ScheduleAsync(partition, messages, knownPartitions);
        if (source.Fault == PlantedFault.LoseDelayed && receipt.IsOk && source.Shows())
        {
            await delayed.CancelAsync(partition, receipt.BaseOffset, CancellationToken.None);
        }

        return receipt;
    }

    public async ValueTask<Error> CancelAsync(TopicPartition partition, Offset offset, CancellationToken cancellationToken)
    {
        if (source.Fault != PlantedFault.ForgetCancel)
        {
            return await delayed.CancelAsync(partition, offset, cancellationToken);
        }

        Result<WaitingMessage> waiting = await delayed.GetAsync(partition, offset, cancellationToken);
        if (!waiting.TryGet(out WaitingMessage message, out Error refused))
        {
            return refused;
        }

        TimeSpan left = TimeSpan.FromMilliseconds(message.DeliverAt.Value - UnixMillis.From(source.Time).Value) - Before;
        if (left <= TimeSpan.Zero)
        {
            return await delayed.CancelAsync(partition, offset, cancellationToken);
        }

        _ = CancelLaterAsync(partition, offset, left);
        return default;
    }

    public ValueTask<Result<WaitingMessages>> ListAsync(
        TopicPartition partition,
        UnixMillis after,
        Offset last,
        int maxMessages,
        CancellationToken cancellationToken
    ) => delayed.ListAsync(partition, after, last, maxMessages, cancellationToken);

    public ValueTask<Result<WaitingMessages>> ListAsync(TopicImage topic, int maxMessages, CancellationToken cancellationToken) =>
        delayed.ListAsync(topic, maxMessages, cancellationToken);

    public ValueTask<Result<DelayStats>> DescribeAsync(TopicImage topic, CancellationToken cancellationToken) =>
        delayed.DescribeAsync(topic, cancellationToken);

    public ValueTask<Result<WaitingMessage>> GetAsync(TopicPartition partition, Offset offset, CancellationToken cancellationToken) =>
        delayed.GetAsync(partition, offset, cancellationToken);

    public ValueTask<Result<WaitingMessage>> FindAsync(TopicImage topic, string scheduleKey, CancellationToken cancellationToken) =>
        delayed.FindAsync(topic, scheduleKey, cancellationToken);

    public ValueTask<Error> ChangeAsync(
        TopicImage topic,
        string scheduleKey,
        Func<TopicPartition, Offset, ValueTask<Error>> change,
        CancellationToken cancellationToken
    ) => delayed.ChangeAsync(topic, scheduleKey, change, cancellationToken);

    public ValueTask<Error> MoveAsync(TopicPartition partition, Offset offset, UnixMillis deliverAt, CancellationToken cancellationToken) =>
        delayed.MoveAsync(partition, offset, deliverAt, cancellationToken);

    private async Task CancelLaterAsync(TopicPartition partition, Offset offset, TimeSpan left)
    {
        await Task.Delay(left, source.Time);
        await delayed.CancelAsync(partition, offset, CancellationToken.None);
    }
}
