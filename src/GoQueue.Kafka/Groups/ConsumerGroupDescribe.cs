using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata.Groups;

namespace GoQueue.Kafka.Groups;

/// <summary>
/// Describes groups to tools that use the new consumer protocol. A group whose members all use the classic protocol is reported as
/// not found, which makes tools fall back to DescribeGroups.
/// </summary>
internal sealed partial class ConsumerGroupDescribeRequest
{
    public async ValueTask HandleAsync(ResponseWriter to, IKafkaBroker broker, ClientNames names, CancellationToken cancellationToken)
    {
        ConsumerGroupDescribeResponse.Group[] groups = new ConsumerGroupDescribeResponse.Group[Groups.Length];
        for (int i = 0; i < groups.Length; i++)
        {
            (KafkaError error, GroupDescription? known) = await DescribeGroupsRequest.FindAsync(
                Groups[i],
                broker,
                names,
                cancellationToken
            );
            groups[i] =
                known is not { Type: GroupType.Exclusive } || IsClassic(known.Group, broker)
                    ? new ConsumerGroupDescribeResponse.Group
                    {
                        Name = Groups[i],
                        Error = error == KafkaError.None ? KafkaError.GroupIdNotFound : error,
                        Why = known is null ? null : $"{Groups[i]} is a {(known.Type == GroupType.Shared ? "share" : "classic")} group",
                    }
                    : new ConsumerGroupDescribeResponse.Group
                    {
                        Name = Groups[i],
                        State = known.State switch
                        {
                            GroupState.Empty => "Empty",
                            GroupState.Rebalancing => "Reconciling",
                            _ => "Stable",
                        },
                        Epoch = known.Epoch,
                        AssignmentEpoch = known.Epoch,
                        Assignor = known.Assignor.ToString().ToLowerInvariant(),
                        Members = [.. known.Members.Select(member => Show(member, names))],
                    };
        }

        new ConsumerGroupDescribeResponse
        {
            Groups = Array.ConvertAll(groups, group =>
                group with
                {
                    Rights = names.GroupOperations(WithRights && group.Error == KafkaError.None, group.Name),
                }
            ),
        }.Write(to);
    }

    private static ConsumerGroupDescribeResponse.Member Show(MemberDescription member, ClientNames names)
    {
        ConsumerGroupDescribeResponse.Assignment assigned = new()
        {
            Topics =
            [
                .. member
                    .Assignment.GroupBy(static one => one.Topic)
                    .Select(topic => Show(topic, names))
                    .Where(static topic => topic.Name.Length > 0),
            ],
        };
        return new ConsumerGroupDescribeResponse.Member
        {
            Id = MemberProfiles.IdOf(member.Member, member.InstanceId, member.Profile),
            InstanceId = member.InstanceId,
            Epoch = member.Epoch,
            ClientId = MemberProfiles.ClientIdOf(member),
            Host = MemberProfiles.HostOf(member),
            Pattern = member.Profile is { TopicRegex.Length: > 0 } ? member.Profile.TopicRegex : null,
            Topics = [.. MemberProfiles.NamedTopicsOf(member.Profile, member.Topics).Where(names.IsTopicVisible).Select(names.ToExternal)],
            Assignment = assigned,
            Target = assigned,
        };
    }

    private static ConsumerGroupDescribeResponse.Topic Show(IGrouping<TopicId, TopicPartition> topic, ClientNames names) =>
        new()
        {
            Id = topic.Key.Value,
            Name = names.IsTopicVisible(topic.Key, out string name) ? name : string.Empty,
            Partitions = [.. topic.Select(static one => one.Partition.Value)],
        };

    private static bool IsClassic(string name, IKafkaBroker broker) =>
        broker.Image.TryGetGroup(name, out GroupImage? group) && group is { Protocol.ClassicType.Length: > 0 } or { NextMember: 1 };
}
