using GoQueue.Core;
using GoQueue.History.Events;

namespace GoQueue.Simulation.Clients;

/// <summary>What producers wrote within transactions.</summary>
internal sealed partial class ClientHistory
{
    /// <summary>A transaction that is to write these messages, each batch to its partition.</summary>
    public RecordedCall Transaction(int client, int epoch, IReadOnlyList<(TopicPartition Partition, long First, int Count)> batches) =>
        Begin(
            client,
            Operation.Transaction,
            new TransactionValue
            {
                Producer = $"transactions {client}",
                Epoch = epoch,
                Steps = [.. batches.Select(batch => new TransactionStep { Send = Sent(batch.Partition, batch.First, batch.Count, null) })],
            }
        );

    /// <summary>What became of it.</summary>
    /// <param name="commitSent">Ticks; null when it was never to be committed.</param>
    public static OperationValue Ended(
        OperationValue asked,
        IReadOnlyList<(TopicPartition Partition, long First, int Count, Offset? Offset)> batches,
        long? commitSent
    ) =>
        (TransactionValue)asked with
        {
            Steps =
            [
                .. batches.Select(batch => new TransactionStep { Send = Sent(batch.Partition, batch.First, batch.Count, batch.Offset) }),
            ],
            CommitSent = commitSent * NanosPerTick,
        };

    private static SendValue Sent(TopicPartition partition, long first, int count, Offset? offset) =>
        new()
        {
            Topic = Name(partition.Topic),
            Partition = partition.Partition.Value,
            IsIdempotent = true,
            Records = [.. Enumerable.Range(0, count).Select(i => Record(offset?.Value + i, first + i, isCompacted: false))],
        };
}
