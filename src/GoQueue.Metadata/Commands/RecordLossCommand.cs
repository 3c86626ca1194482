using GoQueue.Core;
using GoQueue.Metadata.Cluster;

namespace GoQueue.Metadata.Commands;

/// <summary>
/// Records that a node truncated or lost records that may have been committed, when no election event accounts for them (L8).
/// Idempotent within a leader epoch. Precondition: the node is a replica of the partition.
/// </summary>
/// <param name="Partition">The partition, or the default value for the metadata log.</param>
/// <param name="Range">The affected offsets or log indexes; not empty.</param>
public sealed record RecordLossCommand(TopicPartition Partition, NodeId Node, OffsetRange Range) : MetadataCommand
{
    public override Error? Validate() =>
        Partition.Partition.Value is >= 0 and < Topics.PartitionLayout.MaxPartitions && Range.First.Value >= 0 && Range.End > Range.First
            ? ClusterName.Validate(Node.Value, "node id")
            : new Error(ErrorCode.InvalidArgument, $"the loss report for partition {Partition} is inconsistent: {this}");
}
