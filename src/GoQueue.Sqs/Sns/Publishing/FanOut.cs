using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata.Groups;
using GoQueue.Sqs.Serving;
using GoQueue.Sqs.Sns.Filters;
using GoQueue.Sqs.Sns.Relaying;
using GoQueue.Sqs.Sns.Subscriptions;
using GoQueue.Sqs.Sns.Topics;
using GoQueue.Sqs.Wire;

namespace GoQueue.Sqs.Sns.Publishing;

/// <summary>
/// Stores the messages of one request in the queues of all matching subscriptions (ADR 0098), or in the topic's log (ADR 0103). It
/// continues if the caller disconnects.
/// </summary>
internal static class FanOut
{
    private const int MaxConcurrentQueues = 16;

    /// <summary>Large messages go to fewer queues at a time.</summary>
    private const long MaxBytesInFlight = 4 << 20;

    public static readonly Error MemoryFull = new(ErrorCode.Overloaded, "The memory for requests is full. Retry later.");

    /// <summary>How long a topic without a log waits for an unavailable queue.</summary>
    private static readonly TimeSpan RetryTime = TimeSpan.FromSeconds(5);

    /// <summary>Returns the messages as they were published. Only in a topic without a log can single messages fail.</summary>
    /// <exception cref="SqsException">A failure is transient. The SDKs retry only a whole request.</exception>
    public static async Task<List<Notification>> RunAsync(SqsCall call, SnsTopic topic, List<Notification> messages)
    {
        List<Routed> routed = messages.ConvertAll(message => Route(call, topic, message));
        bool hasLog = SnsLogs.IsAvailable(call.Image, topic.Group.Name);
        if (hasLog && topic.IsFifo)
        {
            SqsException.ThrowIfFailed(
                await call.Caller.AdmitPublishAsync(routed.Sum(static one => (long)one.Message.Size * one.Subscriptions.Count))
            );
            return await LogWriter.AppendAsync(call, topic, routed.ConvertAll(static one => EntryOf(one.Message, one.Subscriptions)));
        }

        List<Copy> copies =
        [
            .. from one in routed from subscription in one.Subscriptions select new Copy(call.Broker, subscription, one.Message),
        ];
        try
        {
            await (hasLog ? StoreOrDeferAsync(call, topic, copies) : StoreOrFailAsync(call, topic, copies));
            return messages;
        }
        finally
        {
            call.Broker.CountCopies(topic.Group.Name, copies);
        }
    }

    /// <summary>Selects the matching subscriptions that have a queue or a dead-letter queue.</summary>
    private static Routed Route(SqsCall call, SnsTopic topic, Notification message)
    {
        List<SnsSubscription> matching = [.. topic.Settings.Subscriptions.Where(new FilterInput(message.Body, message.Attributes).Matches)];
        call.Broker.CountCopies(topic.Group.Name, "filtered", topic.Settings.Subscriptions.Count - matching.Count);
        int missing = matching.RemoveAll(one =>
            (Copy.FindQueue(call.Broker, one.Queue) ?? Copy.FindQueue(call.Broker, one.DeadLetterQueue)) is null
        );
        call.Broker.CountCopies(topic.Group.Name, "skipped", missing);
        return new Routed(message, matching);
    }

    private static LogEntry EntryOf(Notification message, IEnumerable<SnsSubscription> subscriptions) =>
        new(message, [.. subscriptions.Select(static one => one.Id)]);

    /// <summary>The log keeps the copies that no queue has stored.</summary>
    private static async Task StoreOrDeferAsync(SqsCall call, SnsTopic topic, List<Copy> copies)
    {
        await StoreAsync(call, copies.FindAll(static copy => copy.IsPending), TimeSpan.Zero);
        if (copies.FindAll(static copy => copy.IsOpen) is [_, ..] open)
        {
            IEnumerable<LogEntry> entries =
                from copy in open
                group copy by copy.Notification.Id into some
                select EntryOf(some.First().Notification, some.Select(static copy => copy.Subscription));
            await LogWriter.AppendAsync(call, topic, [.. entries]);
            open.ForEach(static copy => copy.Outcome = "deferred");
        }
    }

    private static async Task StoreOrFailAsync(SqsCall call, SnsTopic topic, List<Copy> copies)
    {
        // A message that one queue is known to reject goes to no queue.
        SetFailures(call, topic, copies);
        await StoreAsync(call, copies.FindAll(static copy => copy.Notification.Failure is null && copy.IsPending), RetryTime);
        SetFailures(call, topic, copies);
        if (copies.Find(static copy => copy.Notification.Failure is null && copy.IsPending) is { } unavailable)
        {
            throw SnsErrors.Of(SqsErrorCode.ServiceUnavailable.Code, Explain(call, topic, unavailable), 503, unavailable.Error!.Cause);
        }
    }

    private static async Task StoreAsync(SqsCall call, List<Copy> copies, TimeSpan retryTime)
    {
        if (copies.Count == 0)
        {
            return;
        }

        SqsException.ThrowIfFailed(await call.Caller.AdmitPublishAsync(copies.Sum(static copy => (long)copy.Message!.Size)));
        List<Copy>[] bySubscription = [.. copies.GroupBy(static copy => copy.Subscription.Id).Select(static some => some.ToList())];

        // A batch exists twice while it is built.
        long bytesPerQueue = 2 * bySubscription.Max(static some => some.Sum(static copy => copy.Message!.Size + 512L));
        int width = (int)Math.Clamp(MaxBytesInFlight / bytesPerQueue, 1, Math.Min(MaxConcurrentQueues, bySubscription.Length));
        using IDisposable reserved = call.Caller.TryReserve((width + 1) * bytesPerQueue) ?? throw SqsException.From(MemoryFull);
        CopyWriter writer = new(call.Broker, call.Listener.Time) { RetryTime = retryTime };
        int next = -1;
        await TaskWaiting.AllAsync(Enumerable.Range(0, width).Select(_ => WriteNextAsync()));

        async Task WriteNextAsync()
        {
            while (Interlocked.Increment(ref next) is var index && index < bySubscription.Length)
            {
                await writer.WriteAsync(bySubscription[index]);
            }
        }
    }

    private static void SetFailures(SqsCall call, SnsTopic topic, List<Copy> copies)
    {
        foreach (Copy copy in copies.Where(static copy => copy.IsRejected))
        {
            string reason = Explain(call, topic, copy);
            copy.Notification.Failure ??=
                copy.Error!.Code == SqsErrorCode.OverLimit
                    ? SnsErrors.Of(SqsErrorCode.OverLimit.Code, reason, 403, copy.Error.Cause)
                    : SnsErrors.Invalid(reason, copy.Error.Cause);
        }
    }

    /// <summary>The error of a queue can name the queue and its schema, so the publisher must be allowed to describe it.</summary>
    private static string Explain(SqsCall call, SnsTopic topic, Copy copy)
    {
        SnsSubscription subscription = copy.Subscription;
        string queue = copy.IsRedriven && copy.Message is not null ? subscription.DeadLetterQueue! : subscription.Queue;
        string cause = SubscriptionApi.IsVisible(call, queue)
            ? $"Queue {queue}: {copy.Error!.Message}"
            : ErrorCodes.Name(copy.Error!.Cause);
        return $"The subscription {SubscriptionApi.ArnOf(call, topic, subscription)} has not accepted the message. {cause}";
    }

    private readonly record struct Routed(Notification Message, List<SnsSubscription> Subscriptions);
}
