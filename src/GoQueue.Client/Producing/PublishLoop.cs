using System.Collections.Concurrent;
using GoQueue.Core;
using GoQueue.Threading;

namespace GoQueue.Client.Producing;

/// <summary>
/// Sends the batches of its partitions to their leaders. A single loop owns the connections, the in-flight windows and all closed batches;
/// senders only fill open batches and set the signal. Each iteration processes events, settles batches, selects what to send and writes it
/// in one piece.
/// </summary>
/// <remarks>
/// Files: this one has the loop and its inputs; <c>.Sending</c>, requests; <c>.Answers</c>, responses; <c>.Connection</c>, producer
/// identity and connections; <c>.Transactions</c>, transaction failure; <c>.Deadlines</c>, timers.
/// </remarks>
internal sealed partial class PublishLoop
{
    private readonly ProducerContext context;
    private readonly Action bufferFreed;
    private readonly ClientClock clock;
    private readonly AsyncSignal signal = new();
    private readonly ConcurrentQueue<PartitionQueue> ready = new();
    private readonly ConcurrentQueue<ProducerBatch> lingering = new();
    private readonly ConcurrentQueue<Action> requests = new();
    private readonly HashSet<PartitionQueue> partitions = [];
    private readonly ITimer timer;
    private readonly Task running;
    private int lingerWatched;
    private long unsettled;
    private volatile bool isStopping;
    private volatile bool hasEnded;

    /// <param name="roomFreed">Called after messages were settled, to resume sends that wait for buffer space.</param>
    public PublishLoop(ProducerContext context, Action roomFreed)
    {
        this.context = context;
        this.bufferFreed = roomFreed;
        clock = context.Clock;
        timer = clock.Time.CreateTimer(
            static signal => ((AsyncSignal)signal!).Set(),
            signal,
            Timeout.InfiniteTimeSpan,
            Timeout.InfiniteTimeSpan
        );
        running = Task.Run(RunAsync);
    }

    /// <summary>Registers a newly opened batch. Thread-safe; the caller holds the partition's lock.</summary>
    public void DraftOpened(ProducerBatch draft)
    {
        if (Interlocked.Increment(ref unsettled) == 1)
        {
            signal.Set(); // An idle loop has no timer, and this partition may already be scheduled on a link that is waiting to reconnect.
        }

        if (context.Options.Linger == TimeSpan.Zero)
        {
            Schedule(draft.Partition);
            return;
        }

        lingering.Enqueue(draft); // the linger time is constant, so the queue is ordered by deadline
        if (Interlocked.Exchange(ref lingerWatched, 1) == 0)
        {
            signal.Set();
        }
    }

    /// <summary>Marks a partition as possibly having data to send. Thread-safe.</summary>
    public void Schedule(PartitionQueue partition)
    {
        if (partition.TrySchedule())
        {
            ready.Enqueue(partition);
            signal.Set();
        }
    }

    /// <summary>Sends all buffered batches and registers them with the flush request. Thread-safe.</summary>
    public void Flush(FlushRequest request) =>
        Post(() =>
        {
            TakeNewPartitions();
            foreach (PartitionQueue partition in partitions)
            {
                partition.Flush(request);
            }

            request.Done();
        });

    /// <summary>Ends the loop; what is not settled by then fails.</summary>
    public async Task StopAsync()
    {
        isStopping = true;
        signal.Set();
        await running.ConfigureAwait(false);
        await timer.DisposeAsync().ConfigureAwait(false);
        foreach (PublishLink link in links.Values)
        {
            link.Dispose();
        }
    }

    private void Post(Action request)
    {
        requests.Enqueue(request);
        signal.Set();
        if (hasEnded)
        {
            TakeRequests(); // the loop has ended, so run the request here
        }
    }

    private void TakeRequests()
    {
        while (requests.TryDequeue(out Action? request))
        {
            request();
        }
    }

    /// <summary>Runs the loop. Never throws: an internal error fails the pending messages, so that their senders do not hang.</summary>
    private async Task RunAsync()
    {
        GoQueueException end = new(ErrorCode.Timeout, "the producer was disposed before the message was acknowledged");
        try
        {
            await WorkAsync().ConfigureAwait(false);
        }
        catch (Exception fault)
        {
            end = new GoQueueException(ErrorCode.Internal, $"the producer stopped because of an internal error: {fault.Message}", fault);
        }

        await EndAsync(end).ConfigureAwait(false);
    }

    private async Task WorkAsync()
    {
        while (!isStopping)
        {
            long now = clock.Ticks;
            TakeRequests();
            TakeResponses(now);
            await LeaveBrokenAsync(now).ConfigureAwait(false);
            CloseLingering(now);
            CheckDeadlines(now);
            EndBrokenTransaction();
            Recover(now);
            SendReady(now);
            Connect(now);
            if (settledSomething)
            {
                settledSomething = false;
                bufferFreed();
            }

            if (!WriteFrames() && ArmTimer(now))
            {
                await signal.WaitAsync().ConfigureAwait(false);
            }
        }
    }

    /// <summary>Registers the partitions that are scheduled but have not been processed yet.</summary>
    private void TakeNewPartitions()
    {
        partitions.UnionWith(ready);
        foreach (PublishLink link in links.Values)
        {
            partitions.UnionWith(link.Blocked);
        }

        foreach (ProducerBatch draft in lingering)
        {
            partitions.Add(draft.Partition);
        }
    }

    private async Task EndAsync(GoQueueException because)
    {
        foreach (PublishLink link in links.Values)
        {
            if (link.Call is { } call)
            {
                await call.FinishAsync().ConfigureAwait(false);
                await call.DisposeAsync().ConfigureAwait(false);
                link.Call = null;
            }
        }

        TakeNewPartitions();
        foreach (PartitionQueue partition in partitions)
        {
            FailPartition(partition, because);
        }

        hasEnded = true;
        TakeRequests();
        bufferFreed();
    }

    /// <summary>Fails all of a partition's batches, and rejects further messages unless the partition reopens.</summary>
    private void FailPartition(PartitionQueue partition, GoQueueException because, bool reopens = false) =>
        partition.Drain(because, reopens).ForEach(batch => Fail(batch, because));

    private void Fail(ProducerBatch batch, GoQueueException because)
    {
        brokenBy = context.Transaction is null ? null : because;
        Settle(batch, because, -1, 0, 0, flushed: false);
    }

    private void Settle(ProducerBatch batch, GoQueueException? error, long baseOffset, long timestampMillis, int replicas, bool flushed)
    {
        batch.Settle(error, baseOffset, timestampMillis, replicas, flushed);
        Interlocked.Decrement(ref unsettled);
        settledSomething = true;
    }
}
