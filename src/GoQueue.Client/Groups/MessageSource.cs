using System.Diagnostics.CodeAnalysis;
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

    /// <summary>How long stopping waits for the confirmation of the acknowledgements that the last poll carries.</summary>
    private static readonly TimeSpan LastAcks = TimeSpan.FromSeconds(2);

    /// <summary>How often a run checks that its handlers keep up with the prefetched messages.</summary>
    private static readonly TimeSpan HandlerCheckInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>The same for an enumeration or a transaction loop, which may pause to process a batch.</summary>
    private static readonly TimeSpan ReaderCheckInterval = TimeSpan.FromSeconds(1);

    private readonly PrefetchQueue queue = new(context);
    private readonly MissingTopics missing = new(context);
    private readonly TaskCompletionSource prepared = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource cutting = new();
    private readonly List<IDisposable> watches = [];
    private readonly Dictionary<PartitionName, HeldPartition> shared = [];
    private volatile bool isStopping;

    // Token from the last response. Sending it back lets the broker redeliver the messages of a lost response.
    private string received = "";
    private volatile Uri? polled;
    private CancellationTokenSource? moving;
    private Task running = Task.CompletedTask;
    private Task releasing = Task.CompletedTask;
    private volatile CarriedAcks? carried; // the acknowledgements of the poll in flight
    private bool hasHandlers;
    private bool hasBacklog;

    /// <summary>Completes when <see cref="GroupContext.KeepsKeyOrder"/> is known, or polling has ended.</summary>
    public Task Prepared => prepared.Task;

    /// <param name="runsHandlers">Whether each reader processes one message at a time.</param>
    public void Start(bool runsHandlers)
    {
        hasHandlers = runsHandlers;
        running = Task.Run(() => RunAsync(runsHandlers ? HandlerCheckInterval : ReaderCheckInterval));
    }

    /// <inheritdoc cref="PrefetchQueue.NextAsync"/>
    public ValueTask<GroupMessage?> NextAsync(CancellationToken cancellationToken) => queue.NextAsync(cancellationToken);

    /// <inheritdoc cref="PrefetchQueue.TryNext"/>
    public bool TryNext([MaybeNullWhen(false)] out GroupMessage message) => queue.TryNext(out message);

    /// <inheritdoc cref="PrefetchQueue.TryBegin"/>
    public bool TryBegin(GroupMessage message) => queue.TryBegin(message);

    /// <inheritdoc cref="PrefetchQueue.ReleaseQueued"/>
    public void ReleaseQueued() => queue.ReleaseQueued();

    /// <summary>Reverts <see cref="TryBegin"/>, so that the message counts as prefetched until it is begun again.</summary>
    public void Suspend(GroupMessage message)
    {
        queue.Window.Suspended(message);
        message.Lease.TakeBack(message.Offset);
    }

    /// <summary>Queues a suspended message after a delay, or as soon as its partition is revoked. Never throws.</summary>
    public async Task RequeueAsync(GroupMessage message, TimeSpan delay)
    {
        await message
            .Lease.Partition.Revoked.WaitAsync(delay, context.Client.Time, cutting.Token)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (cutting.IsCancellationRequested)
        {
            message.Lease.Settle(message.Offset, SettlementOperation.GiveBackUnstarted);
            return;
        }

        queue.Add(message);
        queue.Window.Began(message); // Both Suspend and Add have counted its bytes.
    }

    /// <summary>Stops polling. Readers receive the queued messages and then this exception.</summary>
    public void Fail(Exception problem)
    {
        queue.Complete(problem);
        isStopping = true;
        queue.Window.Stop();
    }

    /// <summary>Stops polling and releases unstarted messages. Readers receive no more messages.</summary>
    public async Task StopAsync()
    {
        isStopping = true;
        queue.Window.Stop();
        await Task.WhenAny(running, Task.Delay(LastPoll, context.Client.Time)).ConfigureAwait(false);
        if (carried is { } acks)
        {
            await acks.Ended.WaitAsync(LastAcks, context.Client.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await cutting.CancelAsync().ConfigureAwait(false);
        await running.ConfigureAwait(false);
        context.PollAcks.Release();
        await releasing.ConfigureAwait(false);
        queue.Clear();
        context.Leases.GiveBack(alsoInHands: false);
        watches.ForEach(static watch => watch.Dispose());
    }

    /// <summary>The poll loop. Never throws; a failure completes the queue.</summary>
    private async Task RunAsync(TimeSpan checkInterval)
    {
        try
        {
            await LearnTopicsAsync().ConfigureAwait(false);
            await LearnOrderAsync().ConfigureAwait(false);
            prepared.SetResult();

            // Released messages of an exclusive group would only return to this member. Without the broker's key order, a release could
            // reorder the messages that this consumer must handle in order.
            if (membership is null && (context.KeepsKeyOrder || context.Options.Order == HandlingOrder.None))
            {
                releasing = queue.ReleaseWhenSlowAsync(checkInterval, cutting.Token);
            }

            for (int failures = 0; !isStopping; )
            {
                if (!hasBacklog)
                {
                    await context.PollAcks.GatherAsync().ConfigureAwait(false);
                }

                (int messages, int bytes) = await queue.Window.WaitAsync().ConfigureAwait(false);
                if (isStopping)
                {
                    break;
                }

                if (context.DelayedReleases.Window.PollDelay is { Ticks: > 0 } delay)
                {
                    await Task.Delay(delay, context.Client.Time, cutting.Token).ConfigureAwait(false);
                    continue;
                }

                try
                {
                    await missing.RecheckAsync(cutting.Token).ConfigureAwait(false);
                    await PollAsync(messages, bytes).ConfigureAwait(false);
                    failures = 0;
                }
                catch (Exception problem) when (!cutting.IsCancellationRequested)
                {
                    await RecoverAsync(problem, ++failures).ConfigureAwait(false);
                }
            }

            queue.Complete(null);
        }
        catch (Exception end)
        {
            queue.Complete(cutting.IsCancellationRequested ? null : end);
            prepared.TrySetResult();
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
        else if (missing.Tolerates(failure))
        {
            await missing.FindAsync(cutting.Token).ConfigureAwait(false);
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
                    await context.Catalog.GetAsync(topic).WaitOrLeaveAsync(cutting.Token).ConfigureAwait(false);
                }
                catch (GoQueueException failure) when (missing.Tolerates(failure))
                {
                    break; // The first poll fails, and the next ones omit the topic.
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

    /// <summary>A consumer must keep the key order of an ordered group even if its own options do not request it.</summary>
    private async Task LearnOrderAsync()
    {
        for (int failures = 1; !context.KeepsKeyOrder; failures++)
        {
            try
            {
                ConsumerGroupDescription group = await new GoQueueGroupAdmin(context.Caller)
                    .DescribeAsync(context.Options.Group, cutting.Token)
                    .ConfigureAwait(false);
                context.KeepsKeyOrder = group.KeepsKeyOrder;
                return;
            }
            catch (GoQueueException failure) when (failure.IsRetriable)
            {
                context.Log.GroupRetrying(context.Options.Group, failure);
                await Task.Delay(Backoff.After(failures, context.Client), context.Client.Time, cutting.Token).ConfigureAwait(false);
            }
            catch (GoQueueException)
            {
                return; // The first poll creates the group, or reports the same error.
            }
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
            await context.Catalog.GetAsync(topic).WaitOrLeaveAsync(cutting.Token).ConfigureAwait(false);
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
            Volatile.Read(ref moving)?.CancelInBackground();
        }
    }
}
