using GoQueue.Core;

namespace GoQueue.Broker.Groups;

/// <param name="IsDryRun">Only say what would change.</param>
public sealed record ResetOffsetsRequest(string Group, string Topic, ResetTarget Target, bool IsDryRun)
{
    /// <summary>Who asks, for those who look for a message that was skipped: a user, or an address. Null when nobody says.</summary>
    public string? By { get; init; }

    /// <summary>Null: every partition.</summary>
    public PartitionIndex? Partition { get; init; }

    /// <summary>
    /// What a dry run answered, to be done as it was shown: refused with PreconditionFailed, and nothing moves, when the group stands elsewhere by now. The group may be in use:
    /// it is paused meanwhile, and members that have partitions of the topic join again. Null: as the target says now.
    /// </summary>
    public IReadOnlyList<PositionChange>? Planned { get; init; }
}
