using GoQueue.Metadata.Groups;

namespace GoQueue.Broker.Groups;

/// <content>Listing and describing groups.</content>
public sealed partial class GroupMembership
{
    /// <summary>Lists the groups in the local metadata, in ordinal name order.</summary>
    public IReadOnlyList<GroupSummary> List() =>
        [
            .. metadata.Image.Groups.Select(group => new GroupSummary(
                group.Name,
                group.Type,
                StateOf(group),
                group.Members.Count,
                group.Settings?.SnsTopic is not null
            )),
        ];

    /// <summary>Describes a group without its offsets, which the partition leaders hold.</summary>
    public GroupDescription Describe(GroupImage group) =>
        new(
            group.Name,
            group.Type,
            StateOf(group),
            group.Epoch,
            group.Assignor,
            group.Order,
            coordinators.Of(metadata.Image, group.Name),
            group.LastRebalance,
            group.LastRebalanceAt,
            [.. group.Members.Select(member => Describe(group, member))],
            []
        )
        {
            Start = group.Start,
            Settings = group.Settings,
        };

    private static MemberDescription Describe(GroupImage group, MemberImage member)
    {
        (string host, string? client) = MemberOrigin.Split(member.ClientHost);
        return new MemberDescription(
            member.Id.ToString(),
            member.InstanceId,
            host,
            member.Epoch,
            member.Topics,
            group.PartitionsOf(member.Id.Number).Assigned
        )
        {
            Client = client,
            Profile = member.Profile,
        };
    }

    private static GroupState StateOf(GroupImage group) =>
        group.IsPaused ? GroupState.Paused
        : group.Members.Count == 0 ? GroupState.Empty
        : group.IsRebalancing ? GroupState.Rebalancing
        : GroupState.Stable;
}
