using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Metadata.Topics;
using GoQueue.Partitions;
using GoQueue.Partitions.Lanes;

namespace GoQueue.Broker.Delivery;

/// <summary>What a feature may do with a partition that this node leads. Any thread.</summary>
internal interface ILeaderPartition
{
    TopicPartition Partition { get; }

    TopicSettings Topic { get; }

    /// <summary>None while this node does not lead it.</summary>
    LeaderEpoch LeadingEpoch { get; }

    /// <summary>Everything below may be read.</summary>
    Offset HighWatermark { get; }

    /// <summary>Everything below may be given to groups: no transaction is open there.</summary>
    Offset StableEnd { get; }

    Offset LogStart { get; }

    /// <summary>Everything appended is below.</summary>
    Offset LogEnd { get; }

    /// <summary>Where the messages of each priority are, of all that may be read.</summary>
    LanePart Lanes { get; }

    /// <summary>Looks at the fold inside a turn. The refusal, when the partition has failed or is closed.</summary>
    Task<Result<T>> InspectAsync<T>(Func<PartitionState, T> look);

    /// <summary>Appends state records that were decided under a leadership; answered when they are committed. Takes over the batch.</summary>
    ValueTask<PublishReceipt> AppendStateAsync(SharedBuffer batch, LeaderEpoch decidedIn);

    /// <summary>
    /// Whether this node led the partition in that epoch at some time after the call. To be asked before a consumer is told what only the newest leader knows: one that was deposed and
    /// has not heard of it would hand out again what was acknowledged at the next (ADR 0013).
    /// </summary>
    Task<bool> ProveLeadershipAsync(LeaderEpoch epoch);

    /// <summary>Where the partition begins and ends, proved like that.</summary>
    ValueTask<Result<PartitionOffsets>> OffsetsAsync(CancellationToken cancellationToken);

    ValueTask<FetchResult> FetchAsync(FetchRequest request, CancellationToken cancellationToken);

    /// <summary>Returns when the record at the position may be committed, when the time is over, when this node ceases to lead, or when the token is cancelled.</summary>
    ValueTask WaitForCommitAsync(Offset position, TimeSpan timeout, CancellationToken cancellationToken);

    /// <summary>As the other, when there may be something for groups at or behind the position.</summary>
    ValueTask WaitForMessagesAsync(Offset position, TimeSpan timeout, CancellationToken cancellationToken);
}
