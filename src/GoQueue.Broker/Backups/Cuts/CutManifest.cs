using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Metadata;
using GoQueue.Metadata.Backups;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>The object that completes a backup (docs/internals/formats/backup-store.md). Its key holds its checksum.</summary>
/// <param name="Partitions">All or none of the partitions of each topic.</param>
internal sealed record CutManifest(MetadataImage Image, PartitionCopy[] Partitions)
{
    public const int MaxBytes = 512 << 20;

    /// <summary>"GQB" and the format version.</summary>
    private const int Magic = 0x47514201;

    /// <summary>The version that adds <see cref="Packed"/> and <see cref="Outdated"/>. Needs format level 3.</summary>
    private const int PackedMagic = 0x47514202;

    /// <summary>The parts that share an object with other parts.</summary>
    public IReadOnlyDictionary<BackupPart, PackSlot> Packed { get; init; } = new Dictionary<BackupPart, PackSlot>();

    /// <summary>The partitions that were unavailable. Their copies are those of an earlier backup, or empty.</summary>
    public TopicPartition[] Outdated { get; init; } = [];

    /// <summary>Null below format level 4.</summary>
    public CutDetails? Details { get; init; }

    public IEnumerable<BackupPart> Parts => Partitions.SelectMany(static copy => copy.Parts);

    /// <summary>The topics of which the backup has only the settings.</summary>
    public IEnumerable<TopicImage> EmptyTopics =>
        Image.Topics.ExceptBy(Partitions.Select(static copy => copy.Partition.Topic), static topic => topic.Id);

    /// <summary>Returns the object that holds a part, and the part's position in it.</summary>
    public (string Key, int Position) Locate(Generation generation, BackupPart part) =>
        Packed.TryGetValue(part, out PackSlot slot)
            ? (PackSlot.KeyOf(generation, part.Cut, slot.Pack), slot.Position)
            : (part.KeyIn(generation), 0);

    /// <summary>Returns whether another backup has the same metadata and log ends.</summary>
    public bool HasStateOf(CutManifest other) =>
        Image.Version == other.Image.Version
        && Partitions.Select(static copy => copy.CutEnd).SequenceEqual(other.Partitions.Select(static copy => copy.CutEnd));

    /// <summary>Names a partition for users.</summary>
    public string Describe(TopicPartition partition) =>
        $"topic {(Image.TryGetTopic(partition.Topic, out TopicImage? topic) ? topic.Name : partition.Topic.ToString())} "
        + $"partition {partition.Partition}";

    public ReadOnlyMemory<byte> Encode()
    {
        BackupPart[] packed = [.. Parts.Distinct().Where(Packed.ContainsKey)];
        bool isExtended = packed.Length + Outdated.Length > 0;
        ArrayBufferWriter<byte> to = new();
        to.WriteInt32(isExtended ? PackedMagic : Magic);
        to.WriteBlob(BackupEntries.Encode(Image).Span);
        to.WriteList(Partitions, copy => copy.Write(to));
        if (isExtended)
        {
            to.WriteList(packed, part =>
            {
                part.Write(to);
                to.WriteGuid(Packed[part].Pack);
                to.WriteInt32(Packed[part].Position);
            });
            to.WriteList(Outdated, partition =>
            {
                to.WriteGuid(partition.Topic.Value);
                to.WriteInt32(partition.Partition.Value);
            });
        }

        if (Details is not null)
        {
            Details.Write(to);
            Array.ForEach(Partitions, copy => to.WriteGuid(copy.Lineage));
        }

        if (Details is { Options.Count: > 0 })
        {
            to.WriteList(Details.Options, to.WriteUtf8);
        }

        return to.WrittenMemory;
    }

    /// <summary>Errors: InvalidArgument.</summary>
    public static Result<CutManifest> Read(ReadOnlySpan<byte> bytes)
    {
        FieldReader from = new(bytes);
        int magic = from.ReadInt32();
        if (magic is not (Magic or PackedMagic))
        {
            return new Error(ErrorCode.InvalidArgument, "the backup has an unknown format; use the release that wrote it or a later one");
        }

        if (!BackupEntries.Decode(from.ReadBlob(MaxBytes)).TryGet(out MetadataImage? image, out Error error))
        {
            return error;
        }

        PartitionCopy[] copies = from.ReadList(PartitionCopy.Read);
        (BackupPart Part, PackSlot Slot)[] packed =
            magic == Magic
                ? []
                : from.ReadList(
                    static (ref FieldReader item) => (BackupPart.Read(ref item), new PackSlot(item.ReadGuid(), item.ReadInt32()))
                );
        TopicPartition[] outdated =
            magic == Magic
                ? []
                : from.ReadList(
                    static (ref FieldReader item) => new TopicPartition(new TopicId(item.ReadGuid()), new PartitionIndex(item.ReadInt32()))
                );
        CutDetails? details = from.IsAtEnd ? null : CutDetails.Read(ref from);
        for (int i = 0; details is not null && i < copies.Length; i++)
        {
            copies[i] = copies[i] with { Lineage = from.ReadGuid() };
        }

        details = details is null || from.IsAtEnd ? details : details with { Options = from.ReadList(CutFields.ReadUtf8) };
        bool hasWholeTopics = copies
            .GroupBy(static copy => copy.Partition.Topic, static copy => copy.Partition.Partition)
            .All(found =>
                image.TryGetTopic(found.Key, out TopicImage? topic) && topic.Partitions.Select(static one => one.Index).SequenceEqual(found)
            );
        return from.IsAtEnd && hasWholeTopics && Array.TrueForAll(packed, static one => one.Slot.Position is >= 0 and <= PackSlot.MaxBytes)
            ? new CutManifest(image, copies)
            {
                Packed = packed.DistinctBy(static one => one.Part).ToDictionary(static one => one.Part, static one => one.Slot),
                Outdated = outdated,
                Details = details,
            }
            : new Error(ErrorCode.InvalidArgument, "the manifest of the backup is malformed");
    }

    /// <summary>Returns the offsets for which the backup relies on tiered ranges.</summary>
    public IEnumerable<(TopicPartition Partition, OffsetRange Offsets)> TieredOffsets() =>
        Partitions
            .Where(static copy => copy.LastRange is not null)
            .Select(static copy => (copy.Partition, new OffsetRange(copy.Head.LogStart, copy.LastRange!.End)));
}
