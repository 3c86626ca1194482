using GoQueue.Core;
using GoQueue.Metadata.Topics;

namespace GoQueue.Metadata.Commands;

/// <summary>
/// A parent partition's leader reports the end offset of the messages whose keys moved to added partitions. Preconditions: it still leads
/// in that epoch, and an added partition is waiting for the offset.
/// </summary>
/// <param name="End">A committed offset, so no later leader's log ends before it.</param>
/// <param name="Partitions">The topic's partition count as known to the leader. The report does not cover partitions added later.</param>
public sealed record EndSplitCommand(TopicPartition Parent, LeaderEpoch LeaderEpoch, Offset End, int Partitions) : MetadataCommand
{
    public override Error? Validate() =>
        TopicIds.Validate(Parent.Topic) is { } wrongTopic ? wrongTopic
        : Parent.Partition.Value is >= 0 and < PartitionLayout.MaxPartitions
        && LeaderEpoch >= LeaderEpoch.Zero
        && End >= Offset.Zero
        && Partitions is > 0 and <= PartitionLayout.MaxPartitions
            ? null
        : new Error(ErrorCode.InvalidArgument, $"the end of a split is inconsistent: {this}");
}
