using GoQueue.Core;

namespace GoQueue.Replication.Wire;

/// <summary>
/// An incremental fetch request from a follower. It lists only the partitions whose position changed since the previous request.
/// </summary>
/// <param name="Session">The session id assigned by the leader. 0 opens a new session; the request must then list every partition.</param>
/// <param name="Sequence">
/// The request number within the session, from 0. After a gap, which means a lost request, the leader rejects the session.
/// </param>
/// <param name="BrokerEpoch">The follower's registration (R6).</param>
/// <param name="MaxWaitMillis">The long-poll time; 0 returns immediately.</param>
/// <param name="MaxBytes">The data limit of the response. The first partition's first batch is returned whole regardless.</param>
/// <param name="Positions">
/// The new fetch positions. The leader responds to each at most once with data, a divergence or an error, and then waits for the next
/// position.
/// </param>
/// <param name="Forgotten">Partitions that leave the session.</param>
public sealed record ReplicaFetchRequest(
    long Session,
    int Sequence,
    BrokerEpoch BrokerEpoch,
    int MaxWaitMillis,
    int MaxBytes,
    IReadOnlyList<PartitionPosition> Positions,
    IReadOnlyList<TopicPartition> Forgotten
)
{
    /// <summary>Whether the leader may offer a sealed segment instead of data.</summary>
    public bool TakesOffers { get; init; }
}

/// <summary>A follower's fetch position in one partition.</summary>
public readonly record struct PartitionPosition(TopicPartition Partition, FetchPosition Position);
