using GoQueue.Core;

namespace GoQueue.Broker.Groups;

/// <param name="IsDryRun">Whether to report the changes without applying them.</param>
public sealed record ResetOffsetsRequest(string Group, string Topic, ResetTarget Target, bool IsDryRun)
{
    /// <summary>The requesting user or address, recorded in the traces of skipped messages. Null if unknown.</summary>
    public string? By { get; init; }

    /// <summary>Null: every partition.</summary>
    public PartitionIndex? Partition { get; init; }

    /// <summary>
    /// A dry-run result to apply exactly. If the group's offsets have changed since, the reset fails with PreconditionFailed and changes
    /// nothing. An active group is paused meanwhile, and members that own the topic's partitions rejoin. Null resolves the target now.
    /// </summary>
    public IReadOnlyList<PositionChange>? Planned { get; init; }
}
