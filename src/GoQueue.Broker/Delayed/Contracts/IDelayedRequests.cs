using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Delayed;

/// <summary>Messages that are published now and delivered later, wherever their partition is led.</summary>
public interface IDelayedRequests
{
    /// <summary>The time from which a delay counts: of this node, or of the cluster when this node's clock is wrong.</summary>
    UnixMillis Now { get; }

    /// <summary>The same, but what it schedules, cancels and moves takes effect when the transaction is committed.</summary>
    IDelayedRequests In(ProducerIdentity transaction);

    /// <summary>The same, but what it schedules names its producer, and the history of what it cancels and moves says who did it.</summary>
    IDelayedRequests By(ChangeAuthor author);

    /// <summary>
    /// Stores the messages; committed when it is answered. One with a schedule key (<see cref="Core.Records.DelayHeaders.ScheduleKey"/>) takes the place of what waits under it in the partition. The receipt's offset names the first of them, the others follow it. Codes: those of a publish.
    /// </summary>
    /// <param name="knownPartitions">As of a <see cref="PublishRequest"/>: when others have some of the keys by now, nothing is stored, the code is PreconditionFailed, and the receipt names messages that are there already.</param>
    ValueTask<PublishReceipt> ScheduleAsync(TopicPartition partition, IReadOnlyList<DelayedMessage> messages, int knownPartitions = 0);

    /// <summary>The next messages of a topic that are due, by their time.</summary>
    ValueTask<Result<WaitingMessages>> ListAsync(TopicImage topic, int maxMessages, CancellationToken cancellationToken);

    /// <summary>Those of one partition that are due behind the one that is due at <paramref name="after"/> with the offset <paramref name="last"/>, by their time. Read on until none comes: an answer has a bound in bytes, too.</summary>
    ValueTask<Result<WaitingMessages>> ListAsync(TopicPartition partition, UnixMillis after, Offset last, int maxMessages, CancellationToken cancellationToken);

    /// <summary>How many of a topic wait and were delivered, and how late.</summary>
    ValueTask<Result<DelayFigures>> DescribeAsync(TopicImage topic, CancellationToken cancellationToken);

    /// <summary>One message. Codes: AlreadyDelivered.</summary>
    ValueTask<Result<WaitingMessage>> GetAsync(TopicPartition partition, Offset offset, CancellationToken cancellationToken);

    /// <summary>The message that waits under a schedule key, in whichever partition. Codes: InvalidArgument, AlreadyDelivered (it was, or there never was one).</summary>
    ValueTask<Result<WaitingMessage>> FindAsync(TopicImage topic, string scheduleKey, CancellationToken cancellationToken);

    /// <summary>Cancels or moves what waits under a schedule key: by its position, which is looked up again when another message took its place meanwhile. Codes: as for finding it.</summary>
    ValueTask<Error> ChangeAsync(TopicImage topic, string scheduleKey, Func<TopicPartition, Offset, ValueTask<Error>> change, CancellationToken cancellationToken);

    /// <summary>The message is never delivered once this is answered. Repeating it is answered like the first time. Codes: AlreadyDelivered.</summary>
    ValueTask<Error> CancelAsync(TopicPartition partition, Offset offset, CancellationToken cancellationToken);

    /// <summary>The message is delivered at another time, under the same offset until then. Codes: AlreadyDelivered.</summary>
    ValueTask<Error> MoveAsync(TopicPartition partition, Offset offset, UnixMillis deliverAt, CancellationToken cancellationToken);
}
