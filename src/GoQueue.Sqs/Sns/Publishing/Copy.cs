using GoQueue.Broker;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Tenants;
using GoQueue.Sqs.Messages;
using GoQueue.Sqs.Queues;
using GoQueue.Sqs.Wire;

namespace GoQueue.Sqs.Sns.Publishing;

/// <summary>One message for one matching subscription.</summary>
/// <remarks>
/// <code>
/// The queue         Without a dead-letter queue    With one
/// stores it         published                      published
/// rejects it        rejected                       redriven, or rejected if that queue rejects it or does not exist
/// does not exist    skipped                        redriven; rejected if that queue rejects it; skipped if it does not exist
/// is unavailable    pending                        pending
/// </code>
/// </remarks>
internal sealed class Copy
{
    private readonly BrokerApi broker;

    public Copy(BrokerApi broker, SnsSubscription subscription, Notification notification)
    {
        this.broker = broker;
        Subscription = subscription;
        Notification = notification;
        Address();
    }

    public SnsSubscription Subscription { get; }

    public Notification Notification { get; }

    /// <summary>The message for the current queue; null if no queue is left.</summary>
    public OutgoingMessage? Message { get; private set; }

    /// <summary>The message for the first queue that has finally rejected the copy, or null.</summary>
    public OutgoingMessage? Rejected { get; private set; }

    /// <summary>Whether the subscribed queue is no longer a candidate.</summary>
    public bool IsRedriven { get; private set; }

    public bool IsPending => Message is not null && Outcome is null;

    public bool IsRejected => Message is null && Rejected is not null && Outcome is null;

    /// <summary>Whether the copy still needs a queue or a dead-letter topic.</summary>
    public bool IsOpen => IsPending || IsRejected;

    /// <summary>The last failure in the current queue, or else the rejection of an earlier queue.</summary>
    public SqsException? Error => Message?.Failure ?? Rejected?.Failure;

    /// <summary>The label of a finished copy in the metrics.</summary>
    public string? Outcome { get; set; }

    /// <summary>The label of the copy in the metrics.</summary>
    public string Result => Outcome ?? (IsOpen ? "failed" : "skipped");

    public static SqsQueue? FindQueue(BrokerApi broker, string? topic) =>
        topic is null ? null : SqsQueue.Find(broker.Metadata.Image, TenantName.Unqualified(topic), topic);

    public void MarkStored() => Outcome = IsRedriven ? "redriven" : "published";

    /// <summary>Gives up the current queue, which has failed the message or does not exist.</summary>
    public void Divert()
    {
        Rejected ??= Message;
        Message = null;
        if (!IsRedriven && Subscription.DeadLetterQueue is not null)
        {
            IsRedriven = true;
            Address();
        }
    }

    /// <summary>Builds the message for the current queue from this node's metadata, which must be current.</summary>
    public void Address()
    {
        SqsQueue? queue = FindQueue(broker, IsRedriven ? Subscription.DeadLetterQueue : Subscription.Queue);
        Message = queue is null ? null : Notification.CopyFor(Subscription, queue, IsRedriven, broker.NewId());
        if (Message is { } message)
        {
            message.Route(broker.Writable, Notification.IsFirstAttempt);
            message.Failure = BatchEntries.Try(() => message.Validate(isBatch: false));
        }

        if (Message is not { Failure: null })
        {
            Divert();
        }
    }
}
