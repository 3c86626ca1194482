using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Schemas;
using GoQueue.Metadata.Topics;
using GoQueue.Metadata.Transactions;

namespace GoQueue.Metadata.Recovery;

/// <summary>Avoids the ids and epochs that lost metadata changes may have issued, and that partition logs contain (docs/adr/0070).</summary>
public static class LostIds
{
    /// <summary>A reused producer id would make new messages look like duplicates.</summary>
    private const long ProducerIdGap = 10_000_000;

    /// <summary>A reused schema id would decode stored messages with the wrong schema.</summary>
    internal const int SchemaIdGap = 10_000;

    /// <summary>Returns false if no metadata change can have been lost.</summary>
    public static bool MayHaveSkipped(MetadataImage image) => image.NextProducerId.Value >= ProducerIdGap;

    /// <summary>Returns whether no coordinator will end a transaction that is open in a partition.</summary>
    /// <param name="image">At least as recent as the transaction's first write to the partition.</param>
    public static bool IsOrphan(MetadataImage image, TransactionId open, TopicPartition partition)
    {
        bool isCoordinated =
            image.Transactions.TryGet(open.Producer, out TransactionImage? known)
            && (known.MayWrite(open, partition) || (known.IsEnding && known.Ended == open && known.IsRegistered(partition)));
        return !isCoordinated
            && !image.DeletedTopics.MissedMarkers.Any(missed =>
                missed.Partition == partition && missed.Markers.Producer == open.Producer && missed.Markers.Epoch > open.Epoch
            );
    }

    /// <summary>Returns the lowest producer id that no gap follows. Lost changes may have used later epochs of a lower id.</summary>
    internal static ProducerId FirstTrusted(MetadataImage image) =>
        new(image.Level < FeatureLevel.IdGaps ? 0 : image.NextProducerId.Value - ProducerIdGap);

    internal static MetadataImage Skip(MetadataImage image, long version)
    {
        if (image.Level < FeatureLevel.IdGaps)
        {
            return image;
        }

        SchemaRegistry schemas = image.Schemas;
        return image with
        {
            Version = version,
            CleanRestarts = CleanRestarts.BeforeUnconfirmed(image),
            NextProducerId = new ProducerId(long.CreateSaturating((Int128)image.NextProducerId.Value + ProducerIdGap)),
            Schemas = schemas.With(schemas.Compatibility, schemas.Mode, int.CreateSaturating((long)schemas.NextId + SchemaIdGap)),
        };
    }

    /// <summary>
    /// Returns the first leader epoch of a partition that is added to a topic. It includes the epochs that the topic has skipped, because a
    /// replica can still have the log of a lost partition with the same index.
    /// </summary>
    internal static LeaderEpoch FirstEpochIn(MetadataImage image, TopicImage topic) =>
        image.Level < FeatureLevel.IdGaps
            ? LeaderEpoch.Zero
            : new(
                topic.Partitions.Max(static partition => partition.LeaderEpoch.Value) / PartitionChange.EpochGap * PartitionChange.EpochGap
            );
}
