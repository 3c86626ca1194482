using System.Diagnostics;
using GoQueue.Client.Telemetry;

namespace GoQueue.Client.Groups;

/// <summary>
/// Runs the application's handler concurrently and settles each message according to the outcome. A watchdog cancels the handlers that have
/// lost their lease or exceeded a timeout, and replaces the worker of a handler that ignores the cancellation.
/// </summary>
internal sealed class HandlerRunner(GroupContext context, MessageSource source, Func<GroupMessage, CancellationToken, Task> handler)
{
    private static readonly TimeSpan WatchInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>How long a cancelled handler may take to return before its message is settled without it.</summary>
    private static readonly TimeSpan CancellationGrace = TimeSpan.FromSeconds(2);

    private readonly GroupSettingsCache settings = new(context);
    private readonly OrderedRetries retries = new(context, source);
    private readonly SemaphoreSlim taking = new(1, 1);
    private readonly SemaphoreSlim? slots = context.Options.SharedConcurrency?.Slots;
    private readonly SlotReader? slotReader = context.Options.SharedConcurrency is { } shared ? new(context, source, shared.Slots) : null;
    private readonly HandlerAttempt?[] attempts = new HandlerAttempt?[context.Options.Concurrency]; // by worker
    private readonly TaskCompletionSource finished = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private KeyOrder? order;
    private int workers = context.Options.Concurrency;
    private Exception? failure;

    /// <summary>Ends after <paramref name="stop"/>, when every handler has returned or was abandoned.</summary>
    /// <exception cref="GoQueueException">Polling failed with a non-retriable error.</exception>
    public async Task RunAsync(CancellationToken stop)
    {
        await source.Prepared.WaitAsync(stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        order = context.KeepsKeyOrder || context.Options.Order == HandlingOrder.PerKey ? new KeyOrder() : null;
        for (int worker = 0; worker < attempts.Length; worker++)
        {
            StartWorker(worker, null, stop);
        }

        while (!finished.Task.IsCompleted && !stop.IsCancellationRequested)
        {
            await finished.Task.WaitAsync(WatchInterval, context.Client.Time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Watch(isStopOverdue: false, stop);
        }

        // Stop polling and immediately release the messages that have not been started.
        long deadline = context.Clock.Ticks + context.Options.StopTimeout.Ticks;
        await source.StopAsync().ConfigureAwait(false);
        for (bool isOverdue = false; !finished.Task.IsCompleted; )
        {
            if (!isOverdue && context.Clock.Ticks >= deadline)
            {
                isOverdue = true;
                context.Log.StopTimedOut(context.Options.Group, context.Options.StopTimeout);
            }

            Watch(isOverdue, stop);
            await finished
                .Task.WaitAsync(WatchInterval, context.Client.Time, CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await finished.Task.ConfigureAwait(false);
    }

    private void Watch(bool isStopOverdue, CancellationToken stop)
    {
        long now = context.Clock.Ticks;
        for (int worker = 0; worker < attempts.Length; worker++)
        {
            if (Volatile.Read(ref attempts[worker]) is not { HasEnded: false } attempt)
            {
                continue;
            }

            GroupMessage message = attempt.Message;
            if (attempt.Interruption != Interruption.None)
            {
                if (now - attempt.InterruptedAt >= CancellationGrace.Ticks && attempt.TryEnd())
                {
                    context.Log.HandlerAbandoned(context.Options.Group, message.Lease.Partition.Name, message.Offset);
                    StartWorker(worker, attempt, stop);
                }
            }
            else if (isStopOverdue)
            {
                attempt.Interrupt(Interruption.Stopped, now);
            }
            else if (message.IsTakenAway || (message.Lease.HasEnded(message.Offset, now) && !message.IsSettled))
            {
                context.Log.LeaseLost(context.Options.Group, message.Lease.Partition.Name, message.Offset);
                attempt.Interrupt(Interruption.LeaseLost, now);
            }
            else if (now - attempt.StartedAt >= context.Options.HandlerTimeout?.Ticks)
            {
                attempt.Interrupt(Interruption.TimedOut, now);
            }
            else if (message.IsCancelled && attempt.TryCancelJob())
            {
                context.Log.JobCancelled(context.Options.Group, message.Lease.Partition.Name, message.Offset);
            }
        }
    }

    /// <param name="abandoned">The attempt of the worker that the new one replaces, or null.</param>
    private void StartWorker(int worker, HandlerAttempt? abandoned, CancellationToken stop) =>
        _ = Task.Run(() => WorkAsync(worker, abandoned, stop), CancellationToken.None);

    /// <summary>Never throws. The last worker to end completes <see cref="finished"/>.</summary>
    private async Task WorkAsync(int worker, HandlerAttempt? abandoned, CancellationToken stop)
    {
        bool hasSlot = abandoned is not null; // A replacement inherits the slot.
        try
        {
            GroupMessage? message = null;
            if (abandoned is not null)
            {
                Handling ended = await SettleInterruptedAsync(abandoned, null, stop).ConfigureAwait(false);
                message = ended == Handling.Settled ? order?.End(abandoned.Message) : null;
            }

            while (!stop.IsCancellationRequested)
            {
                ReleaseSlot();
                if (message is null)
                {
                    message = await NextAsync(stop).ConfigureAwait(false);
                }
                else if (slots is not null)
                {
                    await slots.WaitAsync(stop).ConfigureAwait(false); // A busy key must not keep its slot from the other consumers.
                }

                if (message is null)
                {
                    break;
                }

                hasSlot = true;
                await CancellationCheck.RunAsync(context, message, stop).ConfigureAwait(false);

                // When stopping, skip unstarted messages; they are released.
                Handling handling =
                    !stop.IsCancellationRequested && source.TryBegin(message)
                        ? await HandleAsync(worker, message, stop).ConfigureAwait(false)
                        : Handling.Settled;
                if (handling == Handling.Abandoned)
                {
                    return; // Another worker has replaced this one.
                }

                message = handling == Handling.Settled ? order?.End(message) : null;
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // nothing was taken
        }
        catch (Exception problem)
        {
            Interlocked.CompareExchange(ref failure, problem, null);
            source.Fail(problem);
        }

        ReleaseSlot();
        if (Interlocked.Decrement(ref workers) == 0)
        {
            _ = Volatile.Read(ref failure) is { } first ? finished.TrySetException(first) : finished.TrySetResult();
        }

        void ReleaseSlot()
        {
            if (hasSlot)
            {
                hasSlot = false;
                slots?.Release();
            }
        }
    }

    /// <summary>
    /// Returns the next message whose key is idle. Workers take messages one at a time, so that they enter the per-key order in sequence.
    /// With a shared concurrency, the message comes with a slot.
    /// </summary>
    private async ValueTask<GroupMessage?> NextAsync(CancellationToken stop)
    {
        if (order is null && slotReader is null)
        {
            return await source.NextAsync(stop).ConfigureAwait(false);
        }

        await taking.WaitAsync(stop).ConfigureAwait(false);
        try
        {
            while (true)
            {
                GroupMessage? message = slotReader is null
                    ? await source.NextAsync(stop).ConfigureAwait(false)
                    : await slotReader.NextAsync(stop).ConfigureAwait(false);
                if (message is null || order?.TryBegin(message) != false)
                {
                    return message;
                }

                slots?.Release();
            }
        }
        finally
        {
            taking.Release();
        }
    }

    private async ValueTask<Handling> HandleAsync(int worker, GroupMessage message, CancellationToken stop)
    {
        for (int failures = 1; ; failures++)
        {
            HandlerAttempt attempt = new(message, context.Clock.Ticks);
            Volatile.Write(ref attempts[worker], attempt);
            Exception? problem = await InvokeAsync(attempt).ConfigureAwait(false);
            if (!attempt.TryEnd())
            {
                return Handling.Abandoned;
            }

            Volatile.Write(ref attempts[worker], null);
            if (attempt.Interruption != Interruption.None)
            {
                // A handler that returns may have left its work incomplete.
                return await SettleInterruptedAsync(attempt, problem, stop).ConfigureAwait(false);
            }

            if (message.IsCancelled && problem is not null)
            {
                if (problem is not OperationCanceledException)
                {
                    context.HandlerFailed(message, message.Attempt - 1 + failures, problem);
                }

                problem = null;
            }

            if (problem is null)
            {
                // This has no effect if the handler has settled the message.
                message.AckWithPoll(context.PollAcks, TimeSpan.FromTicks(context.Clock.Ticks - attempt.StartedAt));
                retries.Succeeded();
                return Handling.Settled;
            }

            message.Result = null; // A local retry must not store the result of this attempt.
            context.HandlerFailed(message, message.Attempt - 1 + failures, problem);
            if (context.Options.IsExclusive)
            {
                return await FailAsync(message, problem, stop).ConfigureAwait(false);
            }

            if (!await ShouldRetryAsync(message, problem, failures, stop).ConfigureAwait(false))
            {
                return Handling.Settled;
            }
        }
    }

    /// <summary>Returns the handler's exception, or null.</summary>
    private async ValueTask<Exception?> InvokeAsync(HandlerAttempt attempt)
    {
        Exception? failed = null;
        using Activity? span = MessageSpans.Process(attempt.Message, context.Options.Group);
        try
        {
            await handler(attempt.Message, attempt.Token).ConfigureAwait(false);
        }
        catch (Exception problem)
        {
            failed = problem;
        }

        bool isExpected = attempt.Interruption == Interruption.Stopped || attempt.Message.IsCancelled;
        Exception? reported = isExpected && failed is OperationCanceledException ? null : failed;
        if (reported is not null)
        {
            span.Failed(reported);
        }

        TimeSpan duration = TimeSpan.FromTicks(context.Clock.Ticks - attempt.StartedAt);
        MessageMetrics.Processed(attempt.Message.Topic, context.Options.Group, duration, reported);
        return failed;
    }

    /// <param name="problem">The exception of the cancelled handler; null if it returned or is still running.</param>
    private async Task<Handling> SettleInterruptedAsync(HandlerAttempt attempt, Exception? problem, CancellationToken stop)
    {
        GroupMessage message = attempt.Message;
        if (attempt.Interruption == Interruption.LeaseLost)
        {
            message.Lease.Returned?.Add(message);
            message.Lease.TryTakeAway(message.Offset); // The broker redelivers it.
        }
        else if (attempt.Interruption == Interruption.Stopped)
        {
            if (problem is not (null or OperationCanceledException))
            {
                context.HandlerFailed(message, message.Attempt, problem);
            }

            message.Extend(TimeSpan.Zero); // cancellation does not count as a failed attempt
        }
        else
        {
            TimeoutException reason = new($"The handler exceeded HandlerTimeout ({context.Options.HandlerTimeout})", problem);
            context.HandlerFailed(message, message.Attempt, reason);
            return await FailAsync(message, reason, stop).ConfigureAwait(false);
        }

        return Handling.Settled;
    }

    private async Task<Handling> FailAsync(GroupMessage message, Exception problem, CancellationToken stop)
    {
        bool awaitsRetry = await retries.FailAsync(message, problem, stop).ConfigureAwait(false);
        return awaitsRetry ? Handling.AwaitsRetry : Handling.Settled;
    }

    /// <summary>Settles a failed message or, if key order requires a local retry, waits for the backoff and returns true.</summary>
    private async Task<bool> ShouldRetryAsync(GroupMessage message, Exception problem, int failures, CancellationToken stop)
    {
        string reason = FailureReason.Of(problem, context.Options);
        if (message.TryRejectForResult(problem))
        {
            return false;
        }

        if (order is null || message.Key is null || message.IsSettled)
        {
            message.Nack(reason: reason);
            return false;
        }

        ConsumerGroupSettings? group = await settings.GetAsync(stop).ConfigureAwait(false);
        if (group is not null && context.KeepsKeyOrder)
        {
            message.Nack(reason: reason); // The broker applies the group's retry settings and holds back the key.
            return false;
        }

        int attempt = message.Attempt - 1 + failures;
        RetryPolicy policy = new(group, context.Catalog.Find(message.Topic));
        if (attempt >= policy.MaxAttemptsOf(message))
        {
            message.Reject(reason);
            return false;
        }

        message.IsLastLocalAttempt = attempt + 1 >= policy.MaxAttemptsOf(message);
        TimeSpan rest = policy.BackoffAfter(attempt, failures);
        await Task.Delay(rest < RetryPolicy.MaxBackoff ? rest : RetryPolicy.MaxBackoff, context.Client.Time, stop)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (stop.IsCancellationRequested || message.IsCancelled)
        {
            message.Nack(reason: reason);
        }

        if (message.Lease.HasEnded(message.Offset, context.Clock.Ticks))
        {
            message.Lease.Returned?.Add(message);
            message.Lease.TryTakeAway(message.Offset);
        }

        return !message.IsSettled; // the lease or the partition may have been lost during the backoff
    }

    private enum Handling
    {
        Settled,

        /// <summary>The message keeps its key, but not its worker.</summary>
        AwaitsRetry,

        /// <summary>The watchdog has replaced the worker.</summary>
        Abandoned,
    }
}
