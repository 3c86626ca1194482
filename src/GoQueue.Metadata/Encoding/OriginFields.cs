using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Metadata.Topics;

namespace GoQueue.Metadata.Encoding;

/// <summary>Encodes the origins of added partitions in snapshots (docs/internals/formats/metadata-snapshot.md).</summary>
internal static class OriginFields
{
    private const int Size = 4 + 4 + 8 + 8;

    public static void WriteOrigins(this IBufferWriter<byte> to, IReadOnlyList<PartitionImage> partitions)
    {
        PartitionImage[] added = [.. partitions.Where(static partition => partition.Origin is not null)];
        to.WriteInt32(added.Length);
        foreach (PartitionImage partition in added)
        {
            PartitionOrigin origin = partition.Origin!.Value;
            to.WriteInt32(partition.Index.Value);
            to.WriteInt32(origin.Parent.Value);
            to.WriteInt64(origin.AddedAt.Value);
            to.WriteInt64(origin.End.Value);
        }
    }

    /// <summary>Returns the partitions with their origins. An invalid origin marks the reader as broken.</summary>
    public static IReadOnlyList<PartitionImage> ReadOrigins(this ref FieldReader from, IReadOnlyList<PartitionImage> partitions)
    {
        int count = from.ReadCount(Size, partitions.Count);
        if (count == 0)
        {
            return partitions;
        }

        PartitionImage[] with = [.. partitions];
        int previous = 0; // Partition 0 never has an origin.
        for (int i = 0; i < count; i++)
        {
            int index = from.ReadInt32();
            PartitionOrigin origin = new(
                new PartitionIndex(from.ReadInt32()),
                new UnixMillis(from.ReadInt64()),
                new Offset(from.ReadInt64())
            );
            if (
                from.IsBroken
                || index <= previous
                || index >= with.Length
                || origin.Parent.Value < 0
                || origin.Parent.Value >= index
                || origin.AddedAt.IsNone
                || origin.End < Offset.None
            )
            {
                from.Break();
                return partitions;
            }

            previous = index;
            with[index] = with[index] with { Origin = origin };
        }

        return with;
    }
}
