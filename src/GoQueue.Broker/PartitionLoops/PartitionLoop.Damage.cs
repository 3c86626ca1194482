using GoQueue.Core;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>Corruption detected during open, a read or a write.</summary>
internal sealed partial class PartitionLoop
{
    private volatile bool mustReopen;

    /// <summary>Whether this replica is corrupt and the partition has other replicas. Thread-safe.</summary>
    public bool IsDamaged => !DamagedAt.IsNone && Status.View.Replicas.Count > 1;

    /// <summary>
    /// Whether the log must be reopened to recover its contents (<see cref="PartitionTable.RequestDirectoryCheck"/>). Set when its active
    /// file was truncated externally, or when memory or file handles ran out during a turn. Thread-safe.
    /// </summary>
    public bool MustReopen => HasFailed && mustReopen;

    /// <summary>Whether this follower must resend its position because the leader does not know about the corruption.</summary>
    public bool MustReportDamage => IsDamaged && Synchronized.IsDamageUnreported;

    /// <summary>The first corrupt offset in the retained log; None if none is known.</summary>
    public Offset DamagedAt => partitionLog.FirstCorruptOffset;
}
