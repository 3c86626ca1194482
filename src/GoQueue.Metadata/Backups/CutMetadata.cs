using GoQueue.Core;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Transactions;

namespace GoQueue.Metadata.Backups;

/// <summary>Interprets the metadata image of a backup's cut, which decides the outcome of every transaction in the backup.</summary>
public static class CutMetadata
{
    /// <summary>Returns whether the decision that a marker records is in the image. Every decision increments the producer's epoch.</summary>
    public static bool HasDecided(MetadataImage image, TransactionId marker) =>
        image.Transactions.TryGet(marker.Producer, out TransactionImage? known)
            ? marker.Producer == known.ProducerId && marker.Epoch <= known.Epoch
            : marker.Producer.Value < image.NextProducerId.Value;

    /// <summary>Returns the commit markers that are decided but may not be in their partitions yet.</summary>
    public static ILookup<TopicPartition, TransactionId> UnfinishedCommits(MetadataImage image) =>
        image
            .Transactions.Open.SelectMany(static open => MissedMarker.Of(open, static _ => true))
            .Concat(image.DeletedTopics.MissedMarkers)
            .Where(static marker => marker.IsCommit)
            .ToLookup(static marker => marker.Partition, static marker => marker.Markers);

    /// <summary>The logs are read after the image, so their messages can refer to newer schemas.</summary>
    public static MetadataImage WithSchemasOf(MetadataImage image, MetadataImage later) =>
        image with
        {
            Version = later.Version,
            Schemas = later.Schemas,
        };

    /// <summary>Returns the error with which the target cluster would reject the schemas, or None.</summary>
    public static Error CheckSchemas(MetadataImage image, MetadataImage target) =>
        SchemaImport.Merge(target.Schemas, image.Schemas, target.Version).Error;

    /// <summary>Returns the entry that starts or ends a restore. It skips the producer ids that were issued after the cut.</summary>
    public static MetadataImage ProgressEntry(SkippedIds ids, BackupState state, ClusterRole role) =>
        BackupEntries.Of(state with { JobIdBase = ids.JobIdBase }) with
        {
            NextProducerId = ids.NextProducerId,
            Role = role,
        };

    /// <summary>Returns the entries that a restore imports before the topics.</summary>
    /// <param name="hasMessages">Whether the backup has a topic's logs. The offsets in other topics are dropped.</param>
    public static IEnumerable<MetadataImage> Entries(
        MetadataImage image,
        SkippedIds ids,
        Func<TopicId, bool> hasMessages,
        UnixMillis now
    ) =>
        Enum.GetValues<BackupEntryKind>()
            .Where(static kind => kind < BackupEntryKind.Group)
            .SelectMany(kind => EntriesOf(image, kind))
            .Append(ids.ToEntry())
            .Concat(image.Groups.Select(group => BackupEntries.Of(Fence(group, ids.EpochGap, now))))
            .Concat(EntriesOf(image, BackupEntryKind.Offsets).Where(entry => hasMessages(entry.Offsets.All.First().Partition.Topic)));

    private static IEnumerable<MetadataImage> EntriesOf(MetadataImage image, BackupEntryKind kind) =>
        BackupEntries.List(image, kind, string.Empty).Select(static item => item.Entry);

    /// <summary>Cursors and surviving members can have epochs and member numbers from after the cut.</summary>
    private static GroupImage Fence(GroupImage group, int gap, UnixMillis now) =>
        group with
        {
            Epoch = checked(group.Epoch + gap),
            NextMember = checked(group.NextMember + gap),
            LastUsed = now,
        };
}
