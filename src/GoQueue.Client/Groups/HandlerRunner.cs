using System.Diagnostics;
using GoQueue.Client.Telemetry;

namespace GoQueue.Client.Groups;

/// <summary>Runs the application's handler concurrently and settles each message according to the outcome.</summary>
internal sealed class HandlerRunner(GroupContext context, MessageSource source, Func<GroupMessage, CancellationToken, Task> handler)
{
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromMinutes(1);

    private readonly KeyOrder? order = context.Options.HandlesInOrder ? new KeyOrder() : null;
    private readonly GroupSettingsCache settings = new(context);
    private readonly SemaphoreSlim taking = new(1, 1);
    private readonly CancellationTokenSource cutting = new(); // cancels handlers that exceed the stop timeout

    /// <summary>Ends after <paramref name="stop"/>, when no handler runs any more.</summary>
    /// <exception cref="GoQueueException">Polling failed with a non-retriable error.</exception>
    public async Task RunAsync(CancellationToken stop)
    {
        Task[] workers =
        [
            .. Enumerable.Range(0, context.Options.Concurrency).Select(_ => Task.Run(() => WorkAsync(stop), CancellationToken.None)),
        ];
        Task working = Task.WhenAll(workers);
        TaskCompletionSource stopped = new(TaskCreationOptions.RunContinuationsAsynchronously);
        using (stop.UnsafeRegister(static state => ((TaskCompletionSource)state!).TrySetResult(), stopped))
        {
            await Task.WhenAny(working, stopped.Task).ConfigureAwait(false);
        }

        // Stop polling and immediately release the messages that have not been started.
        await source.StopAsync().ConfigureAwait(false);
        await Task.WhenAny(working, Task.Delay(context.Options.StopTimeout, context.Client.Time, cutting.Token)).ConfigureAwait(false);
        if (!working.IsCompleted)
        {
            context.Log.StopTimedOut(context.Options.Group, context.Options.StopTimeout);
        }

        await cutting.CancelAsync().ConfigureAwait(false);
        await working.ConfigureAwait(false);
    }

    private async Task WorkAsync(CancellationToken stop)
    {
        try
        {
            while (!stop.IsCancellationRequested && await NextAsync(stop).ConfigureAwait(false) is { } first)
            {
                for (GroupMessage? message = first; message is not null; message = order?.End(message))
                {
                    // When stopping, skip unstarted messages; they are released.
                    if (!stop.IsCancellationRequested && source.TryBegin(message))
                    {
                        await HandleAsync(message, stop).ConfigureAwait(false);
                    }
                }
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // nothing was taken
        }
    }

    /// <summary>
    /// Returns the next message whose key is idle. Workers take messages one at a time, so that they enter the per-key order in sequence.
    /// </summary>
    private async ValueTask<GroupMessage?> NextAsync(CancellationToken stop)
    {
        if (order is null)
        {
            return await source.NextAsync(stop).ConfigureAwait(false);
        }

        await taking.WaitAsync(stop).ConfigureAwait(false);
        try
        {
            GroupMessage? message;
            do
            {
                message = await source.NextAsync(stop).ConfigureAwait(false);
            } while (message is not null && !order.TryBegin(message));

            return message;
        }
        finally
        {
            taking.Release();
        }
    }

    private async Task HandleAsync(GroupMessage message, CancellationToken stop)
    {
        for (int failures = 1; ; failures++)
        {
            long began = context.Clock.Ticks;
            Exception? failed = null;
            using Activity? span = MessageSpans.Process(message, context.Options.Group);
            try
            {
                await handler(message, cutting.Token).ConfigureAwait(false);
                message.Ack(); // unless the handler has settled it otherwise
                return;
            }
            catch (OperationCanceledException) when (cutting.IsCancellationRequested)
            {
                message.Extend(TimeSpan.Zero); // cancellation does not count as a failed attempt
                return;
            }
            catch (Exception problem)
            {
                failed = problem;
                span.Failed(problem);
                span?.Dispose(); // exclude failure handling from the span
                context.HandlerFailed(message, message.Attempt - 1 + failures, problem);
                if (!await ShouldRetryAsync(message, problem, failures, stop).ConfigureAwait(false))
                {
                    return;
                }
            }
            finally
            {
                MessageMetrics.Processed(message.Topic, context.Options.Group, TimeSpan.FromTicks(context.Clock.Ticks - began), failed);
            }
        }
    }

    /// <summary>Settles a failed message or, if key order requires a local retry, waits for the backoff and returns true.</summary>
    private async Task<bool> ShouldRetryAsync(GroupMessage message, Exception problem, int failures, CancellationToken stop)
    {
        string reason = FailureReason.Of(problem, context.Options);
        if (order is null || message.Key is null || message.IsSettled)
        {
            message.Nack(reason: reason);
            return false;
        }

        ConsumerGroupSettings? group = await settings.GetAsync(stop).ConfigureAwait(false);
        if (group is not null && context.Options.KeepKeyOrder)
        {
            message.Nack(reason: reason); // The broker applies the group's retry settings and holds back the key.
            return false;
        }

        int attempt = message.Attempt - 1 + failures;
        IReadOnlyList<TimeSpan> schedule = group?.RetrySchedule ?? [];
        Topics.TopicLayout? topic = context.Catalog.Find(message.Topic);
        if (attempt >= (group?.MaxAttempts ?? (schedule.Count > 0 ? schedule.Count + 1 : topic?.MaxAttempts ?? 1)))
        {
            message.Reject(reason);
            return false;
        }

        TimeSpan rest =
            schedule.Count > 0
                ? schedule[Math.Min(attempt, schedule.Count) - 1]
                : (topic?.RetryBackoff ?? TimeSpan.Zero)
                    * (topic?.IsBackoffLinear == true ? failures : Math.Pow(2, Math.Min(failures - 1, 20)));
        await Task.Delay(rest < MaxBackoff ? rest : MaxBackoff, context.Client.Time, stop)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (stop.IsCancellationRequested)
        {
            message.Nack(reason: reason);
        }

        return !message.IsSettled; // the partition may have been lost during the backoff
    }
}
