using System.Collections.Immutable;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Tiering;
using GoQueue.Core;
using GoQueue.Metadata.Topics;
using GoQueue.Partitions;
using GoQueue.Partitions.Cursors;
using GoQueue.Partitions.Lanes;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>The operations that features can use on a locally led partition. Thread-safe.</summary>
internal interface ILeaderPartition
{
    TopicPartition Partition { get; }

    TopicSettings Topic { get; }

    /// <summary>None while this node does not lead it.</summary>
    LeaderEpoch LeadingEpoch { get; }

    /// <summary>Everything below may be read.</summary>
    Offset HighWatermark { get; }

    /// <inheritdoc cref="ReplicaStatus.KnowsEnd"/>
    bool KnowsEnd { get; }

    /// <summary>The last stable offset. No transaction is open below it, so groups may read up to it.</summary>
    Offset StableEnd { get; }

    Offset LogStart { get; }

    /// <summary>The offset that the next record will get.</summary>
    Offset LogEnd { get; }

    /// <summary>Only state records follow this offset.</summary>
    Offset EndOfMessages { get; }

    /// <summary>Changes whenever compaction has removed records.</summary>
    int Compactions { get; }

    /// <summary>The index of readable messages by priority.</summary>
    LanePart Lanes { get; }

    /// <summary>Reads leased messages, including those that retention or compaction has removed.</summary>
    LeasedBatches Leased { get; }

    /// <summary>Deliveries use only its thread-safe members.</summary>
    LeaderRetention Retention { get; }

    /// <summary>Reads the offsets that are only in the object store.</summary>
    TieredFetches Tiered { get; }

    /// <summary>The cursors of the groups that have purged delayed messages.</summary>
    ImmutableSortedDictionary<GroupId, GroupCursor> PurgingCursors { get; }

    /// <summary>Reads the partition state on the partition loop. Returns an error if the partition has failed or is closed.</summary>
    Task<Result<T>> InspectAsync<T>(Func<PartitionState, T> look);

    /// <summary>Returns why a write would be rejected now, or null: the cluster is frozen, or too few replicas are in sync.</summary>
    string? CheckWritable();

    /// <summary>Whether the ISR is below its minimum, so that nothing commits until a follower joins.</summary>
    bool LacksReplicas { get; }

    /// <inheritdoc cref="SynchronizedReplica.AbandonedWrites"/>
    int AbandonedWrites { get; }

    /// <summary>Appends state records decided in the given leader epoch and completes on commit. Takes ownership of the batch.</summary>
    /// <param name="sharesCommit">See <see cref="PublishOperation.SharesCommit"/>.</param>
    ValueTask<PublishReceipt> AppendStateAsync(SharedBuffer batch, LeaderEpoch decidedIn, bool sharesCommit = false);

    /// <summary>
    /// Confirms that this node led the partition in the epoch at some time after the call. Call before returning leader-only state: a stale
    /// leader would redeliver messages acknowledged at its successor (ADR 0013).
    /// </summary>
    Task<bool> ProveLeadershipAsync(LeaderEpoch epoch);

    /// <summary>Returns whether a commit proves that every replica followed this leader after the monotonic time.</summary>
    bool WasFollowedAfter(LeaderEpoch epoch, TimeSpan moment);

    /// <summary>Returns the start and end offsets after confirming leadership.</summary>
    ValueTask<Result<PartitionOffsets>> OffsetsAsync(CancellationToken cancellationToken);

    ValueTask<FetchResult> FetchAsync(FetchRequest request, CancellationToken cancellationToken);

    /// <summary>
    /// Waits until the record at the position may be committed. Also returns on timeout, cancellation or loss of leadership.
    /// </summary>
    ValueTask WaitForCommitAsync(Offset position, TimeSpan timeout, CancellationToken cancellationToken);

    /// <summary>
    /// Waits until groups may have messages at or after the position. Also returns on timeout, cancellation or loss of leadership.
    /// </summary>
    ValueTask WaitForMessagesAsync(Offset position, TimeSpan timeout, CancellationToken cancellationToken);
}
