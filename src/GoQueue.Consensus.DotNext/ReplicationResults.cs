using DotNext.Net.Cluster.Consensus.Raft;
using Replicated = DotNext.Net.Cluster.Consensus.Raft.Result<DotNext.Net.Cluster.Consensus.Raft.ReplicationStatus>;

namespace GoQueue.Consensus.DotNext;

/// <summary>The result of a log read with which DotNext replicates to a member. It is that member's response.</summary>
internal static class ReplicationResults
{
    public static bool Include<TResult>() => typeof(TResult) == typeof(Replicated);

    /// <summary>
    /// Adjusts a member's response to a snapshot notification. The member fetches the snapshot, and DotNext repeats the notification until
    /// the member rejects it as already committed. Only then may DotNext continue after the snapshot. No such response acknowledges the
    /// newest entries.
    /// </summary>
    public static TResult OfSnapshot<TResult>(TResult response, long term)
    {
        if (response is not Replicated result || result.Term > term)
        {
            return response;
        }

        // Makes DotNext repeat the notification.
        HeartbeatResult meant =
            result.Value.Result == HeartbeatResult.Rejected ? HeartbeatResult.Replicated : HeartbeatResult.UnsupportedVersion;
        return (TResult)(object)(result with { Value = result.Value with { Result = meant } });
    }
}
