using GoQueue.Core;
using GoQueue.Metadata.Groups;

namespace GoQueue.Broker.Groups;

/// <param name="LastRebalance">Why partitions were last moved, in a sentence; null when they never were.</param>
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
    IReadOnlyList<GroupPartition> Partitions);
