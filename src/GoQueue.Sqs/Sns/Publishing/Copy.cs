using GoQueue.Metadata.Groups;
using GoQueue.Sqs.Messages;
using GoQueue.Sqs.Queues;
using GoQueue.Sqs.Serving;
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
    private readonly SqsCall call;

    /// <summary>Why a queue has finally rejected the copy, or null.</summary>
    private SqsException? rejection;

    private bool isStored;

    public Copy(SqsCall call, SnsSubscription subscription, Notification notification)
    {
        this.call = call;
        Subscription = subscription;
        Notification = notification;
        Address();
    }

    public SnsSubscription Subscription { get; }

    public Notification Notification { get; }

    /// <summary>The message for the current queue; null if no queue is left.</summary>
    public OutgoingMessage? Message { get; private set; }

    /// <summary>Whether the subscribed queue is no longer a candidate.</summary>
    public bool IsRedriven { get; private set; }

    public bool IsPending => Message is not null && !isStored;

    public bool IsRejected => Message is null && rejection is not null;

    /// <summary>The last failure in the current queue, or else the rejection of an earlier queue.</summary>
    public SqsException? Error => Message?.Failure ?? rejection;

    /// <summary>The label of the copy in the metrics.</summary>
    public string Result =>
        isStored ? (IsRedriven ? "redriven" : "published")
        : IsPending || IsRejected ? "failed"
        : "skipped";

    public void MarkStored() => isStored = true;

    /// <summary>Gives up the current queue.</summary>
    /// <param name="reason">Null if the queue does not exist.</param>
    public void Divert(SqsException? reason)
    {
        rejection ??= reason;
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
        string topic = IsRedriven ? Subscription.DeadLetterQueue! : Subscription.Queue;
        if (SqsQueue.Find(call.Image, call.Caller.ToExternal(topic), topic) is not { } queue)
        {
            Divert(null);
            return;
        }

        OutgoingMessage message = Message = Notification.CopyFor(Subscription, queue, IsRedriven);
        message.Route(call.Broker.Writable, Notification.IsFirstAttempt);
        if (BatchEntries.Try(() => message.Validate(isBatch: false)) is { } invalid)
        {
            Divert(invalid);
        }
    }
}
