using GoQueue.Core;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Topics;

namespace GoQueue.Kafka.Groups;

internal sealed partial class OffsetDeleteRequest
{
    public async ValueTask HandleAsync(ResponseWriter to, IKafkaBroker broker, ClientNames names, CancellationToken cancellationToken)
    {
        KafkaError denial = names.Group(Group, AccessActions.Alter, AclOperation.Delete, out string group);
        if (denial != KafkaError.None)
        {
            new OffsetDeleteResponse { Error = denial }.Write(to);
            return;
        }

        (KafkaError Error, TopicPartition Id)[][] found = Array.ConvertAll(Topics, topic => Find(topic, names));
        TopicPartition[] valid =
        [
            .. found.SelectMany(static topic => topic).Where(static one => one.Error == KafkaError.None).Select(static one => one.Id),
        ];
        Result<IReadOnlySet<TopicId>> subscribed = await broker.Offsets.DeleteAsync(group, valid, cancellationToken);
        new OffsetDeleteResponse
        {
            Error = subscribed.Error.Code == ErrorCode.UnknownGroup ? KafkaError.GroupIdNotFound : subscribed.Error.Code.ToGroupError(),
            Topics = !subscribed.IsOk
                ? []
                :
                [
                    .. Topics.Select(
                        (topic, i) => new OffsetDeleteResponse.Topic { Name = topic.Name, Partitions = [.. found[i].Select(Show)] }
                    ),
                ],
        }.Write(to);

        OffsetDeleteResponse.Partition Show((KafkaError Error, TopicPartition Id) one) =>
            new()
            {
                Index = one.Id.Partition.Value,
                Error =
                    one.Error == KafkaError.None && subscribed.Value.Contains(one.Id.Topic) ? KafkaError.GroupSubscribedToTopic : one.Error,
            };
    }

    private static (KafkaError Error, TopicPartition Id)[] Find(Topic asked, ClientNames names)
    {
        KafkaError lookup = names.Find(asked.Name, AccessActions.Consume, out TopicImage? topic);
        return Array.ConvertAll(asked.Partitions, one => (ClientNames.FindPartition(lookup, topic, one.Index, out TopicPartition id), id));
    }
}
