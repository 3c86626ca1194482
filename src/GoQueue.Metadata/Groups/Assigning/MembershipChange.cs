using GoQueue.Core;

namespace GoQueue.Metadata.Groups.Assigning;

/// <summary>What happened in a group since its last rebalance was proposed.</summary>
public sealed record MembershipChange
{
    public static readonly MembershipChange None = new();

    /// <summary>Members that go, and why: "left", "was not heard of for 30 s".</summary>
    public IReadOnlyDictionary<int, string> Left { get; init; } = new Dictionary<int, string>();

    /// <summary>In order of their numbers.</summary>
    public IReadOnlyList<MemberImage> Joined { get; init; } = [];

    /// <summary>Static members that returned: the new number by that of the one that goes, whose partitions it gets.</summary>
    public IReadOnlyDictionary<int, int> Successors { get; init; } = new Dictionary<int, int>();

    /// <summary>Revoked partitions that their owners gave back.</summary>
    public IReadOnlySet<TopicPartition> Released { get; init; } = new HashSet<TopicPartition>();

    /// <summary>Where members assign: who gets which partition. Raises the epoch even when nothing moves; null for no such step.</summary>
    public IReadOnlyDictionary<TopicPartition, int>? Owners { get; init; }
}
