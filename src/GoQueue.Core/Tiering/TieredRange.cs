using System.Buffers;
using GoQueue.Core.Fields;

namespace GoQueue.Core.Tiering;

/// <summary>Describes one immutable object that holds a partition's batches (docs/internals/formats/tiered-range.md).</summary>
public sealed record TieredRange
{
    /// <summary>The length of the encoded form.</summary>
    public const int Size = (7 * sizeof(long)) + (5 * sizeof(int));

    /// <summary>The position among the partition's ranges, starting at 1.</summary>
    public required long Number { get; init; }

    public required Offset First { get; init; }

    /// <summary>The offset after the last batch.</summary>
    public required Offset End { get; init; }

    /// <summary>Distinguishes a restored cluster from its predecessors, which use the same topic ids.</summary>
    public required int Generation { get; init; }

    /// <summary>The epoch of the leader that uploaded the range.</summary>
    public required LeaderEpoch Epoch { get; init; }

    /// <summary>The size of the batches, which is also the position of the footer.</summary>
    public required int DataBytes { get; init; }

    public required int FooterBytes { get; init; }

    /// <summary>The CRC-32C of the footer, which contains the checksums of the data.</summary>
    public required uint Checksum { get; init; }

    /// <summary>The <see cref="DataBytes"/> of this range and of all earlier ranges, including deleted ones.</summary>
    public required long TotalBytes { get; init; }

    /// <summary>When the newest batch reached the broker. Never decreases from one range to the next.</summary>
    public required UnixMillis ArrivedAt { get; init; }

    /// <summary>The highest message timestamp; None if the range has only state records.</summary>
    public required UnixMillis MaxTimestamp { get; init; }

    /// <summary>The highest <see cref="MaxTimestamp"/> of this range and of all earlier ranges.</summary>
    public required UnixMillis RunningMaxTimestamp { get; init; }

    public RangeName Name => new(First, End, Generation, Epoch, Checksum);

    public string KeyOf(TopicPartition partition) => RangeName.PrefixOf(partition) + Name;

    public void Write(IBufferWriter<byte> to)
    {
        to.WriteInt64(Number);
        to.WriteInt64(First.Value);
        to.WriteInt64(End.Value);
        to.WriteInt32(Generation);
        to.WriteInt32(Epoch.Value);
        to.WriteInt32(DataBytes);
        to.WriteInt32(FooterBytes);
        to.WriteUInt32(Checksum);
        to.WriteInt64(TotalBytes);
        to.WriteInt64(ArrivedAt.Value);
        to.WriteInt64(MaxTimestamp.Value);
        to.WriteInt64(RunningMaxTimestamp.Value);
    }

    /// <summary>Reads a range. Invalid values break the reader.</summary>
    public static TieredRange Read(ref FieldReader from)
    {
        TieredRange range = new()
        {
            Number = from.ReadNumber(),
            First = new Offset(from.ReadNumber()),
            End = new Offset(from.ReadNumber()),
            Generation = from.ReadInt32(),
            Epoch = new LeaderEpoch(from.ReadInt32()),
            DataBytes = from.ReadInt32(),
            FooterBytes = from.ReadInt32(),
            Checksum = from.ReadUInt32(),
            TotalBytes = from.ReadNumber(),
            ArrivedAt = new UnixMillis(from.ReadNumber()),
            MaxTimestamp = new UnixMillis(from.ReadInt64()),
            RunningMaxTimestamp = new UnixMillis(from.ReadInt64()),
        };
        if (range is not { Number: > 0, Generation: >= 0, Epoch.Value: >= 0, DataBytes: > 0, FooterBytes: > 0 } || range.End <= range.First)
        {
            from.Break();
        }

        return range;
    }
}
