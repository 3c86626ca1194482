using Google.Protobuf;
using GoQueue.Client.Telemetry;
using GoQueue.Client.Transport;
using GoQueue.Contracts.V1;
using GoQueue.Core;

namespace GoQueue.Client;

/// <summary>
/// Publishes and manages delayed messages. A delayed message is stored and replicated immediately, and becomes visible to consumers when it
/// is due. It appears exactly once, with a new offset and the timestamp of its delivery. Each method makes one call to any node within
/// <see cref="GoQueueClientOptions.RequestTimeout"/>. This class is thread-safe. Failures throw <see cref="GoQueueException"/>.
/// </summary>
/// <remarks>
/// The client does not retry a publish whose outcome is unknown (OutcomeUnknown, Timeout), because a retry could deliver the message twice.
/// It does retry messages that have a <see cref="ProducerMessage.MessageId"/>, because the broker deduplicates them within the topic's
/// deduplication window.
/// </remarks>
public sealed class GoQueueDelayed : IGoQueueDelayed
{
    private const string Service = "/goqueue.v1.Delayed/";

    private const int MaxPageSize = 10_000;

    private readonly ClusterCaller caller;

    internal GoQueueDelayed(ClusterCaller caller)
    {
        this.caller = caller;
    }

    /// <summary>Publishes a message for delivery after a delay.</summary>
    /// <param name="topic">The topic name.</param>
    /// <param name="message">The message.</param>
    /// <param name="delay">The delay, measured by the server's clock from when it accepts the message.</param>
    /// <param name="cancellationToken">Cancels the wait. The message may still be stored.</param>
    public async Task<DelayedReport> PublishAsync(
        string topic,
        ProducerMessage message,
        TimeSpan delay,
        CancellationToken cancellationToken = default
    ) => (await PublishAsync(topic, [message], delay, cancellationToken).ConfigureAwait(false))[0];

    /// <summary>Publishes a message for delivery at a given time. A time in the past delivers immediately.</summary>
    /// <param name="topic">The topic name.</param>
    /// <param name="message">The message.</param>
    /// <param name="deliverAt">The earliest delivery time.</param>
    /// <param name="cancellationToken">Cancels the wait. The message may still be stored.</param>
    public async Task<DelayedReport> PublishAsync(
        string topic,
        ProducerMessage message,
        DateTimeOffset deliverAt,
        CancellationToken cancellationToken = default
    ) => (await PublishAsync(topic, [message], deliverAt, cancellationToken).ConfigureAwait(false))[0];

    /// <summary>Publishes several messages for delivery after a delay. If the call fails, some of them may have been stored.</summary>
    /// <param name="topic">The topic name.</param>
    /// <param name="messages">1 to 10000 messages. The first message's partition applies to all.</param>
    /// <param name="delay">The delay, measured by the server's clock from when it accepts the messages.</param>
    /// <param name="cancellationToken">Cancels the wait. The messages may still be stored.</param>
    public Task<IReadOnlyList<DelayedReport>> PublishAsync(
        string topic,
        IReadOnlyList<ProducerMessage> messages,
        TimeSpan delay,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(delay, TimeSpan.Zero);
        return SendAsync(
            topic,
            messages,
            static (message, millis) => message.DelayMs = millis,
            (long)Math.Ceiling(delay.TotalMilliseconds),
            cancellationToken
        );
    }

    /// <summary>Publishes several messages for delivery at the same time. If the call fails, some of them may have been stored.</summary>
    /// <param name="topic">The topic name.</param>
    /// <param name="messages">1 to 10000 messages. The first message's partition applies to all.</param>
    /// <param name="deliverAt">The earliest delivery time.</param>
    /// <param name="cancellationToken">Cancels the wait. The messages may still be stored.</param>
    public Task<IReadOnlyList<DelayedReport>> PublishAsync(
        string topic,
        IReadOnlyList<ProducerMessage> messages,
        DateTimeOffset deliverAt,
        CancellationToken cancellationToken = default
    ) => SendAsync(topic, messages, static (message, millis) => message.DeliverAtMs = millis, Millis(deliverAt), cancellationToken);

    /// <summary>
    /// Publishes several messages, each with its own delivery time. If the call fails, some of them may have been stored.
    /// </summary>
    /// <param name="topic">The topic name.</param>
    /// <param name="messages">1 to 10000 messages with their earliest delivery times. The first message's partition applies to all.</param>
    /// <param name="cancellationToken">Cancels the wait. The messages may still be stored.</param>
    public Task<IReadOnlyList<DelayedReport>> PublishAsync(
        string topic,
        IReadOnlyList<(ProducerMessage Message, DateTimeOffset DeliverAt)> messages,
        CancellationToken cancellationToken = default
    ) =>
        SendAsync(
            topic,
            messages.Select(static one => (one.Message, Millis(one.DeliverAt))),
            static (message, millis) => message.DeliverAtMs = millis,
            cancellationToken
        );

    /// <summary>
    /// Publishes a message that replaces any pending message with the same schedule key. A retry while the message is pending does not
    /// cause a duplicate.
    /// </summary>
    /// <param name="topic">The topic name.</param>
    /// <param name="scheduleKey">
    /// Names the message while it is pending: 1 to 249 bytes, without a slash. Messages with the same schedule key must have the same
    /// message key, or none.
    /// </param>
    /// <param name="message">The message.</param>
    /// <param name="deliverAt">The earliest delivery time. A time in the past delivers immediately.</param>
    /// <param name="cancellationToken">Cancels the wait. The message may still be stored.</param>
    public Task<DelayedReport> ReplaceAsync(
        string topic,
        string scheduleKey,
        ProducerMessage message,
        DateTimeOffset deliverAt,
        CancellationToken cancellationToken = default
    ) =>
        ReplaceAsync(topic, scheduleKey, message, static (wire, millis) => wire.DeliverAtMs = millis, Millis(deliverAt), cancellationToken);

    /// <summary>Publishes a message for delivery after a delay, replacing any pending message with the same schedule key.</summary>
    /// <param name="topic">The topic name.</param>
    /// <param name="scheduleKey">Names the message while it is pending.</param>
    /// <param name="message">The message.</param>
    /// <param name="delay">The delay, measured by the server's clock from when it accepts the message.</param>
    /// <param name="cancellationToken">Cancels the wait. The message may still be stored.</param>
    public Task<DelayedReport> ReplaceAsync(
        string topic,
        string scheduleKey,
        ProducerMessage message,
        TimeSpan delay,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(delay, TimeSpan.Zero);
        return ReplaceAsync(
            topic,
            scheduleKey,
            message,
            static (wire, millis) => wire.DelayMs = millis,
            (long)Math.Ceiling(delay.TotalMilliseconds),
            cancellationToken
        );
    }

    /// <summary>Returns the pending message with a schedule key, or null if there is none.</summary>
    /// <param name="topic">The topic name.</param>
    /// <param name="scheduleKey">The schedule key that the message was published with.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task<WaitingMessage?> GetAsync(string topic, string scheduleKey, CancellationToken cancellationToken = default) =>
        GetAsync(topic, new DelayedGetRequest { Topic = topic, ScheduleKey = scheduleKey }, cancellationToken);

    private async Task<WaitingMessage?> GetAsync(string topic, DelayedGetRequest request, CancellationToken cancellationToken)
    {
        try
        {
            DelayedGetResponse response = await CallAsync("Get", request, DelayedGetResponse.Parser, cancellationToken)
                .ConfigureAwait(false);
            return new WaitingMessage(topic, response.Message);
        }
        catch (GoQueueException none) when (none.Code == Core.ErrorCode.AlreadyDelivered)
        {
            return null;
        }
    }

    /// <summary>
    /// Cancels the pending message with a schedule key. Returns false if the message was delivered or cancelled, or never existed.
    /// </summary>
    /// <param name="topic">The topic name.</param>
    /// <param name="scheduleKey">The schedule key that the message was published with.</param>
    /// <param name="cancellationToken">Cancels the wait. The message may still be cancelled.</param>
    public Task<bool> CancelAsync(string topic, string scheduleKey, CancellationToken cancellationToken = default) =>
        ChangeAsync(
            "Cancel",
            new DelayedCancelRequest { Topic = topic, ScheduleKey = scheduleKey },
            DelayedCancelResponse.Parser,
            cancellationToken
        );

    /// <summary>Reschedules the pending message with a schedule key. Returns false if there is none.</summary>
    /// <param name="topic">The topic name.</param>
    /// <param name="scheduleKey">The schedule key that the message was published with.</param>
    /// <param name="deliverAt">The new delivery time, earlier or later. A time in the past delivers immediately.</param>
    /// <param name="cancellationToken">Cancels the wait. The message may still be rescheduled.</param>
    public Task<bool> MoveAsync(
        string topic,
        string scheduleKey,
        DateTimeOffset deliverAt,
        CancellationToken cancellationToken = default
    ) =>
        ChangeAsync(
            "Move",
            new DelayedMoveRequest
            {
                Topic = topic,
                ScheduleKey = scheduleKey,
                DeliverAtMs = Millis(deliverAt),
            },
            DelayedMoveResponse.Parser,
            cancellationToken
        );

    /// <summary>Lists pending messages, ordered by due time. Error codes: NotLeader if a partition is unavailable.</summary>
    /// <param name="topic">The topic name.</param>
    /// <param name="max">The maximum number of messages, 0 to 10000.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<IReadOnlyList<WaitingMessage>> ListAsync(
        string topic,
        int max = 100,
        CancellationToken cancellationToken = default
    ) => (await ListAvailableAsync(topic, max, cancellationToken).ConfigureAwait(false)).Complete().Items;

    /// <summary>Lists and counts the pending messages of the available partitions, and names the other partitions.</summary>
    /// <param name="topic">The topic name.</param>
    /// <param name="max">The maximum number of messages, 0 to 10000.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<PartialList<WaitingMessage>> ListAvailableAsync(
        string topic,
        int max = 100,
        CancellationToken cancellationToken = default
    )
    {
        DelayedListResponse response = await CallAsync(
                "List",
                new DelayedListRequest { Topic = topic, MaxMessages = max },
                DelayedListResponse.Parser,
                cancellationToken
            )
            .ConfigureAwait(false);
        return new([.. response.Messages.Select(message => new WaitingMessage(topic, message))], response.Count, response.Unavailable);
    }

    /// <summary>
    /// Enumerates all pending messages of a topic, one partition at a time and ordered by due time within each. Messages that are published
    /// during the enumeration may or may not be included.
    /// </summary>
    /// <param name="topic">The topic name.</param>
    /// <param name="partitions">The topic's number of partitions.</param>
    /// <param name="cancellationToken">Stops reading.</param>
    public async IAsyncEnumerable<WaitingMessage> ReadAllAsync(
        string topic,
        int partitions,
        [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        for (int partition = 0; partition < partitions; partition++)
        {
            DelayedListRequest request = new()
            {
                Topic = topic,
                Partition = partition,
                MaxMessages = MaxPageSize,
            };
            while (
                await CallAsync("List", request, DelayedListResponse.Parser, cancellationToken).ConfigureAwait(false)
                    is { Messages: [.., DelayedMessage last] } page
            )
            {
                foreach (DelayedMessage message in page.Messages)
                {
                    yield return new WaitingMessage(topic, message);
                }

                (request.AfterMs, request.AfterOffset) = (last.DeliverAtMs, last.Message.Offset);
            }
        }
    }

    /// <summary>Counts the pending messages of a topic. Error codes: NotLeader if a partition is unavailable.</summary>
    /// <param name="topic">The topic name.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<long> CountAsync(string topic, CancellationToken cancellationToken = default) =>
        (await ListAvailableAsync(topic, 0, cancellationToken).ConfigureAwait(false)).Complete().Count;

    /// <summary>Reports a topic's numbers of pending and delivered messages, and how late deliveries were.</summary>
    /// <param name="topic">The topic name.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<DelayStatistics> DescribeAsync(string topic, CancellationToken cancellationToken = default)
    {
        DelayedDescribeResponse response = await CallAsync(
                "Describe",
                new DelayedDescribeRequest { Topic = topic },
                DelayedDescribeResponse.Parser,
                cancellationToken
            )
            .ConfigureAwait(false);
        return new DelayStatistics(
            response.Pending,
            response.Delivered,
            TimeSpan.FromMilliseconds(response.LatenessP50Ms),
            TimeSpan.FromMilliseconds(response.LatenessP99Ms),
            TimeSpan.FromMilliseconds(response.LatenessMaxMs)
        )
        {
            Unavailable = response.Unavailable.Count == 0 ? Array.Empty<UnavailablePartition>() : response.Unavailable,
        };
    }

    /// <summary>Returns the pending message at an offset, or null if it is no longer pending.</summary>
    /// <param name="topic">The topic name.</param>
    /// <param name="partition">The value returned when the message was published.</param>
    /// <param name="offset">The value returned when the message was published.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task<WaitingMessage?> GetAsync(string topic, int partition, long offset, CancellationToken cancellationToken = default) =>
        GetAsync(
            topic,
            new DelayedGetRequest
            {
                Topic = topic,
                Partition = partition,
                Offset = offset,
            },
            cancellationToken
        );

    /// <summary>Cancels a message. Returns false if it is no longer pending because it was delivered, or was cancelled long ago.</summary>
    /// <param name="topic">The topic name.</param>
    /// <param name="partition">The value returned when the message was published.</param>
    /// <param name="offset">The value returned when the message was published.</param>
    /// <param name="cancellationToken">Cancels the wait. The message may still be cancelled.</param>
    public Task<bool> CancelAsync(string topic, int partition, long offset, CancellationToken cancellationToken = default) =>
        ChangeAsync(
            "Cancel",
            new DelayedCancelRequest
            {
                Topic = topic,
                Partition = partition,
                Offset = offset,
            },
            DelayedCancelResponse.Parser,
            cancellationToken
        );

    /// <summary>
    /// Cancels a message. A dry run returns a plan and changes nothing. A request with a plan id applies exactly that plan. Error codes:
    /// AlreadyDelivered, PreconditionFailed if the plan is out of date.
    /// </summary>
    /// <param name="request">The message, identified by partition and offset or by schedule key.</param>
    /// <param name="cancellationToken">Cancels the wait. The message may still be cancelled.</param>
    public Task<DelayedCancelResponse> CancelAsync(DelayedCancelRequest request, CancellationToken cancellationToken = default) =>
        CallAsync("Cancel", request, DelayedCancelResponse.Parser, cancellationToken);

    /// <summary>Reschedules a message. Returns false if it is no longer pending.</summary>
    /// <param name="topic">The topic name.</param>
    /// <param name="partition">The value returned when the message was published.</param>
    /// <param name="offset">The value returned when the message was published.</param>
    /// <param name="deliverAt">The new delivery time, earlier or later. A time in the past delivers immediately.</param>
    /// <param name="cancellationToken">Cancels the wait. The message may still be rescheduled.</param>
    public Task<bool> MoveAsync(
        string topic,
        int partition,
        long offset,
        DateTimeOffset deliverAt,
        CancellationToken cancellationToken = default
    ) =>
        ChangeAsync(
            "Move",
            new DelayedMoveRequest
            {
                Topic = topic,
                Partition = partition,
                Offset = offset,
                DeliverAtMs = Millis(deliverAt),
            },
            DelayedMoveResponse.Parser,
            cancellationToken
        );

    /// <summary>
    /// Reschedules a message. A dry run returns a plan and changes nothing. A request with a plan id applies exactly that plan. Error
    /// codes: AlreadyDelivered, PreconditionFailed if the plan is out of date.
    /// </summary>
    /// <param name="request">The message, identified by partition and offset or by schedule key, and its new delivery time.</param>
    /// <param name="cancellationToken">Cancels the wait. The message may still be rescheduled.</param>
    public Task<DelayedMoveResponse> MoveAsync(DelayedMoveRequest request, CancellationToken cancellationToken = default) =>
        CallAsync("Move", request, DelayedMoveResponse.Parser, cancellationToken);

    private async Task<DelayedReport> ReplaceAsync(
        string topic,
        string scheduleKey,
        ProducerMessage message,
        Action<DelayedMessage, long> setTime,
        long millis,
        CancellationToken cancellationToken
    )
    {
        ArgumentException.ThrowIfNullOrEmpty(scheduleKey);
        return (
            await SendAsync(
                    topic,
                    [message],
                    (wire, time) =>
                    {
                        setTime(wire, time);
                        wire.ScheduleKey = scheduleKey;
                    },
                    millis,
                    cancellationToken
                )
                .ConfigureAwait(false)
        )[0];
    }

    private Task<IReadOnlyList<DelayedReport>> SendAsync(
        string topic,
        IReadOnlyList<ProducerMessage> messages,
        Action<DelayedMessage, long> setTime,
        long millis,
        CancellationToken cancellationToken
    ) => SendAsync(topic, messages.Select(message => (message, millis)), setTime, cancellationToken);

    private Task<IReadOnlyList<DelayedReport>> SendAsync(
        string topic,
        IEnumerable<(ProducerMessage Message, long Millis)> messages,
        Action<DelayedMessage, long> setTime,
        CancellationToken cancellationToken
    ) =>
        MessageSpans.SendDelayedAsync(topic, [.. messages.Select(static one => one.Message)], traced =>
            CallPublishAsync(topic, traced.Zip(messages.Select(static one => one.Millis)), setTime, cancellationToken)
        );

    private async Task<IReadOnlyList<DelayedReport>> CallPublishAsync(
        string topic,
        IEnumerable<(ProducerMessage Message, long Millis)> messages,
        Action<DelayedMessage, long> setTime,
        CancellationToken cancellationToken
    )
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
        DelayedPublishResponse response = await CallAsync(
                "Publish",
                request,
                DelayedPublishResponse.Parser,
                cancellationToken,
                isRepeatable
            )
            .ConfigureAwait(false);
        return
        [
            .. response.Results.Select(
                (result, i) =>
                    new DelayedReport(topic, result.Partition, result.Offset)
                    {
                        IsDuplicate = result.Duplicate,
                        MessageId = request.Messages[i].Message.MessageId is { Length: > 0 } id ? id : null,
                    }
            ),
        ];
    }

    private async Task<bool> ChangeAsync<TResponse>(
        string method,
        IMessage request,
        MessageParser<TResponse> parser,
        CancellationToken cancellationToken
    )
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

    private Task<TResponse> CallAsync<TResponse>(
        string method,
        IMessage request,
        MessageParser<TResponse> parser,
        CancellationToken cancellationToken,
        bool isRepeatable = true
    )
        where TResponse : IMessage<TResponse> => caller.CallAsync(Service + method, request, parser, isRepeatable, cancellationToken);

    private static long Millis(DateTimeOffset time) => Math.Max(0, time.ToUnixTimeMilliseconds());
}
