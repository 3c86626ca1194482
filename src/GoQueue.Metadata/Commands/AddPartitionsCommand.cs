using GoQueue.Core;
using GoQueue.Metadata.Topics;

namespace GoQueue.Metadata.Commands;

/// <summary>
/// Adds partitions to a topic by splitting the key ranges of existing ones. Preconditions: the topic has the expected version, and the
/// resulting ranges cover every hash exactly once (Z1). New messages for the moved keys go to the new partition. Earlier messages stay
/// where they are, which <see cref="PartitionOrigin"/> records.
/// </summary>
/// <param name="Narrowed">The split partitions with their remaining ranges, sorted by index.</param>
/// <param name="Added">The new partitions, numbered consecutively after the existing ones.</param>
public sealed record AddPartitionsCommand(
    TopicId Topic,
    long ExpectedVersion,
    IReadOnlyList<NarrowedRange> Narrowed,
    IReadOnlyList<PartitionImage> Added
) : MetadataCommand
{
    /// <summary>The time on the proposer's clock. None in version 1, which did not record partition origins.</summary>
    public UnixMillis AddedAt { get; init; } = UnixMillis.None;

    public override Error? Validate()
    {
        if (TopicIds.Validate(Topic) is { } wrongTopic)
        {
            return wrongTopic;
        }

        if (Added.Count is < 1 or > PartitionLayout.MaxPartitions || Narrowed.Count is < 1 or > PartitionLayout.MaxPartitions)
        {
            return new Error(ErrorCode.InvalidPartitionCount, $"cannot add {Added.Count} partitions by splitting {Narrowed.Count}");
        }

        for (int i = 0; i < Narrowed.Count; i++)
        {
            if (Narrowed[i].Partition.Value < 0 || (i > 0 && Narrowed[i - 1].Partition.Value >= Narrowed[i].Partition.Value))
            {
                return new Error(ErrorCode.InvalidArgument, $"the split partition {Narrowed[i].Partition} is out of order");
            }
        }

        return PartitionLayout.ValidateEach(Added, Added[0].Index.Value);
    }
}

/// <summary>The key range that a partition keeps after a split.</summary>
public readonly record struct NarrowedRange(PartitionIndex Partition, HashRange Keys);
