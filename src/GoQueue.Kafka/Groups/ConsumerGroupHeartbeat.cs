using GoQueue.Core;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;

namespace GoQueue.Kafka.Groups;

internal sealed partial class ConsumerGroupHeartbeatRequest
{
    public async ValueTask HandleAsync(
        ResponseWriter to,
        IKafkaBroker broker,
        ClientNames names,
        IKafkaClient client,
        CancellationToken gone
    )
    {
        MemberHeartbeat beat = new(Group, MemberId, Epoch, InstanceId, Topics)
        {
            HasPattern = Pattern is { Length: > 0 },
            Assignor = Subscription.AssignorOf(Assignor),
            Owned = Owned is null
                ? null
                :
                [
                    .. Owned.SelectMany(static topic =>
                        topic.Partitions.Select(partition => new TopicPartition(new TopicId(topic.Id), new PartitionIndex(partition)))
                    ),
                ],
        };
        MemberHeartbeatResult result = await beat.ProcessAsync(broker, names, client, gone);
        new ConsumerGroupHeartbeatResponse
        {
            Error = result.Error,
            Why = names.ToExternalText(result.ErrorMessage),
            MemberId = MemberId,
            Epoch = result.Epoch,
            IntervalMillis = MemberHeartbeat.IntervalMillis,
            Assigned = result.Assigned is null
                ? null
                : new ConsumerGroupHeartbeatResponse.Assignment
                {
                    Topics = [.. result.Assigned.GroupBy(static one => one.Topic).Select(Show)],
                },
        }.Write(to);
    }

    private static ConsumerGroupHeartbeatResponse.Topic Show(IGrouping<TopicId, TopicPartition> topic) =>
        new() { Id = topic.Key.Value, Partitions = [.. topic.Select(static one => one.Partition.Value)] };
}
