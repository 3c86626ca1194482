using System.Runtime.CompilerServices;
using GoQueue.Client.Groups;
using GoQueue.Client.Transactions;

namespace GoQueue.Client;

/// <summary>
/// Shares the messages of topics with the other consumers of the same group. Each message is delivered to one consumer, and is redelivered,
/// possibly to another consumer, until it is acknowledged. No message is lost if a consumer crashes. Either enumerate the consumer and
/// settle each message, or pass a handler to <see cref="RunAsync"/>. Only one enumeration or run can be active at a time; the other members
/// are thread-safe.
/// </summary>
/// <remarks>
/// In a shared group (the default), every consumer receives messages from every partition. In an exclusive group, each partition is
/// assigned to one member, which reads it in order. The consumer joins an exclusive group when it is first enumerated, and stays a member
/// until it is disposed.
/// </remarks>
public sealed class GoQueueGroupConsumer : IGoQueueGroupConsumer, IAsyncDisposable
{
    /// <summary>The minimum time that a stopping run waits for the broker to confirm its last settlements.</summary>
    private static readonly TimeSpan MinFlushTime = TimeSpan.FromSeconds(3);

    private readonly GroupContext context;
    private readonly GroupMembership? membership;
    private readonly CancellationTokenSource disposing = new();
    private Task renewing = Task.CompletedTask;
    private int isReading;
    private int disposed;
    private bool hasFlushTimedOut;

    internal GoQueueGroupConsumer(GroupContext context)
    {
        this.context = context;
        membership = context.Options.IsExclusive ? new GroupMembership(context) : null;
    }

    /// <summary>The partitions currently assigned to this consumer in an exclusive group. Empty in a shared group.</summary>
    public IReadOnlyList<PartitionName> Assignment => membership?.Assignment ?? [];

    /// <summary>
    /// Receives messages one at a time. When the enumeration ends, prefetched messages are released to the group. Messages that were
    /// already returned can still be settled until the consumer is disposed.
    /// </summary>
    /// <param name="cancellationToken">Ends the enumeration.</param>
    /// <exception cref="GoQueueException">
    /// UnknownTopic, InvalidGroupName, GroupTypeMismatch, DuplicateInstance, or another non-retriable error. Retriable errors are retried
    /// indefinitely.
    /// </exception>
    public async IAsyncEnumerable<GroupMessage> ReadAsync([EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        MessageSource source = Begin(hasHandler: false);
        try
        {
            while (await source.NextAsync(cancellationToken).ConfigureAwait(false) is { } message)
            {
                await CancellationCheck.RunAsync(context, message, cancellationToken).ConfigureAwait(false);
                if (!source.TryBegin(message))
                {
                    continue;
                }

                yield return message;
                if (context.Options.AutoCommit)
                {
                    message.Lease.Partition.Commits.Processed(message);
                }
            }
        }
        finally
        {
            await source.StopAsync().ConfigureAwait(false);
            Volatile.Write(ref isReading, 0);
        }
    }

    /// <summary>
    /// Passes each message to <paramref name="handler"/>, up to <see cref="GroupConsumerOptions.Concurrency"/> at a time, and renews leases
    /// while it runs. Unless the handler settles the message itself, the message is acknowledged when the handler returns and nacked when
    /// it throws. The topic's settings limit the number of attempts. When <paramref name="stop"/> is cancelled, the consumer stops polling,
    /// releases the messages that it has not started, and waits up to <see cref="GroupConsumerOptions.StopTimeout"/> for running handlers.
    /// The run waits for topics that do not exist yet; see <see cref="GroupConsumerOptions.WaitForTopics"/>.
    /// </summary>
    /// <param name="handler">
    /// Processes a message.
    /// Its token is cancelled when the lease is lost, after <see cref="GroupConsumerOptions.HandlerTimeout"/>, or when stopping times out.
    /// The run continues without a handler that has not returned two seconds later.
    /// </param>
    /// <param name="stop">Stops the run gracefully, without an exception.</param>
    /// <exception cref="GoQueueException">See <see cref="ReadAsync"/>.</exception>
    public async Task RunAsync(Func<GroupMessage, CancellationToken, Task> handler, CancellationToken stop = default)
    {
        MessageSource source = Begin(hasHandler: true, runsHandlers: true);
        try
        {
            await RunAndFlushAsync(new HandlerRunner(context, source, handler).RunAsync, stop).ConfigureAwait(false);
        }
        finally
        {
            Volatile.Write(ref isReading, 0);
        }
    }

    /// <summary>
    /// Runs an exactly-once consume-transform-produce loop. The consumer passes messages to <paramref name="handler"/> with a transaction
    /// to publish through, acknowledges them in that transaction, and commits it. After any failure or crash before the commit, the
    /// messages are redelivered and their output is never visible. If the handler throws, the consumer splits the messages in half and
    /// retries each half until it isolates the failing messages, which it nacks. Consumers of the output must use read-committed isolation,
    /// which is the default.
    /// </summary>
    /// <param name="transactionalId">
    /// Unique per running consumer and stable across restarts, for example the group name and the host name.
    /// </param>
    /// <param name="handler">Processes the messages. Side effects outside the transaction may be repeated.</param>
    /// <param name="maxMessages">
    /// The maximum number of messages per transaction, 1 to 10000. A transaction takes only those already available.
    /// </param>
    /// <param name="stop">Stops the run after the current transaction, without an exception.</param>
    /// <exception cref="GoQueueException">
    /// InvalidProducerEpoch if another consumer uses the same transactional id. For other errors, see <see cref="ReadAsync"/>.
    /// </exception>
    public async Task RunTransactionsAsync(
        string transactionalId,
        Func<IReadOnlyList<GroupMessage>, GoQueueTransaction, CancellationToken, Task> handler,
        int maxMessages = 100,
        CancellationToken stop = default
    )
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(maxMessages, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(maxMessages, 10_000);
        MessageSource source = Begin(hasHandler: true);
        try
        {
            TransactionLoop loop = new(context, source, context.Transactions, transactionalId, maxMessages, handler);
            await RunAndFlushAsync(loop.RunAsync, stop).ConfigureAwait(false);
        }
        finally
        {
            Volatile.Write(ref isReading, 0);
        }
    }

    /// <summary>
    /// In an exclusive group, marks a message and all earlier messages of its partition as processed. The commit omits messages that the
    /// application has nacked, snoozed, released or rejected, and redeliveries that it did not receive before <paramref name="upTo"/>.
    /// </summary>
    /// <param name="upTo">A message that this consumer returned.</param>
    /// <param name="cancellationToken">Cancels the wait. The commit may still take effect.</param>
    /// <exception cref="GoQueueException">The commit failed, for example with FencedMember if the partition was reassigned.</exception>
    /// <exception cref="InvalidOperationException">The group is shared, so each message must be settled individually.</exception>
    public Task CommitAsync(GroupMessage upTo, CancellationToken cancellationToken = default) =>
        membership is not null
            ? membership.CommitAsync(upTo, cancellationToken)
            : throw new InvalidOperationException("a shared group has no offset commits: acknowledge each message instead");

    /// <summary>Completes when every earlier settlement has been confirmed by the broker or has finally failed.</summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task FlushAsync(CancellationToken cancellationToken = default) => context.FlushAsync().WaitAsync(cancellationToken);

    /// <summary>
    /// Ends any active enumeration, releases all unsettled messages, waits up to <see cref="GroupConsumerOptions.StopTimeout"/> for
    /// outstanding responses, and leaves the group. Stop a run with its token first, so that its handlers can finish.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref disposed, 1) != 0)
        {
            return;
        }

        if (context.Source is { } source)
        {
            await source.StopAsync().ConfigureAwait(false);
        }

        await disposing.CancelAsync().ConfigureAwait(false);
        await renewing.ConfigureAwait(false);
        context.Leases.GiveBack(alsoInHands: true);
        context.DelayedReleases.ReleaseAll();
        TimeSpan limit = hasFlushTimedOut ? TimeSpan.Zero : context.Options.StopTimeout;
        await EndAsync().WaitAsync(limit, context.Client.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        context.Close();
        await context.FlushAsync().ConfigureAwait(false);
        context.Dispose();
    }

    private async Task EndAsync()
    {
        await context.FlushAsync().ConfigureAwait(false);
        if (membership is not null)
        {
            await membership.StopAsync().ConfigureAwait(false);
        }
    }

    /// <summary>The handlers and the last settlements share one stop timeout, so that a broker outage does not extend it.</summary>
    private async Task RunAndFlushAsync(Func<CancellationToken, Task> run, CancellationToken stop)
    {
        long stoppedAt = long.MaxValue;
        using (stop.Register(() => Interlocked.Exchange(ref stoppedAt, context.Clock.Ticks)))
        {
            await run(stop).ConfigureAwait(false);
        }

        context.DelayedReleases.ReleaseAll();
        TimeSpan left =
            context.Options.StopTimeout - TimeSpan.FromTicks(Math.Max(0, context.Clock.Ticks - Interlocked.Read(ref stoppedAt)));
        Task flushing = context.FlushAsync();
        await flushing
            .WaitAsync(left > MinFlushTime ? left : MinFlushTime, context.Client.Time, CancellationToken.None)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        hasFlushTimedOut = !flushing.IsCompleted;
        if (hasFlushTimedOut)
        {
            context.Log.StoppedUnconfirmed(context.Options.Group);
        }
    }

    private MessageSource Begin(bool hasHandler, bool runsHandlers = false)
    {
        ObjectDisposedException.ThrowIf(Volatile.Read(ref disposed) != 0, this);
        if (Interlocked.Exchange(ref isReading, 1) != 0)
        {
            throw new InvalidOperationException(
                "the consumer is already being read; create one consumer per reader, or raise its concurrency"
            );
        }

        hasFlushTimedOut = false;
        context.WaitsForTopics = context.Options.WaitForTopics ?? hasHandler;
        bool isLimitedByTimeout = runsHandlers && context.Options is { HandlerTimeout: not null, RenewFor.Ticks: > 0 };
        context.RenewFor = isLimitedByTimeout ? TimeSpan.MaxValue : context.Options.RenewFor;
        if (renewing.IsCompleted && membership is null)
        {
            renewing = Task.Run(RenewAsync);
        }

        MessageSource source = new(context, membership);
        context.Source = source;
        membership?.Start(); // reports its failures to the source
        source.Start(runsHandlers);
        return source;
    }

    /// <summary>Never throws.</summary>
    private async Task RenewAsync()
    {
        long renewedAt = context.Clock.Ticks;
        TimeSpan waited = TimeSpan.Zero;
        while (!disposing.IsCancellationRequested)
        {
            // Any poll response can shorten the visibility timeout, so the wait is bounded.
            TimeSpan wait = TimeSpan.FromMilliseconds(Math.Clamp(((context.Visibility / 4) - waited).TotalMilliseconds, 1, 250));
            await Task.Delay(wait, context.Client.Time, disposing.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            context.Leases.Progress.Send(context.Clock.Ticks, context.Visibility, context.RenewFor);
            waited = TimeSpan.FromTicks(context.Clock.Ticks - renewedAt);
            if (waited >= context.Visibility / 4)
            {
                (renewedAt, waited) = (context.Clock.Ticks, TimeSpan.Zero);
                context.Leases.Renew(renewedAt, context.Visibility, context.RenewFor);
                if (
                    context.RenewFor is { Ticks: > 0 and var limit }
                    && context.Leases.FindHeldSince(context.Clock.Ticks - limit) is { } overdue
                )
                {
                    context.Log.RenewalStopped(context.Options.Group, overdue.Name);
                }
            }
        }
    }

    Task IGoQueueGroupConsumer.RunTransactionsAsync(
        string transactionalId,
        Func<IReadOnlyList<GroupMessage>, IGoQueueTransaction, CancellationToken, Task> handler,
        int maxMessages,
        CancellationToken stop
    ) => RunTransactionsAsync(transactionalId, handler, maxMessages, stop);
}
