using GoQueue.Core;
using GoQueue.Metadata.Groups;
using GoQueue.Sqs.Messages;
using GoQueue.Sqs.Queues;
using GoQueue.Sqs.Serving;
using GoQueue.Sqs.Wire;

namespace GoQueue.Sqs.Sns.Publishing;

/// <summary>One valid message of an SNS topic, and the copies that queues receive of it.</summary>
internal sealed record Notification(byte[] Body, MessageAttribute[] Attributes)
{
    private Envelope? envelope;

    public required Guid Id { get; init; }

    /// <summary>The same for all requests that publish this message, so that it is stored once.</summary>
    public required Guid Identity { get; init; }

    public required UnixMillis Time { get; init; }

    public required string TopicArn { get; init; }

    /// <summary>See <see cref="ISqsCaller.Endpoint"/>.</summary>
    public required string Endpoint { get; init; }

    public required string SignatureVersion { get; init; }

    public required string? Subject { get; init; }

    public required string? Group { get; init; }

    public required string? DeduplicationId { get; init; }

    public required ISqsSender Sender { get; init; }

    /// <summary>The sequence number in a FIFO topic; 0 in a standard topic.</summary>
    public required long Sequence { get; init; }

    /// <summary>Whether no earlier request can have published this message.</summary>
    public bool IsFirstAttempt { get; init; }

    /// <summary>The size that the limits of SNS refer to; 0 for a message from the log.</summary>
    public int RequestSize { get; init; }

    /// <summary>The size that the limits of a queue refer to.</summary>
    public int Size => Body.Length + Attributes.Sum(static attribute => attribute.Size);

    public bool IsFifo => Sequence > 0;

    /// <summary>Why a matching subscription has no copy, or null. Only a topic without a log fails single messages.</summary>
    public SqsException? Failure { get; set; }

    /// <param name="isRedriven">Whether the queue is the dead-letter queue, which several subscriptions can share.</param>
    public OutgoingMessage CopyFor(SnsSubscription subscription, SqsQueue queue, bool isRedriven, Guid id) =>
        new(
            queue,
            subscription.IsRaw ? Body : (envelope ??= new Envelope(this)).For(subscription),
            subscription.IsRaw ? Attributes : [],
            queue.IsFifo || !IsFifo ? Group : null,
            queue.IsFifo ? DeduplicationId : null
        )
        {
            Id = id.ToString(),
            Sender = Sender,
            PublishedSize = Size,
            CopyId = isRedriven ? $"sns {Identity:N} {subscription.Id:N}" : $"sns {Identity:N}",
        };

    public void WriteResult(ResponseWriter to)
    {
        to.Write("MessageId", Id.ToString());
        to.Write("SequenceNumber", IsFifo ? ReceivedMessage.SequenceNumberOf(new Offset(Sequence)) : null);
    }
}
