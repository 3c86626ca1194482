using GoQueue.Contracts.V1;

namespace GoQueue.Cli.Cluster;

/// <summary>Detects outages that stopping a node would cause now, but not after the other nodes have caught up.</summary>
internal static class StopSafety
{
    /// <summary>
    /// Returns whether the partition would reject writes or have no leader. Ignores single-replica partitions, because waiting cannot help
    /// them.
    /// </summary>
    public static bool WouldBecomeUnavailable(PartitionStatus partition, string node)
    {
        int others = partition.InSync.Count(replica => replica != node);
        return partition.Replicas.Count > 1
            && partition.Replicas.Contains(node)
            && others < Math.Max(1, Math.Min(partition.MinInSync, partition.Replicas.Count - 1));
    }

    /// <summary>
    /// Returns whether the other online voters form a majority. Always true with fewer than three voters, because waiting cannot help.
    /// </summary>
    public static bool QuorumHolds(IReadOnlyCollection<Broker> brokers, string node)
    {
        Broker[] voters = [.. brokers.Where(static broker => broker is { HasQuorumRole: true, QuorumRole: QuorumRole.Voter })];
        return voters.Length < 3 || voters.Count(broker => broker.Node != node && broker.State == BrokerState.Online) > voters.Length / 2;
    }

    /// <summary>Returns a voter that is needed for a majority without the node, but lags or has lost its vote. Null if there is none.</summary>
    public static string? FindMissingVote(Quorum quorum, string node)
    {
        QuorumMember[] voters = [.. quorum.Members.Where(static member => member.Role == QuorumRole.Voter)];
        QuorumMember[] others = [.. voters.Where(member => member.Node != node)];
        return voters.Length < 3 || others.Count(static member => member.CaughtUp) > voters.Length / 2
            ? null
            : others.First(static member => !member.CaughtUp).Node;
    }

    /// <summary>Returns whether the node is a voter, and the quorum would lose its majority if all drained nodes stopped.</summary>
    public static bool NeedsVoteOfDrained(IReadOnlyCollection<Broker> brokers, string node)
    {
        Broker[] voters = [.. brokers.Where(static broker => broker is { HasQuorumRole: true, QuorumRole: QuorumRole.Voter })];
        int staying = voters.Count(static broker => broker is { State: BrokerState.Online } and not { Draining: true, Replicas: 0 });
        return staying > 0
            && staying <= voters.Length / 2
            && voters.Any(broker => broker.Node == node && broker.State == BrokerState.Online);
    }
}
