using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Metadata.Topics;
using GoQueue.Storage;
using GoQueue.Storage.Pending;

namespace GoQueue.Broker.Backups;

/// <summary>The types of frames, in the order in which they appear.</summary>
internal enum FrameType
{
    None = 0,
    Cursor = 1,
    Head = 2,
    State = 3,
    PendingFile = 4,
    PendingData = 5,
    Batches = 6,
    End = 7,
}

/// <summary>Describes the exported log.</summary>
/// <param name="First">The first stored offset.</param>
/// <param name="Before">The leader epoch of the record before <paramref name="First"/>.</param>
/// <param name="StateAt">The offset of the state snapshot; None if the state is replayed from offset 0.</param>
/// <param name="Time">The time of the export. Records that a restore appends carry it, so that all replicas write the same bytes.</param>
internal sealed record ExportHead(TopicPartition Source, Offset First, EpochStart Before, Offset LogStart, Offset StateAt, UnixMillis Time);

/// <summary>Encodes the frames of an exported partition (docs/internals/formats/backup.md).</summary>
internal static class BackupFrames
{
    public const int HeaderSize = 1 + 4;
    public const int FileSize = 2 + 8 + 8 + 8 + 4;
    public const int MaxPayloadBytes = TopicSettings.LargestMessageBytes + (8 << 20);

    public static void WriteFrame(this IBufferWriter<byte> to, FrameType type, ReadOnlySpan<byte> payload)
    {
        to.WriteByte((byte)type);
        to.WriteBlob(payload);
    }

    public static void WriteFrame(this IBufferWriter<byte> to, FrameType type, Action<IBufferWriter<byte>> write)
    {
        ArrayBufferWriter<byte> payload = new();
        write(payload);
        to.WriteFrame(type, payload.WrittenSpan);
    }

    public static void WriteHead(this IBufferWriter<byte> to, ExportHead head)
    {
        to.WriteGuid(head.Source.Topic.Value);
        to.WriteInt32(head.Source.Partition.Value);
        to.WriteInt64(head.First.Value);
        to.WriteInt32(head.Before.Epoch.Value);
        to.WriteInt64(head.Before.StartOffset.Value);
        to.WriteInt64(head.LogStart.Value);
        to.WriteInt64(head.StateAt.Value);
        to.WriteInt64(head.Time.Value);
    }

    public static ExportHead ReadHead(this ref FieldReader from) =>
        new(
            new TopicPartition(new TopicId(from.ReadGuid()), new PartitionIndex(from.ReadInt32())),
            new Offset(from.ReadNumber()),
            new EpochStart(new LeaderEpoch(from.ReadInt32()), new Offset(from.ReadInt64())),
            new Offset(from.ReadNumber()),
            new Offset(from.ReadInt64()),
            new UnixMillis(from.ReadNumber())
        );

    public static void WriteFile(this IBufferWriter<byte> to, PendingFileDescription file)
    {
        to.WriteInt16(file.Part);
        to.WriteInt64(file.First);
        to.WriteInt64(file.Last);
        to.WriteInt64(file.SizeBytes);
        to.WriteUInt32(file.Checksum);
    }

    public static PendingFileDescription ReadFile(this ref FieldReader from) =>
        new(from.ReadInt16(), from.ReadNumber(), from.ReadNumber(), from.ReadNumber(), from.ReadUInt32());
}
