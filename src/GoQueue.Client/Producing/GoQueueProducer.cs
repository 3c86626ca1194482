using System.Collections.Concurrent;
using System.Diagnostics;
using GoQueue.Client.Producing;
using GoQueue.Client.Telemetry;
using GoQueue.Client.Topics;
using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Client;

/// <summary>
/// Publishes messages. The producer batches messages per partition, sends the batches over its own connections, and retries them until
/// they are acknowledged or <see cref="ProducerOptions.DeliveryTimeout"/> expires. Create one producer per process and share it; all
/// members are thread-safe.
/// </summary>
/// <remarks>
/// A partition stores messages in the order in which they were sent, whatever their priorities, and retries do not change that order.
/// The exceptions are <see cref="ProducerOptions.KeepOrderAcrossPriorities"/> set to false and, without idempotence,
/// <see cref="ProducerOptions.MaxInFlightPerPartition"/> above 1.
/// </remarks>
public sealed class GoQueueProducer : IGoQueueProducer, IAsyncDisposable
{
    /// <summary>
    /// The maximum number of topics per producer. It bounds memory if, for example, a bug uses a new topic name for each message.
    /// </summary>
    private const int MaxTopics = 10_000;

    /// <summary>The approximate per-message overhead beyond key, value and headers.</summary>
    private const int OverheadBytes = 24;

    /// <summary>The size of the <see cref="UniqueJob"/> header without the message id, rounded up.</summary>
    private const int UniqueHeaderBytes = 56;

    private readonly ProducerContext context;
    private readonly PublishLoop[] loops;
    private readonly ConcurrentDictionary<string, TopicRoute> routes = new(StringComparer.Ordinal);
    private readonly ITimer expiry;
    private TopicRoute? lastRoute;
    private int nextLoop;
    private int disposed;

    internal GoQueueProducer(ProducerContext context)
    {
        this.context = context;
        loops = [.. Enumerable.Range(0, context.Options.Connections).Select(_ => new PublishLoop(context, OnBufferFreed))];
        context.DraftsReleased += () => Array.ForEach(loops, static loop => loop.SendDrafts());
        TimeSpan interval = TimeSpan.FromTicks(
            Math.Clamp(context.Options.MaxBlock.Ticks / 20, TimeSpan.TicksPerMillisecond * 10, TimeSpan.TicksPerSecond)
        );
        expiry = context.Clock.Time.CreateTimer(static producer => ((GoQueueProducer)producer!).ExpireWaiting(), this, interval, interval);
    }

    /// <summary>The producer's counters and current buffer usage.</summary>
    public ProducerStatistics Statistics => context.Counters.Snapshot(context.Memory.Used, context.WaitingSends);

    internal ProducerContext Context => context;

    private bool IsQueueFull => context.WaitingSends >= context.Options.MaxWaitingSends;

    /// <summary>
    /// Sends a message and completes when it is acknowledged. Awaiting each message before sending the next prevents batching. Instead,
    /// send many messages and then await them, or use <see cref="TryEnqueue"/>. Await the result only once.
    /// </summary>
    /// <param name="topic">An existing topic.</param>
    /// <param name="message">The message. It is copied when accepted and must not be modified before then.</param>
    /// <param name="cancellationToken">
    /// Cancels the send while it waits for buffer space or topic metadata. Once the message is accepted, the token has no effect.
    /// </param>
    /// <exception cref="GoQueueException">
    /// UnknownTopic, UnknownPartition, MessageTooLarge, Overloaded (too many calls are waiting), OutOfOrderSequence, Timeout, or another
    /// broker error. Timeout means that no buffer space was available within <see cref="ProducerOptions.MaxBlock"/>, or that no
    /// acknowledgement arrived within <see cref="ProducerOptions.DeliveryTimeout"/>. The exception text states whether the message may have
    /// been stored.
    /// </exception>
    /// <exception cref="ObjectDisposedException">The producer was disposed.</exception>
    public ValueTask<DeliveryReport> SendAsync(string topic, in ProducerMessage message, CancellationToken cancellationToken = default) =>
        MessageSpans.AreWanted ? SendTracedAsync(topic, message, cancellationToken) : SendUntracedAsync(topic, message, cancellationToken);

    /// <summary>Sends with a span. Runs synchronously until the message is enqueued, which preserves send order.</summary>
    private async ValueTask<DeliveryReport> SendTracedAsync(string topic, ProducerMessage message, CancellationToken cancellationToken)
    {
        using Activity? span = MessageSpans.Send("send", topic, ref message);
        try
        {
            DeliveryReport report = await SendUntracedAsync(topic, message, cancellationToken).ConfigureAwait(false);
            span.Sent(report.Partition, report.Offset);
            return report;
        }
        catch (Exception failure)
        {
            span.Failed(failure);
            throw;
        }
    }

    private ValueTask<DeliveryReport> SendUntracedAsync(string topic, in ProducerMessage message, CancellationToken cancellationToken)
    {
        DeliverySource source = context.Sources.Rent();
        source.MessageId = message.MessageId;
        ValueTask<DeliveryReport> pending = source.Task;
        try
        {
            TopicRoute route = RouteTo(topic);
            long size = SizeOf(message);
            if (!route.TrySend(message, 0, source, size))
            {
                _ = Wait(route, message, 0, source, size, cancellationToken); // the source reports the result
            }
        }
        catch (Exception rejection) when (rejection is GoQueueException or OperationCanceledException or ObjectDisposedException)
        {
            source.Fail(rejection);
        }

        return pending;
    }

    /// <summary>Sends messages in the given order and returns one report per message when all have completed.</summary>
    /// <param name="topic">An existing topic.</param>
    /// <param name="messages">The messages, which may go to different partitions.</param>
    /// <param name="cancellationToken">See <see cref="SendAsync"/>.</param>
    /// <exception cref="GoQueueException">The first failure. Other messages may have been stored.</exception>
    public async Task<IReadOnlyList<DeliveryReport>> SendBatchAsync(
        string topic,
        IReadOnlyList<ProducerMessage> messages,
        CancellationToken cancellationToken = default
    )
    {
        Task<DeliveryReport>[] pending = new Task<DeliveryReport>[messages.Count];
        for (int i = 0, awaited = 0; i < pending.Length; )
        {
            // A list that exceeds the buffer waits for its own earlier messages instead of failing with Overloaded.
            while (awaited < i && IsQueueFull)
            {
                await ((Task)pending[awaited++]).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            using ProducerContext.DraftHold hold = context.KeepLingering(pending.Length - i);
            do
            {
                pending[i] = SendAsync(topic, messages[i], cancellationToken).AsTask();
            } while (++i < pending.Length && !IsQueueFull);
        }

        DeliveryReport[] reports = new DeliveryReport[pending.Length];
        Exception? first = null;
        for (int i = 0; i < pending.Length; i++)
        {
            try
            {
                reports[i] = await pending[i].ConfigureAwait(false);
            }
            catch (Exception failure)
            {
                first ??= failure;
            }
        }

        if (first is not null)
        {
            System.Runtime.ExceptionServices.ExceptionDispatchInfo.Throw(first);
        }

        return reports;
    }

    /// <summary>
    /// Enqueues a message without waiting or allocating, for high throughput. The result is reported to
    /// <see cref="ProducerOptions.OnDelivery"/>.
    /// </summary>
    /// <param name="topic">An existing topic. Passing the same string object each time is fastest.</param>
    /// <param name="message">The message, which is copied before the method returns.</param>
    /// <param name="tag">A value that is returned in <see cref="BatchDelivery.Tags"/>.</param>
    /// <returns>
    /// False if the buffer is full or the topic's metadata is not loaded yet. In that case, await <see cref="EnqueueAsync"/> with the same
    /// message.
    /// </returns>
    /// <exception cref="GoQueueException">The message cannot be sent: UnknownPartition, MessageTooLarge.</exception>
    /// <exception cref="ObjectDisposedException">The producer was disposed.</exception>
    public bool TryEnqueue(string topic, in ProducerMessage message, long tag = 0)
    {
        if (!MessageSpans.AreWanted)
        {
            return RouteTo(topic).TrySend(message, tag, null, SizeOf(message));
        }

        ProducerMessage traced = message;
        using Activity? span = MessageSpans.Send("create", topic, ref traced);
        bool isTaken = RouteTo(topic).TrySend(traced, tag, null, SizeOf(traced));
        if (!isTaken && span is not null)
        {
            span.ActivityTraceFlags &= ~ActivityTraceFlags.Recorded; // the caller will retry
        }

        return isTaken;
    }

    /// <summary>
    /// Enqueues a message and completes when the producer accepts it. The result is reported to <see cref="ProducerOptions.OnDelivery"/>.
    /// </summary>
    /// <param name="topic">An existing topic.</param>
    /// <param name="message">The message. It is copied when accepted and must not be modified before then.</param>
    /// <param name="tag">A value that is returned in <see cref="BatchDelivery.Tags"/>.</param>
    /// <param name="cancellationToken">Cancels the call while it waits for the message to be accepted.</param>
    /// <exception cref="GoQueueException">
    /// The message was not accepted: UnknownTopic, UnknownPartition, MessageTooLarge, Overloaded, Timeout.
    /// </exception>
    /// <exception cref="ObjectDisposedException">The producer was disposed.</exception>
    public ValueTask EnqueueAsync(string topic, in ProducerMessage message, long tag = 0, CancellationToken cancellationToken = default)
    {
        try
        {
            TopicRoute route = RouteTo(topic);
            ProducerMessage sent = MessageSpans.AreWanted ? MessageSpans.Created(topic, message) : message;
            long size = SizeOf(sent);
            return route.TrySend(sent, tag, null, size) ? default : new ValueTask(Wait(route, sent, tag, null, size, cancellationToken));
        }
        catch (Exception rejection) when (rejection is GoQueueException or OperationCanceledException or ObjectDisposedException)
        {
            return ValueTask.FromException(rejection);
        }
    }

    /// <summary>
    /// Returns a random message id for a partition that can commit now. The id of a message without a key determines its partition. The
    /// first call for a topic waits for its metadata; if the metadata is unavailable, the id can belong to any partition.
    /// </summary>
    /// <param name="topic">The topic name.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async ValueTask<string> NewMessageIdAsync(string topic, CancellationToken cancellationToken = default)
    {
        try
        {
            return await RouteTo(topic).NewMessageIdAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is GoQueueException or ObjectDisposedException)
        {
            return TopicLayout.RandomMessageId(); // the send reports the error
        }
    }

    /// <summary>
    /// Sends all accepted messages without lingering, and completes when each is acknowledged or has failed. Failures are reported to the
    /// original send calls or the delivery callback, not by this method.
    /// </summary>
    /// <param name="cancellationToken">Cancels the wait. The messages are still sent.</param>
    /// <exception cref="ObjectDisposedException">The producer was disposed.</exception>
    public Task FlushAsync(CancellationToken cancellationToken = default)
    {
        ObjectDisposedException.ThrowIf(Volatile.Read(ref disposed) != 0, this);
        return FlushAllAsync(cancellationToken);
    }

    /// <summary>
    /// Rejects new messages, sends the buffered ones and closes the connections. Messages that do not complete within
    /// <see cref="ProducerOptions.CloseTimeout"/> fail.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref disposed, 1) != 0)
        {
            return;
        }

        using (CancellationTokenSource timeout = new(context.Options.CloseTimeout, context.Clock.Time))
        {
            await FlushAllAsync(timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await expiry.DisposeAsync().ConfigureAwait(false);
        foreach (PublishLoop loop in loops)
        {
            await loop.StopAsync().ConfigureAwait(false);
        }

        foreach (TopicRoute route in routes.Values)
        {
            await route
                .CloseAsync(new GoQueueException(ErrorCode.Timeout, "the producer was disposed before the message was sent"))
                .ConfigureAwait(false);
        }

        context.Builders.Dispose();
    }

    /// <summary>Assigns subsequent sends to this transaction. No messages of another transaction may be pending.</summary>
    internal void Enter(ProducerTransaction transaction) => context.Transaction = transaction;

    /// <summary>Fails the transaction's pending messages.</summary>
    internal Task LeaveTransactionAsync(GoQueueException because) =>
        Task.WhenAll(loops.Select(loop => loop.LeaveTransactionAsync(because)));

    /// <summary>
    /// Enqueues messages while holding batches open, so that the first are not sent alone. Stops if the buffer is full or metadata is
    /// missing. Returns the index of the first message not accepted.
    /// </summary>
    internal int EnqueueTogether(string topic, IReadOnlyList<ProducerMessage> messages, int from, long firstTag)
    {
        using ProducerContext.DraftHold hold = context.HoldDrafts();
        int next = from;
        while (next < messages.Count && TryEnqueue(topic, messages[next], firstTag + next))
        {
            next++;
        }

        return next;
    }

    private async Task FlushAllAsync(CancellationToken cancellationToken)
    {
        foreach (Task waiting in routes.Values.SelectMany(route => route.WaitingNow()))
        {
            // A rejected send reports the error to its own caller.
            await waiting.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
        }

        FlushRequest request = new(loops.Length);
        foreach (PublishLoop loop in loops)
        {
            loop.Flush(request);
        }

        await request.Finished.WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    private TopicRoute RouteTo(string topic)
    {
        ObjectDisposedException.ThrowIf(Volatile.Read(ref disposed) != 0, this);
        TopicRoute? last = Volatile.Read(ref lastRoute);
        if (last is not null && last.Topic == topic)
        {
            return last;
        }

        if (!routes.TryGetValue(topic, out TopicRoute? route))
        {
            if (routes.Count >= MaxTopics)
            {
                throw new GoQueueException(
                    ErrorCode.Overloaded,
                    $"this producer has reached its limit of {MaxTopics} topics; use another producer for '{topic}'"
                );
            }

            route = routes.GetOrAdd(topic, name => new TopicRoute(name, context, NextLoop));
        }

        Volatile.Write(ref lastRoute, route);
        return route;
    }

    private PublishLoop NextLoop() => loops[(int)((uint)Interlocked.Increment(ref nextLoop) % (uint)loops.Length)];

    private Task Wait(
        TopicRoute route,
        in ProducerMessage message,
        long tag,
        DeliverySource? source,
        long size,
        CancellationToken cancellationToken
    )
    {
        cancellationToken.ThrowIfCancellationRequested();
        if (size > context.Memory.Limit)
        {
            throw new GoQueueException(
                ErrorCode.MessageTooLarge,
                $"the message ({size} bytes) is larger than the producer's buffer ({context.Memory.Limit} bytes)"
            );
        }

        if (context.WaitingSends >= context.Options.MaxWaitingSends)
        {
            throw new GoQueueException(
                ErrorCode.Overloaded,
                $"{context.Options.MaxWaitingSends} sends are already waiting; await earlier ones before sending more"
            );
        }

        WaitingSend send = new(message, tag, source, size, context.Clock.Ticks + context.Options.MaxBlock.Ticks);
        send.CancelBy(cancellationToken);
        route.Wait(send);
        return send.Over;
    }

    /// <summary>Resumes waiting sends. Called by a publish loop after it has settled batches.</summary>
    private void OnBufferFreed()
    {
        if (context.WaitingSends == 0 || !context.Memory.CanResumeSends)
        {
            return;
        }

        foreach ((_, TopicRoute route) in routes)
        {
            route.Pump();
        }
    }

    private void ExpireWaiting()
    {
        long now = context.Clock.Ticks;
        foreach ((_, TopicRoute route) in routes)
        {
            route.Expire(now);
        }
    }

    private static long SizeOf(in ProducerMessage message)
    {
        long size =
            OverheadBytes
            + (message.Key?.Length ?? 0)
            + (message.Value?.Length ?? 0)
            + (message.MessageId is { } id ? RecordId.HeaderName.Length + (3L * id.Length) : 0)
            + (message.FairnessKey is { } owner ? 8 + FairnessKey.HeaderName.Length + (3L * owner.Length) : 0)
            + (message.NeedsToken ? (message.Replace ? 2 : 1) * (UniqueHeaderBytes + (3L * message.UniqueId.Length)) : 0)
            + (message.MaxAttempts is null ? 0 : 12 + AttemptLimit.HeaderName.Length);
        if (!message.Headers.IsEmpty)
        {
            foreach (ref readonly RecordHeader header in message.Headers.Span)
            {
                size += 8 + (header.Key.Length * 3L) + header.Value.Length;
            }
        }

        return size;
    }

    ValueTask<DeliveryReport> IGoQueueProducer.SendAsync(string topic, ProducerMessage message, CancellationToken cancellationToken) =>
        SendAsync(topic, message, cancellationToken);

    bool IGoQueueProducer.TryEnqueue(string topic, ProducerMessage message, long tag) => TryEnqueue(topic, message, tag);

    ValueTask IGoQueueProducer.EnqueueAsync(string topic, ProducerMessage message, long tag, CancellationToken cancellationToken) =>
        EnqueueAsync(topic, message, tag, cancellationToken);
}
