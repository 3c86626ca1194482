using GoQueue.Core;

namespace GoQueue.Kafka.Groups;

/// <summary>
/// Tracks which partitions the member on one connection may own under the consumer protocol (KIP-848). A client reports its partitions
/// only when they change. It therefore never releases a partition that was assigned and revoked between two heartbeats, and does not repeat
/// a release that a failed coordinator lost. Without this state, such a partition stalls for the whole rebalance timeout. Not thread-safe.
/// </summary>
internal sealed class HeartbeatSession
{
    private (string Group, string Member, int Epoch) lastResponse;
    private TopicPartition[]? possiblyOwned;

    public TopicRegex TopicRegex { get; } = new();

    /// <summary>Returns the partitions that the member reports or, without a report, may own. Returns null if they are unknown.</summary>
    public TopicPartition[]? OwnedBy(MemberHeartbeat heartbeat) =>
        heartbeat.Epoch == 0
            ? []
            : heartbeat.Owned ?? (lastResponse == (heartbeat.Group, heartbeat.MemberId, heartbeat.Epoch) ? possiblyOwned : null);

    /// <summary>Records a response. The member may own the assigned partitions until it reports otherwise.</summary>
    public void Record(MemberHeartbeat heartbeat, MemberHeartbeatResult result)
    {
        possiblyOwned = OwnedBy(heartbeat)?.Union(result.Assigned ?? []).ToArray();
        lastResponse = (heartbeat.Group, heartbeat.MemberId, result.Assigned is null ? heartbeat.Epoch : result.Epoch);
    }
}
