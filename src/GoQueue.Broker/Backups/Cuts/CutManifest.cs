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

    public IEnumerable<BackupPart> Parts => Partitions.SelectMany(static copy => copy.Parts);

    /// <summary>The topics of which the backup has only the settings.</summary>
    public IEnumerable<TopicImage> EmptyTopics =>
        Image.Topics.ExceptBy(Partitions.Select(static copy => copy.Partition.Topic), static topic => topic.Id);

    public ReadOnlyMemory<byte> Encode()
    {
        ArrayBufferWriter<byte> to = new();
        to.WriteInt32(Magic);
        to.WriteBlob(BackupEntries.Encode(Image).Span);
        to.WriteList(Partitions, copy => copy.Write(to));
        return to.WrittenMemory;
    }

    /// <summary>Errors: InvalidArgument.</summary>
    public static Result<CutManifest> Read(ReadOnlySpan<byte> bytes)
    {
        FieldReader from = new(bytes);
        if (from.ReadInt32() != Magic)
        {
            return new Error(ErrorCode.InvalidArgument, "the backup has an unknown format; use the release that wrote it or a later one");
        }

        if (!BackupEntries.Decode(from.ReadBlob(MaxBytes)).TryGet(out MetadataImage? image, out Error error))
        {
            return error;
        }

        PartitionCopy[] copies = from.ReadList(PartitionCopy.Read);
        bool hasWholeTopics = copies
            .GroupBy(static copy => copy.Partition.Topic, static copy => copy.Partition.Partition)
            .All(found =>
                image.TryGetTopic(found.Key, out TopicImage? topic) && topic.Partitions.Select(static one => one.Index).SequenceEqual(found)
            );
        return from.IsAtEnd && hasWholeTopics
            ? new CutManifest(image, copies)
            : new Error(ErrorCode.InvalidArgument, "the manifest of the backup is malformed");
    }
}
