using System.Collections.Frozen;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Quotas;

/// <summary>
/// Limits the logs of SNS topics beside the storage quota of their tenant. A log that used that quota would keep the queues from storing
/// its copies, and could never shrink.
/// </summary>
internal static class SnsLogSpace
{
    /// <summary>One log can reach the size of the quota. Together, the logs that a node leads can reach this multiple.</summary>
    private const int QuotasPerNode = 2;

    /// <summary>Returns the logs that accept no more messages.</summary>
    public static FrozenDictionary<TopicId, Error> FindFull(MetadataImage image, PartitionTable partitions)
    {
        Dictionary<TopicId, Error> full = [];
        foreach (
            IGrouping<string, (TopicImage Log, long Bytes)> logs in Led(image, partitions)
                .GroupBy(one => image.Tenants.OwnerOf(one.Log.Name))
        )
        {
            long limit = image.Quotas.Of(new(QuotaKind.Tenant, logs.Key)).LimitOf(QuotaResource.StoredBytes);
            bool areAllFull = logs.Sum(static one => one.Bytes) / QuotasPerNode >= limit;
            foreach ((TopicImage log, _) in logs.Where(one => limit > 0 && (areAllFull || one.Bytes >= limit)))
            {
                full[log.Id] = new Error(
                    ErrorCode.QuotaExceeded,
                    $"the storage quota of the tenant leaves no space in the log {log.Name}; restore the queues for which copies wait, or ask an admin to raise the quota"
                );
            }
        }

        return full.ToFrozenDictionary();
    }

    private static IEnumerable<(TopicImage Log, long Bytes)> Led(MetadataImage image, PartitionTable partitions)
    {
        foreach (
            PartitionLoop loop in partitions.Loops.Where(static one => one.LeadingEpoch != LeaderEpoch.None && SnsLogs.IsLog(one.Topic))
        )
        {
            if (image.TryGetTopic(loop.Partition.Topic, out TopicImage? log))
            {
                yield return (log, loop.SizeBytes);
            }
        }
    }
}
