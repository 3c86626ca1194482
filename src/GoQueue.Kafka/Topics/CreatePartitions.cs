using GoQueue.Core;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Topics;

namespace GoQueue.Kafka.Topics;

internal sealed partial class CreatePartitionsRequest
{
    public async ValueTask HandleAsync(ResponseWriter to, IKafkaBroker broker, ClientNames names, CancellationToken gone)
    {
        CreatePartitionsResponse.Topic[] topics = new CreatePartitionsResponse.Topic[Topics.Length];
        for (int i = 0; i < topics.Length; i++)
        {
            Topic asked = Topics[i];
            TopicImage? topic = null;
            KafkaError error = asked.Placements is { Length: > 0 }
                ? KafkaError.InvalidReplicaAssignment
                : names.Find(asked.Name, AccessActions.Alter, out topic);
            Error failed =
                error != KafkaError.None ? default
                : !IsDryRun ? (await broker.Topics.AddPartitionsAsync(topic!.Name, asked.Total, null, gone)).Error
                : asked.Total <= topic!.Partitions.Count
                    ? new Error(ErrorCode.InvalidPartitionCount, $"topic {asked.Name} already has {topic.Partitions.Count} partitions")
                : default;
            topics[i] = new CreatePartitionsResponse.Topic
            {
                Name = asked.Name,
                Error = error == KafkaError.None ? failed.Code.ToAdminError() : error,
                Why = failed.Code == ErrorCode.None ? null : names.ToExternalText(failed.Detail),
            };
        }

        new CreatePartitionsResponse { Topics = topics }.Write(to);
    }
}
