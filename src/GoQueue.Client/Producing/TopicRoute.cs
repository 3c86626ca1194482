using System.Text;
using GoQueue.Client.Topics;
using GoQueue.Client.Transport;
using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Client.Producing;

/// <summary>
/// A producer's state for one topic. Chooses partitions, and queues the sends that wait for metadata or buffer space. A new message queues
/// after any waiting sends, which preserves key order.
/// </summary>
internal sealed partial class TopicRoute(string topic, ProducerContext context, Func<PublishLoop> nextLoop)
{
    private readonly Lock gate = new();
    private readonly Queue<WaitingSend> waiting = new();
    private volatile Destination? destination;
    private volatile int waitingCount;
    private Task? loading;
    private Task? awaitedLookup;
    private GoQueueException? closed;
    private IDisposable? watch;
    private int sticky;

    public string Topic => topic;

    public int WaitingCount => waitingCount;

    /// <summary>Appends the message to its partition's open batch, or returns false if it must wait.</summary>
    /// <exception cref="GoQueueException">The message cannot be sent to this topic.</exception>
    public bool TrySend(in ProducerMessage message, long tag, DeliverySource? source, long size)
    {
        Destination? target = destination;
        if (target is null || waitingCount > 0)
        {
            Load();
            return false;
        }

        if (context.Catalog.IsAged(target.Layout))
        {
            Load();
        }

        return TryAppend(target, message, tag, source, size);
    }

    /// <summary>Appends a send to the wait queue.</summary>
    public void Wait(WaitingSend send)
    {
        lock (gate)
        {
            if (closed is not null)
            {
                send.Fail(closed.Copy());
                return;
            }

            waiting.Enqueue(send);
            waitingCount = waiting.Count;
            context.CountWaiting(1);
        }

        Load();
        Pump(); // space or metadata may have become available since the caller's check
    }

    /// <summary>Admits waiting sends, oldest first, as buffer space allows.</summary>
    public void Pump()
    {
        if (waitingCount == 0 && holds.Length == 0)
        {
            return;
        }

        lock (gate)
        {
            using ProducerContext.DraftHold together = context.KeepLingering(destination is null ? 0 : waiting.Count);
            EndHolds();
            while (waiting.TryPeek(out WaitingSend? send))
            {
                SplitHold? hold = send.IsOver ? null : HoldOf(send);
                if (hold is null && !send.IsOver && !TryAdmit(send))
                {
                    return;
                }

                hold?.Add(send);
                waiting.Dequeue();
                waitingCount = waiting.Count;
                if (hold is null)
                {
                    Leave(send);
                }
            }
        }
    }

    /// <summary>Fails what has waited too long.</summary>
    public void Expire(long now)
    {
        if (waitingCount == 0 && holds.Length == 0)
        {
            return;
        }

        lock (gate)
        {
            Expire(
                waiting,
                now,
                destination is null
                    ? $"the metadata of topic '{topic}' did not arrive"
                    : $"no space became available in the {context.Memory.Limit}-byte buffer"
            );
            Expire(
                holds.SelectMany(static hold => hold.Sends),
                now,
                $"partitions were added to topic '{topic}', and earlier messages of the moved keys did not complete"
            );
        }

        Pump();
    }

    /// <summary>Fails everything that waits.</summary>
    public void Fail(GoQueueException because)
    {
        lock (gate)
        {
            foreach (WaitingSend send in AllWaiting)
            {
                send.Fail(because.Copy());
            }

            Pump();
        }
    }

    /// <summary>Rejects further sends and fails the remaining ones. Call this after the publish loops have ended.</summary>
    public async Task CloseAsync(GoQueueException because)
    {
        lock (gate)
        {
            closed = because;
        }

        Fail(because);
        FailMisplaced(because);
        watch?.Dispose();
        await WhenIdleAsync().ConfigureAwait(false);
        foreach (PartitionQueue partition in destination?.Queues.Values.ToArray() ?? [])
        {
            partition.Refuse(because);
            while (partition.Take(evenOpen: true) is { } batch)
            {
                batch.Settle(because, -1, 0, 0, flushed: false);
            }
        }
    }

    /// <summary>Returns tasks for the currently waiting sends. A flush waits until each is accepted or has failed.</summary>
    public Task[] WaitingNow()
    {
        lock (gate)
        {
            return [.. AllWaiting.Select(static send => send.Over), placing];
        }
    }

    /// <summary>The sticky partition changes with every batch that is full, so that batches fill before the next one begins.</summary>
    public void BatchReady(int partition)
    {
        if (destination is { } target)
        {
            int at = Volatile.Read(ref sticky);
            if (target.Layout.Writable[at % target.Layout.Writable.Length] == partition)
            {
                Interlocked.CompareExchange(ref sticky, (at + 1) & int.MaxValue, at);
            }
        }
    }

    /// <summary>Fetches and applies the topic's metadata. Partitions that no longer exist then reject sends.</summary>
    /// <exception cref="GoQueueException">The broker is unreachable or the topic is unknown.</exception>
    public async Task<TopicLayout> RefreshAsync()
    {
        TopicLayout layout = await context.Catalog.RefreshAsync(topic).ConfigureAwait(false);
        Adopt(layout);
        Pump();
        return layout;
    }

    /// <summary>Waits only for the topic's first metadata.</summary>
    /// <exception cref="GoQueueException">The broker is unreachable or the topic is unknown.</exception>
    public async ValueTask<string> NewMessageIdAsync(CancellationToken cancellationToken)
    {
        TopicLayout layout = destination?.Layout ?? await RefreshAsync().WaitOrLeaveAsync(cancellationToken).ConfigureAwait(false);
        return layout.NewMessageId();
    }

    /// <summary>Returns the address of the partition's leader, or null if it is unknown.</summary>
    public Uri? AddressOf(int partition) => destination is { } target ? context.Catalog.AddressOf(target.Layout, partition) : null;

    /// <summary>Completes when no metadata request is in flight.</summary>
    private Task WhenIdleAsync()
    {
        lock (gate)
        {
            return loading ?? Task.CompletedTask;
        }
    }

    /// <summary>All held and queued sends. Guarded by <c>gate</c>.</summary>
    private IEnumerable<WaitingSend> AllWaiting => holds.SelectMany(static hold => hold.Sends).Concat(waiting);

    /// <param name="left">The hold that is releasing this send and therefore does not block it.</param>
    private bool TryAppend(
        Destination target,
        in ProducerMessage message,
        long tag,
        DeliverySource? source,
        long size,
        SplitHold? left = null
    )
    {
        if (context.Options.GenerateJobIds && target.Layout.HasJobHistory && !HasId(message))
        {
            string id = target.Layout.NewMessageId();
            source?.MessageId = id;
            return TryAppend(target, message with { MessageId = id }, tag, source, size, left);
        }

        PartitionQueue partition = Choose(target, message);
        if ((partition.Hold is { IsClosed: true } hold && hold != left) || !IsSupported(message) || !context.Memory.TryReserve(size))
        {
            return false;
        }

        GoQueueException? rejection = partition.TryAppend(
            message,
            target.Layout.Partitions.Length,
            target.Layout.MaxMessageBytes,
            tag,
            source,
            size
        );
        if (rejection is null)
        {
            return true;
        }

        context.Memory.Release(size);
        if (rejection != PartitionQueue.Outdated)
        {
            throw rejection;
        }

        return false; // the send is queued and routed again later
    }

    private static bool HasId(in ProducerMessage message) =>
        message.MessageId is not null || Array.Exists(message.Headers.ToArray(), static header => header.Key == RecordId.HeaderName);

    /// <summary>Returns false while the cluster's level is unknown. Throws if an older broker would ignore a part of the message.</summary>
    private bool IsSupported(in ProducerMessage message)
    {
        ClusterLevel level = context.Catalog.Level;
        if (level.IsCurrent || ClusterFeature.OfMessage(message) is not { } feature || level.Supports(feature))
        {
            return true;
        }

        Task lookup = level.LookUpAsync();
        if (!lookup.IsCompleted)
        {
            if (Interlocked.Exchange(ref awaitedLookup, lookup) != lookup)
            {
                lookup.ConfigureAwait(false).GetAwaiter().OnCompleted(Pump);
            }

            return false;
        }

        // After a transient failure, the timer that expires the waiting sends repeats the lookup.
        GoQueueException? failure = level.LastFailure;
        return level.Supports(feature) || (failure is { IsRetriable: true } ? false : throw failure?.Copy() ?? feature.Unsupported());
    }

    private PartitionQueue Choose(Destination target, in ProducerMessage message)
    {
        string? id = message.MessageId;
        if (id is not null && RecordId.Check(id) is { } bad)
        {
            throw new GoQueueException(bad.Code, bad.Detail);
        }

        if (message.Partition is { } wanted)
        {
            return target.Queues.TryGetValue(wanted, out PartitionQueue? queue)
                ? queue
                : throw new GoQueueException(
                    ErrorCode.UnknownPartition,
                    $"topic '{topic}' has no partition {wanted}; its partition count is {target.Layout.Partitions.Length}"
                );
        }

        int partition =
            message.Key is { } key ? target.Layout.PartitionOf(key.Span)
            : id is not null ? target.Layout.PartitionOf(Encoding.UTF8.GetBytes(id))
            : target.Layout.Writable[Volatile.Read(ref sticky) % target.Layout.Writable.Length];
        return target.Queues[partition];
    }

    private bool TryAdmit(WaitingSend send, SplitHold? left = null)
    {
        if (destination is not { } target)
        {
            return false;
        }

        try
        {
            return send.TryAdmit(
                (in ProducerMessage message, long tag, DeliverySource? source, long size) =>
                    TryAppend(target, message, tag, source, size, left)
            );
        }
        catch (GoQueueException rejection)
        {
            send.Fail(rejection);
            return true;
        }
    }

    /// <summary>Returns the hold in which a send must wait; null if there is none or the send is invalid.</summary>
    private SplitHold? HoldOf(WaitingSend send)
    {
        try
        {
            return destination is { } target && Choose(target, send.Message).Hold is { IsClosed: true } hold ? hold : null;
        }
        catch (GoQueueException)
        {
            return null;
        }
    }

    /// <summary>Finishes a send's wait. Call this after dequeuing it.</summary>
    private void Leave(WaitingSend send)
    {
        context.CountWaiting(-1);
        send.Left();
    }

    private void Expire(IEnumerable<WaitingSend> sends, long now, string reason)
    {
        foreach (WaitingSend send in sends.Where(send => now >= send.Deadline))
        {
            send.Fail(
                new GoQueueException(
                    ErrorCode.Timeout,
                    $"{reason} within {context.Options.MaxBlock.TotalSeconds} s; the message was not sent"
                )
            );
        }
    }

    /// <summary>Starts a metadata request if one is needed and none is in flight.</summary>
    private void Load()
    {
        if (destination is { } target && !context.Catalog.IsAged(target.Layout))
        {
            return;
        }

        lock (gate)
        {
            if (loading is null or { IsCompleted: true })
            {
                loading = LoadAsync();
            }
        }
    }

    /// <summary>Retries until the metadata arrives, a non-retriable error occurs, or no send is waiting. Never throws.</summary>
    private async Task LoadAsync()
    {
        await Task.Yield(); // the caller holds the gate
        for (int failures = 1; ; failures++)
        {
            try
            {
                Adopt(await context.Catalog.GetAsync(topic).ConfigureAwait(false));
                Pump();
                return;
            }
            catch (Exception failure)
            {
                GoQueueException error =
                    failure as GoQueueException
                    ?? new GoQueueException(
                        ErrorCode.Internal,
                        $"fetching the metadata of topic '{topic}' failed: {failure.Message}",
                        failure
                    );
                if (TryEndLoading(error, mayRetry: failure is GoQueueException { IsRetriable: true }))
                {
                    return;
                }

                context.Nodes.Log.Retrying("Publishing to topic", topic, error);
            }

            await Task.Delay(Backoff.After(failures, context.Client), context.Client.Time).ConfigureAwait(false);
        }
    }

    /// <summary>Ends a failed metadata request unless a send waits for its retry. No send waits after disposal.</summary>
    private bool TryEndLoading(GoQueueException error, bool mayRetry)
    {
        lock (gate)
        {
            if (!mayRetry)
            {
                Fail(error);
            }
            else if (waitingCount > 0)
            {
                return false;
            }

            loading = null; // cleared under the lock, so that the next send starts another request
            return true;
        }
    }

    /// <summary>Applies a layout unless it is stale. Layouts arrive from several sources.</summary>
    private void Adopt(TopicLayout layout)
    {
        List<PartitionQueue> moved = [];
        lock (gate)
        {
            TopicLayout? before = destination?.Layout;
            layout = layout.After(before);
            Dictionary<int, PartitionQueue> queues = [];
            foreach (int partition in layout.Partitions)
            {
                PartitionQueue? queue = null;
                destination?.Queues.TryGetValue(partition, out queue);
                if (queue is not null && before!.LeaderOf(partition) != layout.LeaderOf(partition))
                {
                    moved.Add(queue);
                }

                queue ??= new PartitionQueue(this, partition, nextLoop(), context);
                queue.Accept(layout.Partitions.Length);
                queues.Add(partition, queue);
            }

            if (before is not null && layout.Partitions.Length > before.Partitions.Length)
            {
                HoldSplit(layout, before, queues);
            }

            destination = new Destination(layout, queues);
            RerouteAll();
            if (watch is null && closed is null)
            {
                watch = context.Catalog.Watch(topic, Changed);
            }
        }

        moved.ForEach(static queue => queue.LeaderChanged());
    }

    /// <summary>Handles a metadata update from the catalog.</summary>
    private void Changed(TopicLayout layout)
    {
        Adopt(layout);
        Pump();
    }

    private sealed record Destination(TopicLayout Layout, Dictionary<int, PartitionQueue> Queues);
}
