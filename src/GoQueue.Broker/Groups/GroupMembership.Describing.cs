using GoQueue.Metadata.Groups;

namespace GoQueue.Broker.Groups;

/// <content>What groups look like from outside.</content>
public sealed partial class GroupMembership
{
    /// <summary>In ordinal order of their names, as this node knows them.</summary>
    public IReadOnlyList<GroupSummary> List() => [.. metadata.Image.Groups.Select(group => new GroupSummary(group.Name, group.Type, StateOf(group), group.Members.Count))];

    /// <summary>Everything but the positions, which the leaders of the partitions know.</summary>
    public GroupDescription Describe(GroupImage group) => new(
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
        []);

    private static MemberDescription Describe(GroupImage group, MemberImage member)
    {
        (string host, string? client) = MemberOrigin.Split(member.ClientHost);
        return new MemberDescription(member.Id.ToString(), member.InstanceId, host, member.Epoch, member.Topics, group.PartitionsOf(member.Id.Number).Assigned) { Client = client };
    }

    private static GroupState StateOf(GroupImage group) =>
        group.IsPaused ? GroupState.Paused
        : group.Members.Count == 0 ? GroupState.Empty
        : group.IsRebalancing ? GroupState.Rebalancing
        : GroupState.Stable;
}
