using GoQueue.Core;
using GoQueue.Metadata.Topics;

namespace GoQueue.Metadata.Commands;

/// <summary>
/// The leader of a partition says up to where it holds keys that went to added partitions. Preconditions: it still leads in that epoch, and some partition waits for that.
/// </summary>
/// <param name="End">Committed: no later leader ends before it.</param>
/// <param name="Partitions">Of the topic, as the leader knew them: nothing is said of keys that went to later ones.</param>
public sealed record EndSplitCommand(TopicPartition Parent, LeaderEpoch LeaderEpoch, Offset End, int Partitions) : MetadataCommand
{
    public override Error? Validate() =>
        TopicIds.Validate(Parent.Topic) is { } wrongTopic ? wrongTopic
        : Parent.Partition.Value is >= 0 and < PartitionLayout.MaxPartitions && LeaderEpoch >= LeaderEpoch.Zero && End >= Offset.Zero && Partitions is > 0 and <= PartitionLayout.MaxPartitions ? null
        : new Error(ErrorCode.InvalidArgument, $"the end of a split is inconsistent: {this}");
}
