using GoQueue.Core;
using GoQueue.Metadata.Cluster;

namespace GoQueue.Metadata.Commands;

/// <summary>
/// Changes several partitions independently: a change whose precondition fails is skipped, and the others apply. The controller uses it for
/// elections, departing brokers and reassignments.
/// </summary>
/// <param name="Changes">1 to <see cref="MaxChanges"/> changes to distinct partitions, sorted by topic id and partition.</param>
public sealed record AlterPartitionsCommand(IReadOnlyList<PartitionChange> Changes) : MetadataCommand
{
    /// <summary>Keeps a command well below the log's size limits. A change takes about 40 bytes with three replicas.</summary>
    public const int MaxChanges = 5_000;

    public override Error? Validate()
    {
        if (Changes.Count is < 1 or > MaxChanges)
        {
            return new Error(ErrorCode.InvalidArgument, $"a request must change 1 to {MaxChanges} partitions, not {Changes.Count}");
        }

        for (int i = 0; i < Changes.Count; i++)
        {
            if (Changes[i].Validate() is { } wrong)
            {
                return wrong;
            }

            if (i > 0 && Changes[i - 1].Partition.CompareTo(Changes[i].Partition) >= 0)
            {
                return new Error(
                    ErrorCode.InvalidArgument,
                    $"partition {Changes[i].Partition} is out of order after {Changes[i - 1].Partition}"
                );
            }
        }

        return ValidateNames();
    }

    private Error? ValidateNames()
    {
        HashSet<NodeId> seen = [];
        foreach (PartitionChange change in Changes)
        {
            IEnumerable<NodeId> mentioned = change.InSync.Concat(change.Distrusted).Concat(change.Assignment?.Replicas ?? NodeList.Empty);
            foreach (NodeId node in mentioned)
            {
                if (seen.Add(node) && ClusterName.Validate(node.Value, "node id") is { } wrong)
                {
                    return wrong;
                }
            }
        }

        return null;
    }
}
