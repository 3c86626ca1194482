using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Delayed;

/// <summary>Delayed-message operations, routed to the partition leaders.</summary>
public interface IDelayedRequests
{
    /// <summary>The time from which delays count: local time, or cluster time if the local clock is skewed.</summary>
    UnixMillis Now { get; }

    /// <summary>Returns a view whose schedule, cancel and move operations take effect when the transaction commits.</summary>
    IDelayedRequests In(ProducerIdentity transaction);

    /// <summary>Returns a view that records the author on scheduled messages and in the traces of cancelled or moved ones.</summary>
    IDelayedRequests By(ChangeAuthor author);

    /// <summary>
    /// Stores the messages and completes on commit. A message with a schedule key (<see cref="Core.Records.DelayHeaders.ScheduleKey"/>)
    /// replaces the partition's pending message with that key. The messages get consecutive offsets, starting at the receipt's. Errors:
    /// those of a publish.
    /// </summary>
    /// <param name="knownPartitions">
    /// See <see cref="PublishRequest"/>. If some keys have moved to other partitions, nothing is stored, the error is PreconditionFailed,
    /// and the receipt lists the duplicates.
    /// </param>
    ValueTask<PublishReceipt> ScheduleAsync(TopicPartition partition, IReadOnlyList<DelayedMessage> messages, int knownPartitions = 0);

    /// <summary>Lists a topic's next pending messages by due time.</summary>
    ValueTask<Result<WaitingMessages>> ListAsync(TopicImage topic, int maxMessages, CancellationToken cancellationToken);

    /// <summary>
    /// Lists a partition's pending messages by due time, starting after due time <paramref name="after"/> and offset
    /// <paramref name="last"/>. Responses are also limited in bytes, so page until one is empty.
    /// </summary>
    ValueTask<Result<WaitingMessages>> ListAsync(
        TopicPartition partition,
        UnixMillis after,
        Offset last,
        int maxMessages,
        CancellationToken cancellationToken
    );

    /// <summary>Returns a topic's pending count, delivered count and lateness.</summary>
    ValueTask<Result<DelayStats>> DescribeAsync(TopicImage topic, CancellationToken cancellationToken);

    /// <summary>Gets one pending message. Errors: AlreadyDelivered.</summary>
    ValueTask<Result<WaitingMessage>> GetAsync(TopicPartition partition, Offset offset, CancellationToken cancellationToken);

    /// <summary>
    /// Finds the pending message with a schedule key in any partition. Errors: InvalidArgument, AlreadyDelivered (also if it never
    /// existed).
    /// </summary>
    ValueTask<Result<WaitingMessage>> FindAsync(TopicImage topic, string scheduleKey, CancellationToken cancellationToken);

    /// <summary>
    /// Cancels or moves the message with a schedule key. Repeats the lookup if the message is replaced concurrently. Errors: those of
    /// <c>FindAsync</c>.
    /// </summary>
    ValueTask<Error> ChangeAsync(
        TopicImage topic,
        string scheduleKey,
        Func<TopicPartition, Offset, ValueTask<Error>> change,
        CancellationToken cancellationToken
    );

    /// <summary>Cancels a message, which is never delivered after this succeeds. Idempotent. Errors: AlreadyDelivered.</summary>
    ValueTask<Error> CancelAsync(TopicPartition partition, Offset offset, CancellationToken cancellationToken);

    /// <summary>Changes a message's delivery time. It keeps its offset until delivery. Errors: AlreadyDelivered.</summary>
    ValueTask<Error> MoveAsync(TopicPartition partition, Offset offset, UnixMillis deliverAt, CancellationToken cancellationToken);
}
