using GoQueue.Metadata.Groups;

namespace GoQueue.Kafka.Groups;

/// <summary>Kafka's names for the type, protocol type and state of a group.</summary>
internal static class GroupStates
{
    public const string Classic = "classic";
    public const string Preparing = "PreparingRebalance";
    public const string Stable = "Stable";

    public static string TypeOf(GroupImage group) =>
        group.Type == GroupType.Shared ? "share"
        : group.Protocol is { ClassicType.Length: 0 } ? "consumer"
        : Classic;

    /// <summary>A group that has never had a member only stores offsets, and has no protocol type.</summary>
    public static string ProtocolTypeOf(GroupImage group) =>
        group.Type == GroupType.Shared ? "share"
        : group.Protocol is { ClassicType: { Length: > 0 } type } ? type
        : group.NextMember == 1 ? string.Empty
        : Subscription.ProtocolType;

    /// <summary>Returns the state in the terms of the group's own type.</summary>
    public static string StateOf(GroupImage group) =>
        group.IsRebalancing && TypeOf(group) != Classic ? "Reconciling" : ClassicStateOf(group);

    public static string ClassicStateOf(GroupImage group) =>
        group.Members.Count == 0 ? "Empty"
        : group.Protocol?.Phase == RebalancePhase.Completing ? "CompletingRebalance"
        : group.IsRebalancing ? Preparing
        : Stable;
}
