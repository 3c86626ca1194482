using GoQueue.Core;

namespace GoQueue.Metadata.Groups.Assigning;

/// <summary>What happened in a group since its last rebalance was proposed.</summary>
public sealed record MembershipChange
{
    public static readonly MembershipChange None = new();

    /// <summary>The departing members, each with a reason, such as an explicit leave or a session timeout.</summary>
    public IReadOnlyDictionary<int, string> Left { get; init; } = new Dictionary<int, string>();

    /// <summary>The new members, sorted by member number.</summary>
    public IReadOnlyList<MemberImage> Joined { get; init; } = [];

    /// <summary>Maps the old number of each returning static member to its new number, which inherits the partitions.</summary>
    public IReadOnlyDictionary<int, int> Successors { get; init; } = new Dictionary<int, int>();

    /// <summary>
    /// Maps the old number of each member that keeps consuming while it changes its subscription to the new member. Partitions of topics
    /// that remain subscribed stay with that member until a later rebalance revokes them.
    /// </summary>
    public IReadOnlyDictionary<int, MemberImage> Resubscribed { get; init; } = new Dictionary<int, MemberImage>();

    /// <summary>Revoked partitions that their owners have released.</summary>
    public IReadOnlySet<TopicPartition> Released { get; init; } = new HashSet<TopicPartition>();

    /// <summary>
    /// The owner of each partition under client-side assignment, or null if there is no new assignment. An assignment increments the epoch
    /// even if no partition moves.
    /// </summary>
    public IReadOnlyDictionary<TopicPartition, int>? Owners { get; init; }

    /// <summary>The phase that a classic group enters with <see cref="Owners"/>.</summary>
    public RebalancePhase Phase { get; init; }
}
