using System.Diagnostics.CodeAnalysis;
using System.Threading.Channels;
using GoQueue.Client.Topics;
using GoQueue.Client.Transport;
using GoQueue.Contracts.V1;
using GoQueue.Core;
using ErrorCode = GoQueue.Core.ErrorCode;

namespace GoQueue.Client.Groups;

/// <summary>The messages of one enumeration, polled ahead as far as <see cref="PrefetchWindow"/> allows. Any number of readers.</summary>
internal sealed partial class MessageSource(GroupContext context, GroupMembership? membership)
{
    /// <summary>The long-poll wait time.</summary>
    private static readonly TimeSpan Wait = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The grace period for the last poll when stopping. Cancelling a poll leaves its in-flight messages leased until they expire, and a
    /// poll that has messages returns immediately.
    /// </summary>
    private static readonly TimeSpan LastPoll = TimeSpan.FromMilliseconds(100);

    // Bounded by the window.
    private readonly Channel<GroupMessage> queue = Channel.CreateUnbounded<GroupMessage>(
        new UnboundedChannelOptions { SingleWriter = true }
    );
    private readonly PrefetchWindow window = new(context.Options.PrefetchMessages, context.Options.PrefetchBytes, context.Clock);
    private readonly CancellationTokenSource cutting = new();
    private readonly List<IDisposable> watches = [];
    private readonly Dictionary<PartitionName, HeldPartition> shared = [];
    private volatile bool isStopping;

    // Token from the last response. Sending it back lets the broker redeliver the messages of a lost response.
    private string received = "";
    private volatile Uri? polled;
    private CancellationTokenSource? moving;
    private Task running = Task.CompletedTask;

    public void Start() => running = Task.Run(RunAsync);

    /// <summary>Returns the next message, which the caller must start or release, or null at the end.</summary>
    /// <exception cref="GoQueueException">Polling failed with a non-retriable error.</exception>
    public async ValueTask<GroupMessage?> NextAsync(CancellationToken cancellationToken)
    {
        if (!queue.Reader.TryRead(out GroupMessage? message))
        {
            window.RanDry();
            try
            {
                message = await queue.Reader.ReadAsync(cancellationToken).ConfigureAwait(false);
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
        }

        window.Took(message);
        return message;
    }

    /// <summary>Takes the next message if one is available without waiting.</summary>
    public bool TryNext([MaybeNullWhen(false)] out GroupMessage message)
    {
        if (!queue.Reader.TryRead(out message))
        {
            window.RanDry(); // Otherwise the window would never grow for a batch reader, whose next message arrives during processing.
            return false;
        }

        window.Took(message);
        return true;
    }

    /// <summary>Marks a message as delivered to the application. Returns false if its lease was lost.</summary>
    public bool TryBegin(GroupMessage message)
    {
        window.Began(message);
        if (message.Lease.Returned?.Holds(message) == true)
        {
            message.Lease.TryClose(message.Offset); // redelivered after the returned message with the same key
        }

        return message.Lease.TryHandOut(message.Offset, context.Clock.Ticks);
    }

    /// <summary>Stops polling. Readers receive the queued messages and then this exception.</summary>
    public void Fail(Exception problem)
    {
        queue.Writer.TryComplete(problem);
        isStopping = true;
        window.Stop();
    }

    /// <summary>Stops polling and releases unstarted messages. Readers receive no more messages.</summary>
    public async Task StopAsync()
    {
        isStopping = true;
        window.Stop();
        await Task.WhenAny(running, Task.Delay(LastPoll, context.Client.Time)).ConfigureAwait(false);
        await cutting.CancelAsync().ConfigureAwait(false);
        await running.ConfigureAwait(false);
        while (queue.Reader.TryRead(out _))
        {
            // released below, in order
        }

        context.Leases.GiveBack(alsoInHands: false);
        watches.ForEach(static watch => watch.Dispose());
    }

    /// <summary>The poll loop. Never throws; a failure completes the queue.</summary>
    private async Task RunAsync()
    {
        try
        {
            await LearnTopicsAsync().ConfigureAwait(false);
            for (int failures = 0; !isStopping; )
            {
                (int messages, int bytes) = await window.WaitAsync().ConfigureAwait(false);
                if (isStopping)
                {
                    break;
                }

                try
                {
                    await PollAsync(messages, bytes).ConfigureAwait(false);
                    failures = 0;
                }
                catch (Exception problem) when (!cutting.IsCancellationRequested)
                {
                    await RecoverAsync(problem, ++failures).ConfigureAwait(false);
                }
            }

            queue.Writer.TryComplete();
        }
        catch (Exception end)
        {
            queue.Writer.TryComplete(cutting.IsCancellationRequested ? null : end);
        }
    }

    /// <summary>Backs off after a failed poll, or throws if the error is not retriable.</summary>
    private async Task RecoverAsync(Exception problem, int failures)
    {
        GoQueueException failure = GrpcChannel.Translate(polled, problem);
        if (membership is not null && failure.Code is ErrorCode.UnknownMember or ErrorCode.FencedMember)
        {
            membership.HeartbeatNow(); // the heartbeat refreshes the membership
        }
        else if (context.ShouldRetry(failure))
        {
            context.Log.GroupRetrying(context.Options.Group, failure);
        }
        else
        {
            throw failure;
        }

        if (polled is { } address && failure.Code is ErrorCode.Unreachable or ErrorCode.Timeout)
        {
            context.Caller.Nodes.Failed(polled);
        }

        polled = null;
        await Task.Delay(Backoff.After(failures, context.Client), context.Client.Time, cutting.Token)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task LearnTopicsAsync()
    {
        foreach (string topic in context.Topics)
        {
            for (int failures = 1; context.Catalog.Find(topic) is null; failures++)
            {
                try
                {
                    await context.Catalog.GetAsync(topic).WaitAsync(cutting.Token).ConfigureAwait(false);
                }
                catch (GoQueueException failure) when (context.ShouldRetry(failure))
                {
                    context.Log.GroupRetrying(context.Options.Group, failure);
                    await Task.Delay(Backoff.After(failures, context.Client), context.Client.Time, cutting.Token).ConfigureAwait(false);
                }
            }

            watches.Add(context.Catalog.Watch(topic, LayoutChanged));
        }
    }

    /// <summary>
    /// Loads the metadata of a topic matched by a pattern, so that settlements go to its leaders. Never throws, because any node can
    /// forward them.
    /// </summary>
    private async ValueTask DiscoverTopicAsync(string topic)
    {
        if (context.Topics.Contains(topic))
        {
            return;
        }

        try
        {
            await context.Catalog.GetAsync(topic).WaitAsync(cutting.Token).ConfigureAwait(false);
            context.Add(topic);
            watches.Add(context.Catalog.Watch(topic, LayoutChanged));
        }
        catch (Exception problem) when (problem is GoQueueException or OperationCanceledException)
        {
            // Retried when the topic's next messages arrive.
        }
    }

    /// <summary>Cancels a poll to a node that no longer leads any subscribed partition, because that node may be down.</summary>
    private void LayoutChanged(TopicLayout layout)
    {
        if (polled is { } address && context.Leaders().ToArray() is { Length: > 0 } leaders && !leaders.Contains(address))
        {
            polled = null;
            _ = Volatile.Read(ref moving)?.CancelAsync();
        }
    }
}
