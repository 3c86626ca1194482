using GoQueue.Broker.Controller;

namespace GoQueue.Server.Api.Cluster;

/// <summary>Describes cluster health problems with their impact and remedy.</summary>
internal static class HealthProblems
{
    public static IEnumerable<string> Of(ClusterHealth health)
    {
        if (!health.HasController)
        {
            yield return "the metadata quorum has no leader, so metadata cannot be changed; start enough voters for a majority";
        }

        foreach (Core.NodeId node in health.FencedBrokers)
        {
            // A node that reports a problem of its own is running, and that report names the remedy.
            if (!health.NodeProblems.Any(problem => problem.Contains($"node {node} ", StringComparison.Ordinal)))
            {
                yield return $"node {node} is not sending heartbeats: start it, or drain and remove it if it will not return";
            }
        }

        if (health.OfflinePartitions > 0)
        {
            yield return $"{Count(health.OfflinePartitions)} without a leader cannot be read or written: start the nodes that host "
                + "the replicas (partitions?offline=true lists them); if they are running, see `goqueue cluster events`";
        }

        foreach (Core.NodeId node in health.ReplacedDisks)
        {
            yield return $"node {node} has another data directory than the one with the last replica of some partitions: start node {node} "
                + "with its earlier data directory, or force an election if that is lost";
        }

        if (health.UnverifiedPartitions > 0)
        {
            yield return $"{Count(health.UnverifiedPartitions)} without a leader until two restarted replicas have been compared: start "
                + "the other nodes; one replica may lead after replication.restart-wait, unless it is corrupt or lacks committed messages";
        }

        foreach (string problem in health.NodeProblems)
        {
            yield return problem;
        }

        if (health.HasLostRecords)
        {
            yield return PossibleLoss(health);
        }

        if (health.UnderMinInSyncPartitions > 0)
        {
            yield return $"{Count(health.UnderMinInSyncPartitions)} with too few replicas in sync: publishing with acks=all is rejected until more replicas are in sync";
        }

        if (health.PartitionsWithTooFewReplicas > 0)
        {
            yield return $"{Count(health.PartitionsWithTooFewReplicas)} with fewer replicas than the replication factor: start enough nodes "
                + "and run `goqueue cluster reassign start`, or lower the factor with `goqueue topic alter`";
        }

        if (health.UnderReplicatedPartitions - health.PartitionsWithTooFewReplicas is > 0 and int lagging)
        {
            yield return $"{Count(lagging)} with a replica out of sync: wait for the replicas to catch up, or check the unavailable nodes";
        }
    }

    /// <summary>The conditions that need attention although the cluster works.</summary>
    public static IEnumerable<string> Warnings(ClusterHealth health)
    {
        if (health is { PossibleLosses: > 0, HasLostRecords: false })
        {
            yield return PossibleLoss(health);
        }

        if (health.IsMetadataUnconfirmed)
        {
            yield return "the metadata quorum restarted without one of its voters, so changes are lost if another voter has an older copy "
                + "of its disk: start the missing node, or remove it";
        }

        if (health.PendingFormatLevel is { } level)
        {
            yield return $"the upgrade is not finalized, so the features of format level {level} are unavailable: run "
                + "`goqueue cluster finalize-upgrade` when you no longer need to roll back";
        }

        if (health.CriticalRack is { } rack)
        {
            yield return $"the loss of rack {rack} would stop the cluster, because the other racks have no majority of the voters: run "
                + "nodes in at least three racks";
        }

        if (health.CrowdedPartitions is > 0 and int crowded)
        {
            yield return $"the loss of one rack would stop writes to {crowded} {(crowded == 1 ? "partition" : "partitions")} with several "
                + "replicas in that rack: run `goqueue cluster reassign start`";
        }
    }

    private static string PossibleLoss(ClusterHealth health) =>
        $"acknowledged data may have been lost ({health.PossibleLosses} {(health.PossibleLosses == 1 ? "event" : "events")}): see "
        + "`goqueue cluster events`, export the messages with `goqueue cluster export-truncated`, then run `goqueue cluster clear-data-loss`";

    private static string Count(int partitions) => partitions == 1 ? "1 partition" : $"{partitions} partitions";
}
