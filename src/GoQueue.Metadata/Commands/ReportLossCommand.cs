using GoQueue.Core;
using GoQueue.Metadata.Events;

namespace GoQueue.Metadata.Commands;

/// <summary>
/// Reports that a replica truncated records written before an unclean election, and adds their offsets to that election's event (L5).
/// Several replicas may report, even much later; the event keeps a range that covers all reports.
/// </summary>
/// <param name="LeaderEpoch">The leader epoch of the election event.</param>
/// <param name="Range">The truncated offsets; not empty.</param>
public sealed record ReportLossCommand(TopicPartition Partition, LeaderEpoch LeaderEpoch, OffsetRange Range) : MetadataCommand
{
    public override Error? Validate()
    {
        bool fits =
            Partition.Topic.Value != Guid.Empty
            && Partition.Partition.Value is >= 0 and < Topics.PartitionLayout.MaxPartitions
            && LeaderEpoch >= LeaderEpoch.Zero
            && Range.First.Value >= 0
            && Range.End > Range.First;
        return fits ? null : new Error(ErrorCode.InvalidArgument, $"the loss report for partition {Partition} is inconsistent: {this}");
    }
}
