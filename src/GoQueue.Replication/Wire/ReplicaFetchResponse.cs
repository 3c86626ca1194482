using GoQueue.Core;

namespace GoQueue.Replication.Wire;

/// <summary>The header of a replica fetch response. The entries' data follows it, in entry order.</summary>
/// <param name="Error">
/// A session-level error: PreconditionFailed (unknown session or lost request; open a new session), StaleBrokerEpoch or ShuttingDown.
/// </param>
/// <param name="Entries">Partitions with data, a divergence, an error or a new high watermark.</param>
public sealed record ReplicaFetchResponse(ErrorCode Error, long Session, int Sequence, IReadOnlyList<PartitionFetched> Entries);

/// <summary>The response entry for one partition.</summary>
/// <param name="DataBytes">The length of the entry's batches after the header; 0 if it has no data.</param>
public readonly record struct PartitionFetched(TopicPartition Partition, PartitionFetchResponse Response, int DataBytes)
{
    /// <summary>
    /// Whether this entry consumes the fetch position. The leader then sends nothing for the partition until it gets a new one.
    /// </summary>
    public bool IsFinal => DataBytes > 0 || Response.OffersSegment || Response.Error != ErrorCode.None || !Response.Diverging.IsUndefined;
}
