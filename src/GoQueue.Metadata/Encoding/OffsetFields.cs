using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Offsets;
using GoQueue.Metadata.Transactions;

namespace GoQueue.Metadata.Encoding;

/// <summary>Stored offsets in commands and snapshots (docs/internals/formats/metadata-commands.md).</summary>
internal static class OffsetFields
{
    private const int SmallestOffset = 16 + 4 + 8 + 4 + 4;
    private const int SmallestChange = 1 + 16 + 4 + 4 + 4 + 10 + 8;

    public static void WriteOffsetChanges(this IBufferWriter<byte> to, AlterOffsetsCommand command)
    {
        to.WriteInt32(command.Changes.Count);
        foreach (OffsetChange change in command.Changes)
        {
            to.WriteByte((byte)change.Kind);
            to.WriteGroupId(change.Group);
            to.WriteInt32(change.Offsets.Count);
            foreach (StoredOffset offset in change.Offsets)
            {
                WriteOffset(to, offset);
            }

            to.WriteInt32(change.Member);
            to.WriteInt32(change.Generation);
            WriteTransaction(to, change.Transaction);
            to.WriteInt64(change.SeenSequence);
        }
    }

    public static AlterOffsetsCommand ReadOffsetChanges(this ref FieldReader from)
    {
        OffsetChange[] changes = new OffsetChange[from.ReadCount(SmallestChange, int.MaxValue)];
        for (int i = 0; i < changes.Length; i++)
        {
            (OffsetChangeKind kind, GroupId group) = ((OffsetChangeKind)from.ReadByte(), from.ReadGroupId());
            StoredOffset[] offsets = new StoredOffset[from.ReadCount(SmallestOffset, int.MaxValue)];
            for (int j = 0; j < offsets.Length; j++)
            {
                offsets[j] = ReadOffset(ref from);
            }

            changes[i] = new OffsetChange(kind, group, offsets)
            {
                Member = from.ReadInt32(),
                Generation = from.ReadInt32(),
                Transaction = ReadTransaction(ref from),
                SeenSequence = from.ReadInt64(),
            };
        }

        return new AlterOffsetsCommand(changes);
    }

    public static void WriteOffsets(this IBufferWriter<byte> to, OffsetRegistry offsets)
    {
        to.WriteInt64(offsets.Sequence);
        to.WriteInt32(offsets.All.Count);
        foreach (StoredOffset offset in offsets.All)
        {
            WriteOffset(to, offset);
            to.WriteGroupId(offset.Group);
            WriteTransaction(to, offset.Transaction);
            to.WriteInt64(offset.Sequence);
        }
    }

    /// <summary>Breaks the reader if the entries are unsorted or out of bounds.</summary>
    public static OffsetRegistry ReadOffsets(this ref FieldReader from)
    {
        OffsetRegistry offsets = OffsetRegistry.Empty with { Sequence = from.ReadNumber() };
        (GroupId, TopicPartition, ProducerId) previous = default;
        for (int left = from.ReadCount(StoredOffset.FixedBytes, int.MaxValue); left > 0 && !from.IsBroken; left--)
        {
            StoredOffset offset = ReadOffset(ref from) with
            {
                Group = from.ReadGroupId(),
                Transaction = ReadTransaction(ref from),
                Sequence = from.ReadNumber(),
            };
            (GroupId, TopicPartition, ProducerId) key = (offset.Group, offset.Partition, offset.Transaction.Producer);
            if (key.CompareTo(previous) <= 0 || offset.Sequence == 0 || offset.Sequence > offsets.Sequence)
            {
                from.Break();
            }

            (offsets, previous) = (offsets.Put(offset), key);
        }

        return offsets;
    }

    private static void WriteOffset(IBufferWriter<byte> to, StoredOffset offset)
    {
        to.WriteTopicId(offset.Partition.Topic);
        to.WriteInt32(offset.Partition.Partition.Value);
        to.WriteInt64(offset.Offset.Value);
        to.WriteInt32(offset.LeaderEpoch);
        to.WriteText(offset.Metadata);
    }

    private static StoredOffset ReadOffset(ref FieldReader from) =>
        new(
            new TopicPartition(from.ReadTopicId(), new PartitionIndex(from.ReadInt32())),
            new Offset(from.ReadInt64()),
            from.ReadInt32(),
            from.ReadText(StoredOffset.MaxMetadataLength)
        );

    private static void WriteTransaction(IBufferWriter<byte> to, TransactionId id)
    {
        to.WriteInt64(id.Producer.Value);
        to.WriteInt16(id.Epoch);
    }

    private static TransactionId ReadTransaction(ref FieldReader from) => new(new ProducerId(from.ReadInt64()), from.ReadInt16());
}
