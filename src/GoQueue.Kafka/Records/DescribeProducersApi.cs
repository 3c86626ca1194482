using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Topics;
using GoQueue.Metadata.Transactions;

namespace GoQueue.Kafka.Records;

/// <summary>Describes the producer state of this node's replicas (KIP-664).</summary>
internal sealed class DescribeProducersApi(IKafkaBroker broker, ClientNames names)
{
    public async ValueTask HandleAsync(DescribeProducersRequest request, ResponseWriter to)
    {
        List<DescribeProducersResponse.Topic> topics = [];
        foreach (IGrouping<string, DescribeProducersRequest.Topic> asked in request.Topics.GroupBy(static topic => topic.Name))
        {
            KafkaError error = names.Find(asked.Key, AccessActions.Consume, out TopicImage? topic);
            List<DescribeProducersResponse.Partition> partitions = [];
            foreach (int index in asked.SelectMany(static one => one.Partitions).Distinct())
            {
                partitions.Add(topic is null ? new() { Index = index, Error = error } : await DescribeAsync(topic, index));
            }

            topics.Add(new() { Name = asked.Key, Partitions = [.. partitions] });
        }

        new DescribeProducersResponse { Topics = [.. topics] }.Write(to);
    }

    private async ValueTask<DescribeProducersResponse.Partition> DescribeAsync(TopicImage topic, int index)
    {
        Result<ActiveProducer[]> producers = await broker.LocalReplicas.ListProducersAsync(new(topic.Id, new PartitionIndex(index)));
        return new()
        {
            Index = index,
            Error = producers.Error.Code.ToKafka(),
            Producers = producers.IsOk ? Array.ConvertAll(producers.Value, Describe) : [],
        };
    }

    private DescribeProducersResponse.Producer Describe(ActiveProducer producer)
    {
        // Tools compare the epoch with that of DescribeTransactions, which reports the epoch that the client uses.
        bool isTransactional = broker.Image.Transactions.TryGet(producer.Identity.Id, out TransactionImage? transaction);
        short epoch = producer.Identity.Epoch;
        return new()
        {
            Id = producer.Identity.Id.Value,
            Epoch = transaction is { KeptAs: KeptIdentity.Valid } ? Math.Min(epoch, transaction.Kept.Epoch) : epoch,
            LastSequence = producer.LastSequence,
            LastTimestamp = producer.LastTimestamp.Value,
            CoordinatorEpoch = isTransactional ? 0 : -1,
            TransactionStart = producer.TransactionStart.Value,
        };
    }
}
