namespace GoQueue.Client;

/// <summary>The kind of change to the assignment of a member of an exclusive group.</summary>
public enum RebalanceKind
{
    /// <summary>The partitions were assigned to this consumer.</summary>
    Assigned,

    /// <summary>
    /// The partitions are moving to another member. Their delivered messages have been settled, and the callback can still save any state
    /// that it keeps for them.
    /// </summary>
    Revoked,

    /// <summary>
    /// The partitions were reassigned before this consumer could finish, because its session timed out. Another member also processes the
    /// messages that were in flight.
    /// </summary>
    Lost,
}

/// <summary>A change to the assignment of a member of an exclusive group.</summary>
/// <param name="Kind">The kind of change.</param>
/// <param name="Partitions">Only the partitions that changed.</param>
public sealed record Rebalance(RebalanceKind Kind, IReadOnlyList<PartitionName> Partitions);
