using System.Text;
using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Client.Producing;

/// <summary>
/// The messages of one partition on their way out. Two halves: drafts and closed batches under a lock, filled by any thread; the window of
/// sent batches, which the publish loop owns.
/// </summary>
internal sealed partial class PartitionQueue
{
    /// <summary>Batches that get smaller by compression may hold more than the topic takes; the server judges what arrives. Bound of one message then.</summary>
    private const int MaxUncompressedBytes = 64 << 20;

    private readonly TopicRoute route;
    private readonly PublishLoop loop;
    private readonly ProducerContext context;
    private readonly Lock gate = new();
    private readonly ProducerBatch?[] open = new ProducerBatch?[(int)PriorityLane.Background + 1];
    private readonly Queue<ProducerBatch> closed = new();
    private PriorityLane lastLane;
    private GoQueueException? gone;
    private int scheduled;

    public PartitionQueue(TopicRoute route, int index, PublishLoop loop, ProducerContext context)
    {
        this.route = route;
        this.loop = loop;
        this.context = context;
        Index = index;
        TopicBytes = Encoding.UTF8.GetBytes(route.Topic);
        Window = new InFlightWindow(context.Options.IsIdempotent, context.Options.MaxInFlightPerPartition);
    }

    public string Topic => route.Topic;

    public TopicRoute Route => route;

    public ReadOnlyMemory<byte> TopicBytes { get; }

    public int Index { get; }

    // The rest up to the methods is the loop's.
    public InFlightWindow Window { get; }

    /// <summary>Nothing goes again before this tick.</summary>
    public long RetryAt { get; set; }

    public long LastDeliveryAt { get; set; }

    /// <summary>The last answer that asked for another try.</summary>
    public Error LastProblem { get; set; }

    /// <summary>Nothing goes again before it is known whether the partition is still there.</summary>
    public bool IsRefreshing { get; set; }

    /// <summary>A question who leads it is under way.</summary>
    public bool IsAsking { get; set; }

    /// <summary>Where its batches go; null before the first.</summary>
    public PublishLink? Link { get; set; }

    /// <summary>Under the lock.</summary>
    private bool DraftsMayGrow => closed.Count > 0 && context.Options.MaxBatchBytes > context.Options.BatchBytes;

    /// <summary>Another node leads it. Any thread.</summary>
    public void LeaderChanged() => loop.LeaderChanged(this);

    /// <summary>True for the first of several attempts to put the partition on the loop's list.</summary>
    public bool TrySchedule() => Interlocked.Exchange(ref scheduled, 1) == 0;

    public void ClearScheduled() => Volatile.Write(ref scheduled, 0);

    /// <summary>Takes a message into the draft of its lane. The caller has reserved its bytes and keeps the reservation on failure.</summary>
    /// <returns>Null when accepted.</returns>
    /// <param name="partitions">Of the topic, as whoever chose this one knew it.</param>
    public GoQueueException? TryAppend(in ProducerMessage message, int partitions, int maxMessageBytes, long tag, DeliverySource? source, long reserved)
    {
        int largest = context.Options.Compression == CompressionCodec.None ? maxMessageBytes : Math.Max(maxMessageBytes, MaxUncompressedBytes);
        int usual = Math.Min(context.Options.BatchBytes, largest);
        int grown = Math.Max(usual, Math.Min(context.Options.MaxBatchBytes, maxMessageBytes)); // fits the topic even if compression gains nothing
        UnixMillis timestamp = message.Timestamp is { } given ? new UnixMillis(given.ToUnixTimeMilliseconds()) : context.Clock.Wall;
        lock (gate)
        {
            if (gone is not null)
            {
                return gone.Copy();
            }

            if (partitions < knownPartitions)
            {
                return Outdated;
            }

            ref ProducerBatch? draft = ref DraftOf(message.Priority);
            if (draft is not null && !draft.TryAppend(message, timestamp, DraftsMayGrow ? grown : usual, tag, source, reserved))
            {
                Close(ref draft);
            }
            else if (draft is not null)
            {
                Appended(ref draft);
                return null;
            }

            ProducerBatch fresh = new(this, message.Priority, knownPartitions, context.Clock.Ticks, context);
            if (!fresh.TryAppend(message, timestamp, largest, tag, source, reserved))
            {
                fresh.Discard();
                return new GoQueueException(
                    ErrorCode.MessageTooLarge,
                    $"the message exceeds the maximum batch size of {largest} bytes for topic '{Topic}' (key {message.Key?.Length ?? 0} bytes, value {message.Value?.Length ?? 0} bytes)");
            }

            draft = fresh;
            Interlocked.Increment(ref unended);
            loop.DraftOpened(fresh);
            Appended(ref draft);
            return null;
        }
    }

    /// <summary>The next batch to send, or null. A draft is taken as well when <paramref name="evenOpen"/>.</summary>
    public ProducerBatch? Take(bool evenOpen)
    {
        lock (gate)
        {
            if (closed.Count == 0 && evenOpen)
            {
                CloseDrafts();
            }

            return closed.Count > 0 ? TakeOldest() : null;
        }
    }

    /// <summary>The oldest closed batch if it was made before; it is taken out.</summary>
    public ProducerBatch? TakeOlderThan(long createdBefore)
    {
        lock (gate)
        {
            for (int lane = 0; lane < open.Length; lane++)
            {
                if (open[lane] is { } draft && draft.CreatedAt < createdBefore)
                {
                    Close(ref open[lane]);
                }
            }

            return closed.TryPeek(out ProducerBatch? oldest) && oldest.CreatedAt < createdBefore ? TakeOldest() : null;
        }
    }

    /// <summary>The draft has lingered long enough.</summary>
    public void LingerEnded(ProducerBatch batch)
    {
        lock (gate)
        {
            ref ProducerBatch? draft = ref open[(int)batch.Lane];
            if (draft == batch)
            {
                batch.HasLingered = true;
                CloseOrGrow(ref draft);
            }
        }
    }

    /// <summary>Closes all drafts and makes the waiter wait for everything not settled here.</summary>
    public void Flush(FlushRequest request)
    {
        lock (gate)
        {
            CloseDrafts();
            foreach (ProducerBatch batch in closed)
            {
                Attach(batch, request);
            }
        }

        foreach (ProducerBatch batch in Window.Batches)
        {
            Attach(batch, request);
        }
    }

    /// <summary>Refuses everything from now on; what is there already is taken out by <see cref="Take"/>.</summary>
    public void Refuse(GoQueueException because)
    {
        lock (gate)
        {
            gone = because;
        }
    }

    private static void Attach(ProducerBatch batch, FlushRequest request)
    {
        request.Add();
        batch.Flush = new FlushWaiter(request, batch.Flush);
    }

    /// <summary>
    /// The open batch for the next message. A batch has one priority, so the batch of the previous message is closed when the priority
    /// changes; otherwise a later message could join that batch and overtake this one. Called under the lock.
    /// </summary>
    private ref ProducerBatch? DraftOf(PriorityLane lane)
    {
        ref ProducerBatch? draft = ref open[(int)lane];
        if (lane != lastLane && context.Options.KeepOrderAcrossPriorities && open[(int)lastLane] is { } previous)
        {
            previous.Shrink();
            Close(ref open[(int)lastLane]);
        }

        lastLane = lane;
        return ref draft;
    }

    private void Appended(ref ProducerBatch? draft)
    {
        if (IsReady(draft!))
        {
            CloseOrGrow(ref draft);
        }
    }

    private bool IsReady(ProducerBatch draft) =>
        draft.HasLingered || draft.Count >= context.Options.BatchMessages || draft.EstimatedSize >= context.Options.BatchBytes;

    /// <summary>
    /// A draft that is ready leaves, or has to wait behind others. Then it goes on taking messages: a full window is bound by the latency of flushes,
    /// so fewer and larger batches carry more. Messages without a key go to another partition meanwhile.
    /// </summary>
    private void CloseOrGrow(ref ProducerBatch? draft)
    {
        if (DraftsMayGrow)
        {
            route.BatchReady(Index);
        }
        else
        {
            Close(ref draft);
        }
    }

    private ProducerBatch TakeOldest()
    {
        ProducerBatch oldest = closed.Dequeue();
        if (closed.Count == 0)
        {
            CloseDrafts(onlyReady: true); // nothing is before them any more
        }

        return oldest;
    }

    private void CloseDrafts(bool onlyReady = false)
    {
        for (int lane = 0; lane < open.Length; lane++)
        {
            if (open[lane] is { } draft && (!onlyReady || IsReady(draft)))
            {
                Close(ref open[lane]);
            }
        }
    }

    private void Close(ref ProducerBatch? draft)
    {
        ProducerBatch batch = draft!;
        draft = null;
        batch.IsClosed = true;
        closed.Enqueue(batch);
        route.BatchReady(Index);
        loop.Schedule(this);
    }
}
