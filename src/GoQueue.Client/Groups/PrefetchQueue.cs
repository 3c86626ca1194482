using System.Diagnostics.CodeAnalysis;
using System.Threading.Channels;
using GoQueue.Threading;

namespace GoQueue.Client.Groups;

/// <summary>
/// The messages that were polled and not yet started. If the readers are too slow for them, the queue releases them to the rest of the
/// group. Thread-safe.
/// </summary>
internal sealed class PrefetchQueue(GroupContext context)
{
    /// <summary>Bounds the wait for a release, because an unavailable partition must not stop the polls for the others.</summary>
    private static readonly TimeSpan MaxReleaseWait = TimeSpan.FromSeconds(1);

    // Bounded by the window.
    private readonly Channel<GroupMessage> queue = Channel.CreateUnbounded<GroupMessage>();
    private readonly AsyncSignal filled = new();
    private readonly Lock gate = new(); // orders releases and the starts of polls
    private long lastPoll;
    private long releasedThrough; // No message of this poll or an earlier one may start.
    private volatile bool hasReleased;

    public PrefetchWindow Window { get; } = new(context.Options.PrefetchMessages, context.Options.PrefetchBytes, context.Clock);

    /// <summary>
    /// Waits until the broker has the released messages, so that they come first, and returns the number of the next poll.
    /// </summary>
    public async ValueTask<long> BeginPollAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            lock (gate)
            {
                if (!hasReleased)
                {
                    return ++lastPoll;
                }

                hasReleased = false;
            }

            Task confirmed = context.WhenAttemptedAsync().WaitAsync(MaxReleaseWait, context.Client.Time, cancellationToken);
            await confirmed.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public void Add(GroupMessage message)
    {
        Window.Received(message);
        queue.Writer.TryWrite(message);
    }

    /// <summary>Call this after adding the messages of a response. A poll that was in flight during a release is released too.</summary>
    public void Filled(long poll)
    {
        if (poll <= Interlocked.Read(ref releasedThrough))
        {
            ReleaseQueued();
        }

        filled.Set();
    }

    /// <summary>Ends the queue. Readers receive the queued messages and then the exception, if there is one.</summary>
    public void Complete(Exception? problem) => queue.Writer.TryComplete(problem);

    /// <summary>Returns the next message, which the caller must pass to <see cref="TryBegin"/>, or null at the end.</summary>
    /// <exception cref="GoQueueException">Polling failed with a non-retriable error.</exception>
    public async ValueTask<GroupMessage?> NextAsync(CancellationToken cancellationToken)
    {
        if (TryNext(out GroupMessage? message))
        {
            return message;
        }

        Window.AddIdleReaders(1);
        try
        {
            message = await queue.Reader.ReadAsync(cancellationToken).ConfigureAwait(false);
            Window.Took(message, wasIdle: true);
            return message;
        }
        catch (ChannelClosedException end)
        {
            return end.InnerException switch
            {
                null => null,
                GoQueueException failure => throw failure.Copy(),
                { } problem => throw problem,
            };
        }
        finally
        {
            if (message is null)
            {
                Window.AddIdleReaders(-1);
            }
        }
    }

    /// <summary>Takes the next message if one is available without waiting.</summary>
    public bool TryNext([MaybeNullWhen(false)] out GroupMessage message)
    {
        if (!queue.Reader.TryRead(out message))
        {
            Window.RanDry();
            return false;
        }

        Window.Took(message);
        return true;
    }

    /// <summary>Marks a message as delivered to the application. Returns false if it was released or its lease was lost.</summary>
    public bool TryBegin(GroupMessage message)
    {
        Window.Began(message);
        if (message.Lease.Poll <= Interlocked.Read(ref releasedThrough) || message.Lease.Returned?.Holds(message) == true)
        {
            Release(message); // It must not overtake a returned message of its key.
            return false;
        }

        return message.Lease.TryHandOut(message.Offset, context.Clock.Ticks);
    }

    /// <summary>Discards the queued messages without settling them.</summary>
    public void Clear()
    {
        while (queue.Reader.TryRead(out _))
        {
            // The lease book releases them in order.
        }
    }

    /// <summary>Checks the readers' progress at each interval while messages are queued. Ends when cancelled, and never throws.</summary>
    public async Task ReleaseWhenSlowAsync(TimeSpan interval, CancellationToken stop)
    {
        using CancellationTokenRegistration waking = stop.Register(filled.Set);
        while (!stop.IsCancellationRequested)
        {
            await filled.WaitAsync().ConfigureAwait(false);
            Window.ShouldRelease(isFirst: true);
            while (queue.Reader.TryPeek(out _) && !stop.IsCancellationRequested)
            {
                await Task.Delay(interval, context.Client.Time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                bool isOld =
                    queue.Reader.TryPeek(out GroupMessage? oldest) && context.Clock.Ticks - oldest.Lease.ReceivedAt >= interval.Ticks;
                if (Window.ShouldRelease(isFirst: !isOld) && !stop.IsCancellationRequested)
                {
                    ReleaseQueued();
                }
            }
        }
    }

    private static void Release(GroupMessage message)
    {
        if (message.Lease.IsOpen(message.Offset))
        {
            message.Lease.Returned?.Add(message);
            message.Lease.Settle(message.Offset, SettlementOperation.GiveBackUnstarted);
        }
    }

    /// <summary>Releases the queued messages and those of the poll in flight.</summary>
    public void ReleaseQueued()
    {
        List<GroupMessage> released = [];
        lock (gate)
        {
            // Set first: a reader that takes a message during the loop must not start it ahead of a released one.
            Interlocked.Exchange(ref releasedThrough, lastPoll);
            while (queue.Reader.TryRead(out GroupMessage? message))
            {
                Release(message);
                released.Add(message);
            }

            hasReleased = true;
        }

        foreach (GroupMessage message in released)
        {
            Window.Took(message);
            Window.Began(message);
        }

        Window.ShouldRelease(isFirst: true);
    }
}
