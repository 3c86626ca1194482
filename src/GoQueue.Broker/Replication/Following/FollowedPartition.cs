using GoQueue.Broker.PartitionLoops;

namespace GoQueue.Broker.Replication.Following;

/// <summary>A partition's state in a fetcher. Guarded by the fetcher's lock.</summary>
internal sealed class FollowedPartition(PartitionLoop loop)
{
    public PartitionLoop Loop { get; } = loop;

    /// <summary>Whether the partition is queued to send its position.</summary>
    public bool IsDirty { get; set; }

    /// <summary>When the data arrived that the partition is storing; null if there is none.</summary>
    public TimeSpan? FedAt { get; set; }

    /// <summary>Whether the leader's last response said that its own log is corrupt at the next offset.</summary>
    public bool IsBlocked { get; set; }
}
