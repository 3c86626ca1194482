using GoQueue.Core;
using GoQueue.Metadata.Groups;

namespace GoQueue.Broker.Groups;

/// <param name="LastRebalance">The reason for the last rebalance; null if there has been none.</param>
public sealed record GroupDescription(
    string Group,
    GroupType Type,
    GroupState State,
    int Epoch,
    Assignor Assignor,
    GroupOrder Order,
    NodeId? Coordinator,
    string? LastRebalance,
    UnixMillis LastRebalanceAt,
    IReadOnlyList<MemberDescription> Members,
    IReadOnlyList<GroupPartition> Partitions
)
{
    public GroupStart Start { get; init; }

    /// <summary>Null unless the group is declared.</summary>
    public GroupSettings? Settings { get; init; }
}
