using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Topics;

namespace GoQueue.Kafka.Groups;

/// <remarks>Requires an empty group, because active members would continue from their current positions.</remarks>
internal sealed partial class OffsetDeleteRequest
{
    public async ValueTask HandleAsync(ResponseWriter to, IKafkaBroker broker, ClientNames names, CancellationToken gone)
    {
        KafkaError error = names.Group(Group, AccessActions.Alter, out string group);
        OffsetDeleteResponse.Topic[] topics = new OffsetDeleteResponse.Topic[error == KafkaError.None ? Topics.Length : 0];
        for (int i = 0; i < topics.Length; i++)
        {
            KafkaError rejection = names.Find(Topics[i].Name, AccessActions.Consume, out TopicImage? topic);
            OffsetDeleteResponse.Partition[] partitions = Array.ConvertAll(Topics[i].Partitions, one => new OffsetDeleteResponse.Partition
            {
                Index = one.Index,
                Error = rejection,
            });
            for (int j = 0; j < partitions.Length && rejection == KafkaError.None; j++)
            {
                int index = partitions[j].Index;
                ResetOffsetsRequest reset = new(group, topic!.Name, new ResetTarget.Unread(), IsDryRun: false)
                {
                    Partition = new PartitionIndex(index),
                };
                ErrorCode outcome =
                    (uint)index < (uint)topic.Partitions.Count
                        ? (await broker.Groups.ResetOffsetsAsync(reset, gone)).Error.Code
                        : ErrorCode.UnknownPartition;
                error = outcome == ErrorCode.UnknownGroup ? KafkaError.GroupIdNotFound : error;
                partitions[j] = new OffsetDeleteResponse.Partition
                {
                    Index = index,
                    Error = outcome == ErrorCode.GroupNotEmpty ? KafkaError.GroupSubscribedToTopic : outcome.ToGroupError(),
                };
            }

            topics[i] = new OffsetDeleteResponse.Topic { Name = Topics[i].Name, Partitions = partitions };
        }

        new OffsetDeleteResponse { Error = error, Topics = error == KafkaError.None ? topics : [] }.Write(to);
    }
}
