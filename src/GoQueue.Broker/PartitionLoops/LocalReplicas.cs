using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Partitions;
using GoQueue.Partitions.Transactions;

namespace GoQueue.Broker.PartitionLoops;

internal sealed class LocalReplicas(PartitionTable partitions, IMetadataLog metadata, BrokerOptions options, TimeProvider time)
    : ILocalReplicas
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(2);

    public async ValueTask WaitUntilWritableAsync(
        TopicPartition partition,
        int bytes,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
    {
        long started = time.GetTimestamp();
        Task? applied = null;
        while (IsBusy() && time.GetElapsedTime(started) < timeout && !cancellationToken.IsCancellationRequested)
        {
            await Task.Delay(PollInterval, time, CancellationToken.None);
        }

        // Half of the queue stays free for other connections that pass this check concurrently.
        bool IsBusy() =>
            partitions.TryGet(partition, out PartitionLoop? loop, out _) && loop.LeadingEpoch != LeaderEpoch.None
                ? loop.Reader.QueuedBytes is > 0 and long queued && queued + bytes > options.MaxPendingBytesPerPartition / 2
                : !(applied ??= partitions.ReachedAsync(metadata.Image.Version)).IsCompleted;
    }

    public ValueTask WaitForUncommittedAsync(
        TopicPartition partition,
        Offset from,
        TimeSpan timeout,
        CancellationToken cancellationToken
    ) =>
        partitions.TryGet(partition, out PartitionLoop? loop, out _)
            ? loop.Reader.WaitForCommitAsync(from, timeout, cancellationToken)
            : default;

    public LeaderEpoch EpochAt(TopicPartition partition, Offset offset) =>
        partitions.TryGet(partition, out PartitionLoop? loop, out _) ? loop.Reader.EpochAt(offset) : LeaderEpoch.None;

    public async ValueTask<Result<bool>> HasNoMessagesAsync(TopicPartition partition, OffsetRange range) =>
        partitions.TryGet(partition, out PartitionLoop? loop, out Error error) ? await loop.HasNoMessagesAsync(range) : error;

    public bool HasOpenTransaction(TopicPartition partition, ProducerIdentity transaction) =>
        partitions.TryGet(partition, out PartitionLoop? loop, out _)
        && loop.LeadingEpoch != LeaderEpoch.None
        && loop.State.Transactions.IsOpen(transaction.Id, transaction.Epoch);

    public async ValueTask<Result<ActiveProducer[]>> ListProducersAsync(TopicPartition partition) =>
        partitions.TryGet(partition, out PartitionLoop? loop, out Error error) ? await loop.InspectAsync(ProducersOf) : error;

    private static ActiveProducer[] ProducersOf(PartitionState state) =>
        [
            .. state.Producers.Select(producer => new ActiveProducer(
                new ProducerIdentity(producer.Id, producer.Epoch),
                producer.LastSequence,
                producer.LastTimestamp,
                state.Transactions.TryGet(producer.Id, out OpenTransaction open) ? open.First : Offset.None
            )),
        ];
}
