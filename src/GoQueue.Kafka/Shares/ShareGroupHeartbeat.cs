using GoQueue.Core;
using GoQueue.Kafka.Groups;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata.Groups;

namespace GoQueue.Kafka.Shares;

internal sealed partial class ShareGroupHeartbeatRequest
{
    public async ValueTask HandleAsync(
        ResponseWriter to,
        IKafkaBroker broker,
        ClientNames names,
        IKafkaClient client,
        CancellationToken cancellationToken
    )
    {
        MemberHeartbeatResult result = await new MemberHeartbeat(Group, MemberId, Epoch, null, Topics)
        {
            Type = GroupType.Shared,
        }.ProcessAsync(broker, names, client, cancellationToken);
        new ShareGroupHeartbeatResponse
        {
            Error = result.Error,
            Why = names.ToExternalText(result.ErrorMessage),
            MemberId = MemberId,
            Epoch = result.Epoch,
            IntervalMillis = result.IntervalMillis,
            Assigned = result.Assigned is null
                ? null
                : new ShareGroupHeartbeatResponse.Assignment
                {
                    Topics = [.. result.Assigned.GroupBy(static one => one.Topic).Select(Show)],
                },
        }.Write(to);
    }

    private static ShareGroupHeartbeatResponse.Topic Show(IGrouping<TopicId, TopicPartition> topic) =>
        new() { Id = topic.Key.Value, Partitions = [.. topic.Select(static one => one.Partition.Value)] };
}
