using GoQueue.Core;

namespace GoQueue.Broker.Operations;

/// <summary>Publishing to and reading from partitions.</summary>
public interface IPartitionRequests
{
    /// <summary>
    /// Validates, sequences and stores one batch, completing according to its acks level. Overload, a full disk and invalid batches are
    /// rejected with no effect. Not cancellable, so that the response always reflects the outcome. Publishes to one partition are stored in
    /// call order.
    /// </summary>
    ValueTask<PublishReceipt> PublishAsync(PublishRequest request);

    /// <summary>
    /// Reads, waiting up to the request's time for the first batch. The caller disposes the result. Errors: UnknownPartition,
    /// OffsetOutOfRange, OffsetNotAvailable (of a follower, or a new leader), NotLeader, LogTruncated, FencedLeaderEpoch,
    /// UnknownLeaderEpoch, CorruptLog, StorageFailure, ShuttingDown.
    /// </summary>
    ValueTask<FetchResult> FetchAsync(FetchRequest request, CancellationToken cancellationToken);

    /// <summary>
    /// Returns the readable range. The end is after every message acknowledged before the call (L11), because the leader first confirms its
    /// leadership (ADR 0013). Errors: UnknownPartition, StorageFailure, NotLeader, OffsetNotAvailable (on a new leader).
    /// </summary>
    ValueTask<Result<PartitionOffsets>> OffsetsAsync(TopicPartition partition, CancellationToken cancellationToken);

    /// <summary>
    /// Like <see cref="OffsetsAsync"/>, but the end offsets follow the last message or transaction marker. For readers that see no other
    /// state records and would otherwise never reach the end. The default implementation returns the whole range.
    /// </summary>
    ValueTask<Result<PartitionOffsets>> MessageRangeAsync(TopicPartition partition, CancellationToken cancellationToken) =>
        OffsetsAsync(partition, cancellationToken);

    /// <summary>
    /// Waits until there may be a message at or after the offset. Also returns on timeout, cancellation or loss of leadership, so the
    /// caller must recheck. Never throws.
    /// </summary>
    async ValueTask WaitForMessagesAsync(TopicPartition partition, Offset from, TimeSpan timeout, CancellationToken cancellationToken)
    {
        try
        {
            (await FetchAsync(new FetchRequest(partition, from, 1, timeout), cancellationToken)).Dispose();
        }
        catch (OperationCanceledException)
        {
            // The caller found messages in another partition.
        }
    }

    /// <summary>
    /// Returns the leader's log start offset without confirming leadership. Errors: UnknownPartition, StorageFailure, NotLeader.
    /// </summary>
    ValueTask<Result<Offset>> LogStartAsync(TopicPartition partition, CancellationToken cancellationToken);

    /// <summary>
    /// First offset whose timestamp is at or after <paramref name="time"/>; <see cref="Offset.None"/> when there is none
    /// (docs/internals/rules.md X1).
    /// </summary>
    ValueTask<Result<Offset>> OffsetForTimeAsync(TopicPartition partition, UnixMillis time, CancellationToken cancellationToken);

    /// <summary>
    /// Runs a feature-specific operation on the leader. The caller disposes the response. Errors: the operation's, UnknownPartition,
    /// NotLeader, StorageFailure.
    /// </summary>
    ValueTask<OperationReply> OperateAsync(TopicPartition partition, PartitionOperation operation, CancellationToken cancellationToken);
}
