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
        HeartbeatSession session,
        CancellationToken cancellationToken
    )
    {
        // In version 0 the broker generates the member ID. From version 1 the client does (KIP-1082).
        string member = to.Version == 0 && Epoch == 0 && MemberId.Length == 0 ? Guid.NewGuid().ToString() : MemberId;
        MemberHeartbeat beat = new(Group, member, Epoch, InstanceId, Topics)
        {
            Pattern = Pattern,
            TopicRegex = session.TopicRegex,
            RebalanceMillis = RebalanceMillis,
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
        MemberHeartbeatResult result = await (beat with { Owned = session.OwnedBy(beat) }).ProcessAsync(
            broker,
            names,
            client,
            cancellationToken
        );
        session.Record(beat, result);
        new ConsumerGroupHeartbeatResponse
        {
            Error = result.Error,
            Why = names.ToExternalText(result.ErrorMessage),
            MemberId = member,
            Epoch = result.Epoch,
            IntervalMillis = result.IntervalMillis,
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
