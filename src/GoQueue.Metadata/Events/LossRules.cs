using GoQueue.Core;
using GoQueue.Metadata.Brokers;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Topics;

namespace GoQueue.Metadata.Events;

/// <summary>Records possible data loss, and decides which events are reported until an operator clears them (L8).</summary>
public static class LossRules
{
    /// <summary>Returns the events that have not been cleared and whose loss has not been ruled out, oldest first.</summary>
    public static IEnumerable<ClusterEvent> Uncleared(MetadataImage image) =>
        image.Events.Where(happened =>
            happened.Version > image.LossClearedThrough
            && (
                happened.AtRisk is not null
                || (happened.Kind == ClusterEventKind.UnverifiedElection && AwaitsReplica(image, happened))
                || (
                    happened.Kind is ClusterEventKind.ForcedElection or ClusterEventKind.UncleanElection && FollowsLostDisk(image, happened)
                )
            )
        );

    internal static (MetadataImage Image, MetadataOutcome Outcome) Record(MetadataImage image, RecordLossCommand command, long version)
    {
        bool isMetadata = command.Partition == default;
        PartitionImage? partition = null;
        if (!isMetadata && !(image.TryGetPartition(command.Partition, out partition) && partition.Replicas.Contains(command.Node)))
        {
            Error stale = new(ErrorCode.PreconditionFailed, $"{command.Node} is not a replica of partition {command.Partition}");
            return (image, new MetadataOutcome.Refused(stale));
        }

        ClusterEvent lost = new(
            version,
            isMetadata ? ClusterEventKind.MetadataLost : ClusterEventKind.RecordsLost,
            command.Partition,
            command.Node,
            null,
            partition?.LeaderEpoch ?? LeaderEpoch.Zero,
            command.Range
        );

        // Offsets are reused after a loss, so the same range in a later leader epoch may hold other records.
        ClusterEvent? known = image.Events.FirstOrDefault(happened =>
            (happened.Kind, happened.Partition, happened.Leader, happened.AtRisk) == (lost.Kind, lost.Partition, lost.Leader, lost.AtRisk)
            && happened.LeaderEpoch == lost.LeaderEpoch
        );
        return known is null
            ? (image with { Version = version, EventHistory = image.EventHistory.With([lost]) }, new MetadataOutcome.LossRecorded(lost))
            : (image, new MetadataOutcome.LossRecorded(known));
    }

    internal static (MetadataImage Image, MetadataOutcome Outcome) Clear(MetadataImage image, ClearLossCommand command, long version)
    {
        long through = Math.Min(command.Through, image.Version);
        return (
            through > image.LossClearedThrough ? image with { Version = version, LossClearedThrough = through } : image,
            new MetadataOutcome.LossCleared()
        );
    }

    /// <summary>Whether the last replica had lost its disk. No replica can then return to report the lost offsets.</summary>
    private static bool FollowsLostDisk(MetadataImage image, ClusterEvent election) =>
        image.Events.Any(earlier =>
            earlier.Kind == ClusterEventKind.LastReplicaLost
            && earlier.Partition == election.Partition
            && earlier.Version < election.Version
        );

    /// <summary>Whether a replica has been absent since the election. If it has records that the leader lacks, it reports them.</summary>
    private static bool AwaitsReplica(MetadataImage image, ClusterEvent election) =>
        image.TryGetPartition(election.Partition, out PartitionImage? partition)
        && partition.Replicas.Any(node =>
            image.TryGetBroker(node, out BrokerImage? broker) && broker.IsFenced && broker.Epoch.Value < election.Version
        );
}
