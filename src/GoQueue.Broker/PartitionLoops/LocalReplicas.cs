using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Partitions;
using GoQueue.Partitions.Transactions;

namespace GoQueue.Broker.PartitionLoops;

internal sealed class LocalReplicas(PartitionTable partitions) : ILocalReplicas
{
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
