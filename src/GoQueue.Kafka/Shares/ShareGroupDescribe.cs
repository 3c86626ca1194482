using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Kafka.Groups;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata.Groups;

namespace GoQueue.Kafka.Shares;

/// <summary>Describes queue groups as Kafka share groups.</summary>
internal sealed partial class ShareGroupDescribeRequest
{
    public async ValueTask HandleAsync(ResponseWriter to, IKafkaBroker broker, ClientNames names, CancellationToken cancellationToken)
    {
        ShareGroupDescribeResponse.Group[] groups = new ShareGroupDescribeResponse.Group[Groups.Length];
        for (int i = 0; i < groups.Length; i++)
        {
            (KafkaError error, GroupDescription? known) = await DescribeGroupsRequest.FindAsync(
                Groups[i],
                broker,
                names,
                cancellationToken
            );
            groups[i] = known is not { Type: GroupType.Shared }
                ? new ShareGroupDescribeResponse.Group
                {
                    Name = Groups[i],
                    Error = error == KafkaError.None ? KafkaError.GroupIdNotFound : error,
                    Why = known is null ? null : $"{Groups[i]} is not a share group",
                }
                : new ShareGroupDescribeResponse.Group
                {
                    Name = Groups[i],
                    State = known.State == GroupState.Empty ? "Empty" : "Stable",
                    Epoch = known.Epoch,
                    AssignmentEpoch = known.Epoch,
                    Assignor = "simple",
                    Members = [.. known.Members.Select(member => Show(member, names))],
                };
        }

        new ShareGroupDescribeResponse
        {
            Groups = Array.ConvertAll(groups, group =>
                group with
                {
                    Rights = names.GroupOperations(WithRights && group.Error == KafkaError.None, group.Name),
                }
            ),
        }.Write(to);
    }

    private static ShareGroupDescribeResponse.Member Show(MemberDescription member, ClientNames names) =>
        new()
        {
            Id = MemberProfiles.IdOf(member.Member, member.InstanceId, member.Profile),
            Epoch = member.Epoch,
            ClientId = MemberProfiles.ClientIdOf(member),
            Host = MemberProfiles.HostOf(member),
            Topics = [.. member.Topics.Where(names.IsTopicVisible).Select(names.ToExternal)],
            Assignment = new ShareGroupDescribeResponse.Assignment
            {
                Topics =
                [
                    .. member
                        .Assignment.GroupBy(static one => one.Topic)
                        .Select(topic => Show(topic, names))
                        .Where(static topic => topic.Name.Length > 0),
                ],
            },
        };

    private static ShareGroupDescribeResponse.Topic Show(IGrouping<TopicId, TopicPartition> topic, ClientNames names) =>
        new()
        {
            Id = topic.Key.Value,
            Name = names.IsTopicVisible(topic.Key, out string name) ? name : string.Empty,
            Partitions = [.. topic.Select(static one => one.Partition.Value)],
        };
}
