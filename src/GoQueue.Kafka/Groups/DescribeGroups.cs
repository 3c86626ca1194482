using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata.Access;

namespace GoQueue.Kafka.Groups;

internal sealed partial class DescribeGroupsRequest
{
    /// <summary>The first version that returns an error for an unknown group. Earlier versions report the group as Dead.</summary>
    private const short FirstWithMissing = 6;

    public async ValueTask HandleAsync(ResponseWriter to, IKafkaBroker broker, ClientNames names, CancellationToken gone)
    {
        DescribeGroupsResponse.Group[] groups = new DescribeGroupsResponse.Group[Groups.Length];
        for (int i = 0; i < groups.Length; i++)
        {
            (KafkaError error, GroupDescription? known) = await FindAsync(Groups[i], broker, names, gone);
            groups[i] = new DescribeGroupsResponse.Group
            {
                Error = error == KafkaError.GroupIdNotFound && to.Version < FirstWithMissing ? KafkaError.None : error,
                Why = error == KafkaError.GroupIdNotFound ? $"group {Groups[i]} does not exist" : null,
                Name = Groups[i],
                State = known is null ? "Dead" : ListGroupsRequest.StateOf(known.State),
                ProtocolType = known is null
                    ? string.Empty
                    : MemberProfiles.ProtocolTypeOf(known.Members is [{ } oldest, ..] ? oldest.Profile : null),
                Protocol = known is null ? string.Empty : MemberProfiles.ProtocolOf(known),
                Members = [.. known?.Members.Select(member => Show(member, names)) ?? []],
            };
        }

        new DescribeGroupsResponse { Groups = groups }.Write(to);
    }

    /// <summary>
    /// Looks up a group for any describe request. Returns <see cref="KafkaError.GroupIdNotFound"/> if the group does not exist.
    /// </summary>
    public static async ValueTask<(KafkaError Error, GroupDescription? Known)> FindAsync(
        string name,
        IKafkaBroker broker,
        ClientNames names,
        CancellationToken gone
    )
    {
        KafkaError error = names.Group(name, AccessActions.Describe, out string group);
        if (error != KafkaError.None)
        {
            return (error, null);
        }

        return (await broker.Groups.DescribeMembersAsync(group, gone)).TryGet(out GroupDescription? known, out Error refused)
            ? (KafkaError.None, known)
            : (refused.Code == ErrorCode.UnknownGroup ? KafkaError.GroupIdNotFound : refused.Code.ToGroupError(), null);
    }

    private static DescribeGroupsResponse.Member Show(MemberDescription member, ClientNames names)
    {
        // Tools parse both byte fields according to the protocol type.
        bool isConsumer = MemberProfiles.ProtocolTypeOf(member.Profile) == Subscription.ProtocolType;
        return new()
        {
            Id = member.Member,
            InstanceId = member.InstanceId,
            ClientId = MemberProfiles.ClientIdOf(member),
            Host = member.ClientHost,
            Subscription = !isConsumer
                ? []
                : ResponseWriter.Pack(
                    new Subscription { Topics = [.. member.Topics.Where(names.IsTopicVisible).Select(names.ToExternal)] }
                ),
            Assignment = !isConsumer ? [] : Assignment.Write(names, member.Assignment),
        };
    }
}
