using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Groups;

namespace GoQueue.Kafka.Groups;

internal sealed partial class DescribeGroupsRequest
{
    /// <summary>The first version that returns an error for an unknown group. Earlier versions report the group as Dead.</summary>
    private const short FirstWithMissing = 6;

    public async ValueTask HandleAsync(ResponseWriter to, IKafkaBroker broker, ClientNames names, CancellationToken cancellationToken)
    {
        DescribeGroupsResponse.Group[] groups = new DescribeGroupsResponse.Group[Groups.Length];
        for (int i = 0; i < groups.Length; i++)
        {
            (KafkaError error, GroupDescription? known) = await FindAsync(Groups[i], broker, names, cancellationToken);
            GroupImage? image = known is not null && broker.Image.TryGetGroup(known.Group, out GroupImage? found) ? found : null;
            (string state, ILookup<string, byte[]>? exchanged) = image is null
                ? ("Dead", null)
                : await DescribeRoundAsync(image, broker, names, cancellationToken);
            groups[i] = new DescribeGroupsResponse.Group
            {
                Error = error == KafkaError.GroupIdNotFound && to.Version < FirstWithMissing ? KafkaError.None : error,
                Why = error == KafkaError.GroupIdNotFound ? $"group {Groups[i]} does not exist" : null,
                Name = Groups[i],
                State = state,
                ProtocolType =
                    image is null ? string.Empty
                    : image.Type == GroupType.Shared ? Subscription.ProtocolType
                    : GroupStates.ProtocolTypeOf(image),
                Protocol = known is null ? string.Empty : MemberProfiles.ProtocolOf(known),
                Members = [.. known?.Members.Select(member => Show(member, [.. exchanged?[member.Member] ?? []], names)) ?? []],
            };
        }

        new DescribeGroupsResponse
        {
            Groups = Array.ConvertAll(groups, group =>
                group with
                {
                    Rights = names.GroupOperations(WithRights && group.Error == KafkaError.None, group.Name),
                }
            ),
        }.Write(to);
    }

    /// <summary>
    /// Looks up a group for any describe request. Returns <see cref="KafkaError.GroupIdNotFound"/> if the group does not exist.
    /// </summary>
    public static async ValueTask<(KafkaError Error, GroupDescription? Known)> FindAsync(
        string name,
        IKafkaBroker broker,
        ClientNames names,
        CancellationToken cancellationToken
    )
    {
        KafkaError error = names.Group(name, AccessActions.Describe, out string group);
        if (error != KafkaError.None)
        {
            return (error, null);
        }

        return
            (await names.Latest.FindGroupAsync(group, cancellationToken)).TryGet(out _, out Error refused)
            && (await broker.Groups.DescribeMembersAsync(group, cancellationToken)).TryGet(out GroupDescription? known, out refused)
            ? (KafkaError.None, known)
            : (refused.Code == ErrorCode.UnknownGroup ? KafkaError.GroupIdNotFound : refused.Code.ToGroupError(), null);
    }

    /// <summary>
    /// Returns the state of a group and, by member ID, the metadata and assignment that the members exchanged. Those bytes contain topic
    /// names, so they are omitted unless the client may describe all of the group's topics.
    /// </summary>
    private static async ValueTask<(string State, ILookup<string, byte[]>? Exchanged)> DescribeRoundAsync(
        GroupImage group,
        IKafkaBroker broker,
        ClientNames names,
        CancellationToken cancellationToken
    )
    {
        if (
            group is not { Protocol.Phase: RebalancePhase.Stable, Members: [{ } any, ..] }
            || !(await broker.Groups.StepAsync(group.Name, any.Id.ToString(), new RoundStep.Describe(), cancellationToken)).TryGet(
                out AssignmentRoundResponse? round,
                out _
            )
        )
        {
            return (GroupStates.ClassicStateOf(group), null);
        }

        bool isVisible = group
            .Members.SelectMany(static member => member.Topics)
            .Union(group.Topics.Select(static topic => topic.Name))
            .All(names.IsTopicVisible);
        return (
            round.Outcome == RoundOutcome.Done ? GroupStates.Stable : GroupStates.Preparing,
            isVisible ? round.Parts.ToLookup(static part => part.Name, static part => part.Data) : null
        );
    }

    private static DescribeGroupsResponse.Member Show(MemberDescription member, byte[][] exchanged, ClientNames names)
    {
        // Tools parse both byte fields according to the protocol type.
        bool isConsumer = MemberProfiles.ProtocolTypeOf(member.Profile) == Subscription.ProtocolType;
        return new()
        {
            Id = MemberProfiles.IdOf(member.Member, member.InstanceId, member.Profile),
            InstanceId = member.InstanceId,
            ClientId = MemberProfiles.ClientIdOf(member),
            Host = MemberProfiles.HostOf(member),
            Subscription =
                exchanged is [{ } metadata, _] ? metadata
                : !isConsumer ? []
                : ResponseWriter.Pack(
                    new Subscription { Topics = [.. member.Topics.Where(names.IsTopicVisible).Select(names.ToExternal)] }
                ),
            Assignment =
                exchanged is [_, { } assignment] ? assignment
                : !isConsumer ? []
                : Assignment.Write(names, member.Assignment),
        };
    }
}
