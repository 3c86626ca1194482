using GoQueue.Broker.Operations;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Topics;

namespace GoQueue.Kafka.Transactions;

internal sealed partial class AddPartitionsToTxnRequest
{
    public async ValueTask HandleAsync(
        ResponseWriter to,
        ClientNames names,
        KeptTransactions transactions,
        CancellationToken cancellationToken
    )
    {
        KafkaError all = names.Transaction(TransactionalId, out string id);
        List<TopicPartition> partitions = [];
        KafkaError[] errors = new KafkaError[Topics.Length];
        int[] partitionCounts = new int[Topics.Length];
        for (int i = 0; i < errors.Length; i++)
        {
            errors[i] = names.Find(Topics[i].Name, AccessActions.Publish, out TopicImage? topic);
            partitionCounts[i] = topic?.Partitions.Count ?? 0;
            errors[i] =
                errors[i] == KafkaError.None && Topics[i].Partitions.Any(index => (uint)index >= (uint)topic!.Partitions.Count)
                    ? KafkaError.UnknownTopicOrPartition
                    : errors[i];
            partitions.AddRange(
                errors[i] == KafkaError.None
                    ? Topics[i].Partitions.Select(index => new TopicPartition(topic!.Id, new PartitionIndex(index)))
                    : []
            );
        }

        bool isFine = all == KafkaError.None && errors.All(static error => error == KafkaError.None);
        if (isFine)
        {
            all = (
                await transactions.RegisterAsync(id, new ProducerIdentity(new ProducerId(Producer), Epoch), partitions, cancellationToken)
            ).Code.ToTransactionError(knowsProducerFenced: to.Version >= 2);
        }

        // Either all partitions are added or none.
        new AddPartitionsToTxnResponse
        {
            Topics =
            [
                .. Topics.Select(
                    (topic, i) =>
                        Show(
                            topic,
                            partitionCounts[i],
                            all != KafkaError.None ? all
                                : errors[i] != KafkaError.None || isFine ? errors[i]
                                : KafkaError.OperationNotAttempted
                        )
                ),
            ],
        }.Write(to);
    }

    private static AddPartitionsToTxnResponse.Topic Show(Topic topic, int partitionCount, KafkaError error) =>
        new()
        {
            Name = topic.Name,
            Partitions = Array.ConvertAll(topic.Partitions, partition => new AddPartitionsToTxnResponse.Partition
            {
                Index = partition,
                Error =
                    error == KafkaError.UnknownTopicOrPartition && (uint)partition < (uint)partitionCount
                        ? KafkaError.OperationNotAttempted
                        : error,
            }),
        };
}
