using GoQueue.Client.Telemetry;
using GoQueue.Client.Transport;
using GoQueue.Contracts.V1;
using GoQueue.Core;
using Google.Protobuf;

namespace GoQueue.Client;

/// <summary>
/// Messages that are published now and delivered later. They are stored and replicated at once, and readers see them when they are due: once, with a new offset and the timestamp of
/// that moment. Every method makes one call within <see cref="GoQueueClientOptions.RequestTimeout"/>, at any node, and is safe to use from any thread. Failures are <see cref="GoQueueException"/>.
/// </summary>
/// <remarks>
/// Publishing is not repeated when nobody knows whether it succeeded (OutcomeUnknown, Timeout): that may deliver the message twice. Messages with a <see cref="ProducerMessage.MessageId"/> are safe to repeat within the
/// topic's deduplication window, and so are repeated.
/// </remarks>
public sealed class GoQueueDelayed
{
    private const string Service = "/goqueue.v1.Delayed/";

    private const int MostListed = 10_000;

    private readonly ClusterCaller caller;

    internal GoQueueDelayed(ClusterCaller caller)
    {
        this.caller = caller;
    }

    /// <summary>Publishes a message that is delivered after a time.</summary>
    /// <param name="topic">Name of the topic.</param>
    /// <param name="message">The message.</param>
    /// <param name="delay">Counted by the clock of the server, from when it takes the message.</param>
    /// <param name="cancellationToken">Stops waiting; the message may be stored all the same.</param>
    public async Task<DelayedReport> PublishAsync(string topic, ProducerMessage message, TimeSpan delay, CancellationToken cancellationToken = default) =>
        (await PublishAsync(topic, [message], delay, cancellationToken).ConfigureAwait(false))[0];

    /// <summary>Publishes a message that is delivered at a time; one that has passed means at once.</summary>
    /// <param name="topic">Name of the topic.</param>
    /// <param name="message">The message.</param>
    /// <param name="deliverAt">Not before.</param>
    /// <param name="cancellationToken">Stops waiting; the message may be stored all the same.</param>
    public async Task<DelayedReport> PublishAsync(string topic, ProducerMessage message, DateTimeOffset deliverAt, CancellationToken cancellationToken = default) =>
        (await PublishAsync(topic, [message], deliverAt, cancellationToken).ConfigureAwait(false))[0];

    /// <summary>Publishes several messages that are delivered after a time. When the call fails, some of them may be stored.</summary>
    /// <param name="topic">Name of the topic.</param>
    /// <param name="messages">1 to 10000. The partition of the first counts for all.</param>
    /// <param name="delay">Counted by the clock of the server, from when it takes the messages.</param>
    /// <param name="cancellationToken">Stops waiting; the messages may be stored all the same.</param>
    public Task<IReadOnlyList<DelayedReport>> PublishAsync(string topic, IReadOnlyList<ProducerMessage> messages, TimeSpan delay, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(delay, TimeSpan.Zero);
        return SendAsync(topic, messages, static (message, millis) => message.DelayMs = millis, (long)Math.Ceiling(delay.TotalMilliseconds), cancellationToken);
    }

    /// <summary>Publishes several messages that are delivered at one time. When the call fails, some of them may be stored.</summary>
    /// <param name="topic">Name of the topic.</param>
    /// <param name="messages">1 to 10000. The partition of the first counts for all.</param>
    /// <param name="deliverAt">Not before.</param>
    /// <param name="cancellationToken">Stops waiting; the messages may be stored all the same.</param>
    public Task<IReadOnlyList<DelayedReport>> PublishAsync(string topic, IReadOnlyList<ProducerMessage> messages, DateTimeOffset deliverAt, CancellationToken cancellationToken = default) =>
        SendAsync(topic, messages, static (message, millis) => message.DeliverAtMs = millis, Millis(deliverAt), cancellationToken);

    /// <summary>Publishes several messages, each of which is delivered at a time of its own. When the call fails, some of them may be stored.</summary>
    /// <param name="topic">Name of the topic.</param>
    /// <param name="messages">1 to 10000, with the time before which each is not delivered. The partition of the first counts for all.</param>
    /// <param name="cancellationToken">Stops waiting; the messages may be stored all the same.</param>
    public Task<IReadOnlyList<DelayedReport>> PublishAsync(string topic, IReadOnlyList<(ProducerMessage Message, DateTimeOffset DeliverAt)> messages, CancellationToken cancellationToken = default) =>
        SendAsync(topic, messages.Select(static one => (one.Message, Millis(one.DeliverAt))), static (message, millis) => message.DeliverAtMs = millis, cancellationToken);

    /// <summary>Publishes a message that takes the place of the one that waits under the same schedule key. Repeating it while it waits does not deliver it twice.</summary>
    /// <param name="topic">Name of the topic.</param>
    /// <param name="scheduleKey">A name for the message while it waits: 1 to 249 bytes without /. Messages of one schedule key need one message key, or none.</param>
    /// <param name="message">The message.</param>
    /// <param name="deliverAt">Not before; one that has passed means at once.</param>
    /// <param name="cancellationToken">Stops waiting; the message may be stored all the same.</param>
    public Task<DelayedReport> ReplaceAsync(string topic, string scheduleKey, ProducerMessage message, DateTimeOffset deliverAt, CancellationToken cancellationToken = default) =>
        ReplaceAsync(topic, scheduleKey, message, static (wire, millis) => wire.DeliverAtMs = millis, Millis(deliverAt), cancellationToken);

    /// <summary>The same with a delay.</summary>
    /// <param name="topic">Name of the topic.</param>
    /// <param name="scheduleKey">A name for the message while it waits.</param>
    /// <param name="message">The message.</param>
    /// <param name="delay">Counted by the clock of the server, from when it takes the message.</param>
    /// <param name="cancellationToken">Stops waiting; the message may be stored all the same.</param>
    public Task<DelayedReport> ReplaceAsync(string topic, string scheduleKey, ProducerMessage message, TimeSpan delay, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(delay, TimeSpan.Zero);
        return ReplaceAsync(topic, scheduleKey, message, static (wire, millis) => wire.DelayMs = millis, (long)Math.Ceiling(delay.TotalMilliseconds), cancellationToken);
    }

    /// <summary>The message that waits under a schedule key; null when there is none.</summary>
    /// <param name="topic">Name of the topic.</param>
    /// <param name="scheduleKey">As it was published with.</param>
    /// <param name="cancellationToken">Stops waiting.</param>
    public Task<WaitingMessage?> GetAsync(string topic, string scheduleKey, CancellationToken cancellationToken = default) =>
        GetAsync(topic, new DelayedGetRequest { Topic = topic, ScheduleKey = scheduleKey }, cancellationToken);

    private async Task<WaitingMessage?> GetAsync(string topic, DelayedGetRequest request, CancellationToken cancellationToken)
    {
        try
        {
            DelayedGetResponse answer = await CallAsync("Get", request, DelayedGetResponse.Parser, cancellationToken).ConfigureAwait(false);
            return new WaitingMessage(topic, answer.Message);
        }
        catch (GoQueueException none) when (none.Code == Core.ErrorCode.AlreadyDelivered)
        {
            return null;
        }
    }

    /// <summary>Cancels the message that waits under a schedule key. False when there is none: it was delivered or cancelled, or there never was one.</summary>
    /// <param name="topic">Name of the topic.</param>
    /// <param name="scheduleKey">As it was published with.</param>
    /// <param name="cancellationToken">Stops waiting; the message may be cancelled all the same.</param>
    public Task<bool> CancelAsync(string topic, string scheduleKey, CancellationToken cancellationToken = default) =>
        ChangeAsync("Cancel", new DelayedCancelRequest { Topic = topic, ScheduleKey = scheduleKey }, DelayedCancelResponse.Parser, cancellationToken);

    /// <summary>Has the message that waits under a schedule key delivered at another time. False when there is none.</summary>
    /// <param name="topic">Name of the topic.</param>
    /// <param name="scheduleKey">As it was published with.</param>
    /// <param name="deliverAt">Earlier or later than before; one that has passed means at once.</param>
    /// <param name="cancellationToken">Stops waiting; the message may be moved all the same.</param>
    public Task<bool> MoveAsync(string topic, string scheduleKey, DateTimeOffset deliverAt, CancellationToken cancellationToken = default) =>
        ChangeAsync("Move", new DelayedMoveRequest { Topic = topic, ScheduleKey = scheduleKey, DeliverAtMs = Millis(deliverAt) }, DelayedMoveResponse.Parser, cancellationToken);

    /// <summary>Messages that wait, by the time at which they are due.</summary>
    /// <param name="topic">Name of the topic.</param>
    /// <param name="max">At most so many, 0 to 10000.</param>
    /// <param name="cancellationToken">Stops waiting.</param>
    public async Task<IReadOnlyList<WaitingMessage>> ListAsync(string topic, int max = 100, CancellationToken cancellationToken = default)
    {
        DelayedListResponse answer = await CallAsync("List", new DelayedListRequest { Topic = topic, MaxMessages = max }, DelayedListResponse.Parser, cancellationToken).ConfigureAwait(false);
        return [.. answer.Messages.Select(message => new WaitingMessage(topic, message))];
    }

    /// <summary>All messages that wait in a topic, however many there are: partition by partition, by the time at which they are due. What is scheduled meanwhile may be among them or not.</summary>
    /// <param name="topic">Name of the topic.</param>
    /// <param name="partitions">How many partitions it has.</param>
    /// <param name="cancellationToken">Stops reading.</param>
    public async IAsyncEnumerable<WaitingMessage> ReadAllAsync(string topic, int partitions, [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        for (int partition = 0; partition < partitions; partition++)
        {
            DelayedListRequest request = new() { Topic = topic, Partition = partition, MaxMessages = MostListed };
            while (await CallAsync("List", request, DelayedListResponse.Parser, cancellationToken).ConfigureAwait(false) is { Messages: [.., DelayedMessage last] } page)
            {
                foreach (DelayedMessage message in page.Messages)
                {
                    yield return new WaitingMessage(topic, message);
                }

                (request.AfterMs, request.AfterOffset) = (last.DeliverAtMs, last.Message.Offset);
            }
        }
    }

    /// <summary>How many messages of a topic wait.</summary>
    /// <param name="topic">Name of the topic.</param>
    /// <param name="cancellationToken">Stops waiting.</param>
    public async Task<long> CountAsync(string topic, CancellationToken cancellationToken = default) =>
        (await CallAsync("List", new DelayedListRequest { Topic = topic }, DelayedListResponse.Parser, cancellationToken).ConfigureAwait(false)).Count;

    /// <summary>How many messages of a topic wait and were delivered, and how late.</summary>
    /// <param name="topic">Name of the topic.</param>
    /// <param name="cancellationToken">Stops waiting.</param>
    public async Task<DelayStatistics> DescribeAsync(string topic, CancellationToken cancellationToken = default)
    {
        DelayedDescribeResponse answer = await CallAsync("Describe", new DelayedDescribeRequest { Topic = topic }, DelayedDescribeResponse.Parser, cancellationToken).ConfigureAwait(false);
        return new DelayStatistics(
            answer.Pending, answer.Delivered, TimeSpan.FromMilliseconds(answer.LatenessP50Ms), TimeSpan.FromMilliseconds(answer.LatenessP99Ms), TimeSpan.FromMilliseconds(answer.LatenessMaxMs));
    }

    /// <summary>The message that waits at a position; null when it does not any more.</summary>
    /// <param name="topic">Name of the topic.</param>
    /// <param name="partition">As the answer to its publishing said.</param>
    /// <param name="offset">As the answer to its publishing said.</param>
    /// <param name="cancellationToken">Stops waiting.</param>
    public Task<WaitingMessage?> GetAsync(string topic, int partition, long offset, CancellationToken cancellationToken = default) =>
        GetAsync(topic, new DelayedGetRequest { Topic = topic, Partition = partition, Offset = offset }, cancellationToken);

    /// <summary>Cancels a message. False when it does not wait any more: it was delivered, or cancelled long ago.</summary>
    /// <param name="topic">Name of the topic.</param>
    /// <param name="partition">As the answer to its publishing said.</param>
    /// <param name="offset">As the answer to its publishing said.</param>
    /// <param name="cancellationToken">Stops waiting; the message may be cancelled all the same.</param>
    public Task<bool> CancelAsync(string topic, int partition, long offset, CancellationToken cancellationToken = default) =>
        ChangeAsync("Cancel", new DelayedCancelRequest { Topic = topic, Partition = partition, Offset = offset }, DelayedCancelResponse.Parser, cancellationToken);

    /// <summary>The same; with a dry run it answers a plan and cancels nothing. Codes: AlreadyDelivered, PreconditionFailed when it would be something else by now than planned.</summary>
    /// <param name="request">The message, by its position or its schedule key.</param>
    /// <param name="cancellationToken">Stops waiting; the message may be cancelled all the same.</param>
    public Task<DelayedCancelResponse> CancelAsync(DelayedCancelRequest request, CancellationToken cancellationToken = default) => CallAsync("Cancel", request, DelayedCancelResponse.Parser, cancellationToken);

    /// <summary>Has a message delivered at another time. False when it does not wait any more.</summary>
    /// <param name="topic">Name of the topic.</param>
    /// <param name="partition">As the answer to its publishing said.</param>
    /// <param name="offset">As the answer to its publishing said.</param>
    /// <param name="deliverAt">Earlier or later than before; one that has passed means at once.</param>
    /// <param name="cancellationToken">Stops waiting; the message may be moved all the same.</param>
    public Task<bool> MoveAsync(string topic, int partition, long offset, DateTimeOffset deliverAt, CancellationToken cancellationToken = default) =>
        ChangeAsync("Move", new DelayedMoveRequest { Topic = topic, Partition = partition, Offset = offset, DeliverAtMs = Millis(deliverAt) }, DelayedMoveResponse.Parser, cancellationToken);

    /// <summary>The same; with a dry run it answers a plan and moves nothing. Codes: AlreadyDelivered, PreconditionFailed when it would be something else by now than planned.</summary>
    /// <param name="request">The message, by its position or its schedule key, and its new time.</param>
    /// <param name="cancellationToken">Stops waiting; the message may be moved all the same.</param>
    public Task<DelayedMoveResponse> MoveAsync(DelayedMoveRequest request, CancellationToken cancellationToken = default) => CallAsync("Move", request, DelayedMoveResponse.Parser, cancellationToken);

    private async Task<DelayedReport> ReplaceAsync(string topic, string scheduleKey, ProducerMessage message, Action<DelayedMessage, long> setTime, long millis, CancellationToken cancellationToken)
    {
        ArgumentException.ThrowIfNullOrEmpty(scheduleKey);
        return (await SendAsync(
            topic,
            [message],
            (wire, time) =>
            {
                setTime(wire, time);
                wire.ScheduleKey = scheduleKey;
            },
            millis,
            cancellationToken).ConfigureAwait(false))[0];
    }

    private Task<IReadOnlyList<DelayedReport>> SendAsync(string topic, IReadOnlyList<ProducerMessage> messages, Action<DelayedMessage, long> setTime, long millis, CancellationToken cancellationToken) =>
        SendAsync(topic, messages.Select(message => (message, millis)), setTime, cancellationToken);

    private Task<IReadOnlyList<DelayedReport>> SendAsync(
        string topic,
        IEnumerable<(ProducerMessage Message, long Millis)> messages,
        Action<DelayedMessage, long> setTime,
        CancellationToken cancellationToken) => MessageSpans.SendDelayedAsync(
            topic,
            [.. messages.Select(static one => one.Message)],
            traced => CallPublishAsync(topic, traced.Zip(messages.Select(static one => one.Millis)), setTime, cancellationToken));

    private async Task<IReadOnlyList<DelayedReport>> CallPublishAsync(
        string topic,
        IEnumerable<(ProducerMessage Message, long Millis)> messages,
        Action<DelayedMessage, long> setTime,
        CancellationToken cancellationToken)
    {
        DelayedPublishRequest request = new() { Topic = topic };
        foreach ((ProducerMessage message, long millis) in messages)
        {
            if (request.Messages.Count == 0 && message.Partition is { } asked)
            {
                request.Partition = asked;
            }

            DelayedMessage delayed = new() { Message = WireMessage.Of(message) };
            setTime(delayed, millis);
            request.Messages.Add(delayed);
        }

        bool isRepeatable = request.Messages.All(static message => message.Message.MessageId.Length > 0);
        DelayedPublishResponse answer = await CallAsync("Publish", request, DelayedPublishResponse.Parser, cancellationToken, isRepeatable).ConfigureAwait(false);
        return [.. answer.Results.Select(result => new DelayedReport(topic, result.Partition, result.Offset) { IsDuplicate = result.Duplicate })];
    }

    private async Task<bool> ChangeAsync<TResponse>(string method, IMessage request, MessageParser<TResponse> parser, CancellationToken cancellationToken)
        where TResponse : IMessage<TResponse>
    {
        try
        {
            await CallAsync(method, request, parser, cancellationToken).ConfigureAwait(false);
            return true;
        }
        catch (GoQueueException gone) when (gone.Code == Core.ErrorCode.AlreadyDelivered)
        {
            return false;
        }
    }

    private Task<TResponse> CallAsync<TResponse>(string method, IMessage request, MessageParser<TResponse> parser, CancellationToken cancellationToken, bool isRepeatable = true)
        where TResponse : IMessage<TResponse> => caller.CallAsync(Service + method, request, parser, isRepeatable, cancellationToken);

    private static long Millis(DateTimeOffset time) => Math.Max(0, time.ToUnixTimeMilliseconds());
}
