using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Replication;

namespace GoQueue.Broker.Replication.Serving;

/// <summary>One partition in a follower's session. Guarded by the session's lock.</summary>
internal sealed class SessionPartition(FollowerSession session, PartitionLoop loop) : IReplicaWatcher
{
    public PartitionLoop Loop { get; } = loop;

    /// <summary>The follower's newest position.</summary>
    public FetchPosition Position { get; set; }

    /// <summary>Whether the position awaits a response, which is sent when data is available.</summary>
    public bool IsArmed { get; set; }

    /// <summary>Whether the partition is in the session's queue of partitions with data.</summary>
    public bool IsReady { get; set; }

    /// <summary>Whether the partition is queued for a high watermark or log start update.</summary>
    public bool HasMarkUpdate { get; set; }

    /// <summary>Whether the reassignment throttle holds back the partition's data until the session's timer fires.</summary>
    public bool IsHeld { get; set; }

    /// <summary>The high watermark, promised start and log start last sent to the follower.</summary>
    public LeaderMarks Sent { get; set; } = LeaderMarks.None;

    void IReplicaWatcher.Appended() => session.Appended(this);

    void IReplicaWatcher.HighWatermarkMoved() => session.HighWatermarkMoved(this);

    void IReplicaWatcher.LeadershipEnded() => session.LeadershipEnded(this);
}
