using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Topics;

namespace GoQueue.Kafka.Records;

internal sealed partial class DeleteRecordsRequest
{
    private const long Everything = -1;

    public async ValueTask HandleAsync(ResponseWriter to, IKafkaBroker broker, ClientNames names, CancellationToken cancellationToken)
    {
        DeleteRecordsResponse.Topic[] responses = new DeleteRecordsResponse.Topic[Topics.Length];
        for (int i = 0; i < responses.Length; i++)
        {
            Topic asked = Topics[i];
            KafkaError error = names.Find(asked.Name, AccessActions.Delete, out TopicImage? topic);
            DeleteRecordsResponse.Partition[] partitions = Array.ConvertAll(asked.Partitions, one => new DeleteRecordsResponse.Partition
            {
                Index = one.Index,
                Error = error,
            });
            if (error == KafkaError.None)
            {
                await TaskWaiting.AllAsync(
                    asked.Partitions.Select(
                        async (one, at) =>
                            partitions[at] = await DeleteAsync(
                                broker.Partitions,
                                new TopicPartition(topic!.Id, new PartitionIndex(one.Index)),
                                one.Before,
                                cancellationToken
                            )
                    )
                );
            }

            responses[i] = new DeleteRecordsResponse.Topic { Name = asked.Name, Partitions = partitions };
        }

        new DeleteRecordsResponse { Topics = responses }.Write(to);
    }

    private static async Task<DeleteRecordsResponse.Partition> DeleteAsync(
        IPartitionRequests partitions,
        TopicPartition partition,
        long before,
        CancellationToken cancellationToken
    )
    {
        Result<Offset> start =
            before < Everything
                ? new Error(ErrorCode.OffsetOutOfRange, "the offset must be 0 or more")
                : await partitions.DeleteMessagesAsync(partition, new Offset(before), cancellationToken);
        return start.TryGet(out Offset first, out Error error)
            ? new DeleteRecordsResponse.Partition { Index = partition.Partition.Value, LogStart = first.Value }
            : new DeleteRecordsResponse.Partition
            {
                Index = partition.Partition.Value,
                Error = error.Code == ErrorCode.PreconditionFailed ? KafkaError.PolicyViolation : error.Code.ToKafka(),
            };
    }
}
