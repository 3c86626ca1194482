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
            yield return $"node {node} is not sending heartbeats: start it, or drain and remove it if it will not return";
        }

        if (health.OfflinePartitions > 0)
        {
            yield return $"{Count(health.OfflinePartitions)} without a leader cannot be read or written: start the nodes that host the replicas (partitions?offline=true lists them)";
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

    private static string Count(int partitions) => partitions == 1 ? "1 partition" : $"{partitions} partitions";
}
