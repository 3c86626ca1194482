using GoQueue.Core;
using GoQueue.Replication;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>A consistent snapshot of a replica's state.</summary>
internal readonly record struct ReplicaStatus
{
    public required ReplicaRole Role { get; init; }

    /// <summary>The partition metadata that the replica has applied.</summary>
    public required PartitionView View { get; init; }

    /// <summary>The error for publishes and leader-only reads; None on the leader.</summary>
    public required Error NotLeaderError { get; init; }

    /// <summary>The log end offset, including data that is not yet durable. Followers may fetch up to here.</summary>
    public required Offset LogEnd { get; init; }

    /// <summary>All records below this offset satisfy the topic's flush mode.</summary>
    public required Offset DurableEnd { get; init; }

    /// <summary>Everything below is committed.</summary>
    public required Offset HighWatermark { get; init; }

    /// <summary>The end of the readable range. Equals the high watermark unless a test injects a bug.</summary>
    public required Offset ReadableEnd { get; init; }

    /// <summary>
    /// The last stable offset, which limits read-committed consumers. No transaction is open below it (docs/internals/rules.md RC1).
    /// </summary>
    public required Offset StableEnd { get; init; }

    /// <summary>False on a non-leader, and on a new leader that does not yet know how much its predecessor exposed (R8).</summary>
    public required bool KnowsEnd { get; init; }

    /// <summary>The locally known log start offset. The true value may be higher.</summary>
    public required Offset LogStart { get; init; }

    /// <summary>
    /// False on a non-leader, and on a new leader that does not yet know the log start that its predecessor reported (ADR 0017).
    /// </summary>
    public required bool KnowsStart { get; init; }

    /// <summary>The lowest log start offset that this replica would report as leader.</summary>
    public required Offset PromisedStart { get; init; }

    /// <summary>The start that this follower must promise next, or None.</summary>
    public required Offset DuePromise { get; init; }

    /// <summary>Odd during truncation, when a read may mix old and new records and the epochs may not match the log end.</summary>
    public required int TruncationVersion { get; init; }

    /// <summary>The current leader epoch, in either role.</summary>
    public LeaderEpoch Epoch => View.LeaderEpoch;

    /// <summary>None while this replica does not lead.</summary>
    public LeaderEpoch LeadingEpoch => Role == ReplicaRole.Leader ? Epoch : LeaderEpoch.None;

    /// <summary>Null while this replica does not follow.</summary>
    public LeaderEpoch? FollowedEpoch => Role == ReplicaRole.Follower ? Epoch : null;

    public bool IsTruncating => TruncationVersion % 2 != 0;
}
