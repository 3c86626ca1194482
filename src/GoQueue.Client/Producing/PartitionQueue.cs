using System.Text;
using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Client.Producing;

/// <summary>
/// The outgoing messages of one partition. Open batches (drafts) and closed batches are guarded by a lock and filled by any thread. The
/// in-flight window is owned by the publish loop.
/// </summary>
internal sealed partial class PartitionQueue
{
    /// <summary>
    /// The message size limit with compression. The uncompressed size may exceed the topic's limit, because the server checks the
    /// compressed batch.
    /// </summary>
    private const int MaxUncompressedBytes = 64 << 20;

    private readonly TopicRoute route;
    private readonly PublishLoop loop;
    private readonly ProducerContext context;
    private readonly Lock gate = new();
    private readonly ProducerBatch?[] open = new ProducerBatch?[(int)PriorityLane.Background + 1];
    private readonly Queue<ProducerBatch> closed = new();
    private PriorityLane lastLane;
    private GoQueueException? gone;
    private long closedCount;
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

    // The following properties are owned by the publish loop.
    public InFlightWindow Window { get; }

    /// <summary>The earliest retry time, in ticks.</summary>
    public long RetryAt { get; set; }

    public long LastDeliveryAt { get; set; }

    /// <summary>The last retriable error.</summary>
    public Error LastProblem { get; set; }

    /// <summary>Whether retries are blocked until a metadata refresh shows that the partition still exists.</summary>
    public bool IsRefreshing { get; set; }

    /// <summary>Whether a leader lookup is in flight.</summary>
    public bool IsFindingLeader { get; set; }

    /// <summary>The connection for this partition's batches; null before the first send.</summary>
    public PublishLink? Link { get; set; }

    /// <summary>Whether the default linger time ends early, because nothing is in flight on the partition's connection.</summary>
    public bool EndsLingering => context.Options.SendsWhenIdle && !context.HoldsDrafts && Link?.Outstanding.Count is null or 0;

    /// <summary>Whether ready batches may keep growing. Guarded by <c>gate</c>.</summary>
    private bool DraftsMayGrow => closed.Count > 0 && context.Options.MaxBatchBytes > context.Options.BatchBytes;

    /// <summary>Notifies the publish loop of a leader change. Thread-safe.</summary>
    public void LeaderChanged() => loop.LeaderChanged(this);

    /// <summary>True for the first of several attempts to put the partition on the loop's list.</summary>
    public bool TrySchedule() => Interlocked.Exchange(ref scheduled, 1) == 0;

    public void ClearScheduled() => Volatile.Write(ref scheduled, 0);

    /// <summary>
    /// Appends a message to the open batch of its priority. The caller has reserved its bytes and keeps the reservation on failure.
    /// </summary>
    /// <returns>Null when accepted.</returns>
    /// <param name="partitions">The partition count that was used to route the message.</param>
    public GoQueueException? TryAppend(
        in ProducerMessage message,
        int partitions,
        int maxMessageBytes,
        long tag,
        DeliverySource? source,
        long reserved
    )
    {
        int largest =
            context.Options.Compression == CompressionCodec.None ? maxMessageBytes : Math.Max(maxMessageBytes, MaxUncompressedBytes);
        int usual = Math.Min(context.Options.BatchBytes, largest);
        // fits the topic even if compression gains nothing
        int grown = Math.Max(usual, Math.Min(context.Options.MaxBatchBytes, maxMessageBytes));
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
                    $"the message exceeds the maximum batch size of {largest} bytes for topic '{Topic}' (key {message.Key?.Length ?? 0} bytes, value {message.Value?.Length ?? 0} bytes)"
                );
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

    /// <summary>Removes and returns the oldest batch if it was created before the given time.</summary>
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

    /// <summary>Rejects all further messages. The caller drains the queued batches with <see cref="Take"/>.</summary>
    public void Refuse(GoQueueException because)
    {
        lock (gate)
        {
            gone = because;
        }
    }

    /// <summary>Removes all batches. Reopening precedes their failure, so that a later send does not get the old error.</summary>
    public List<ProducerBatch> Drain(GoQueueException because, bool reopens)
    {
        Refuse(because);
        List<ProducerBatch> batches = [.. Window.Batches];
        batches.ForEach(batch => Window.Abandon(batch));
        while (Take(evenOpen: true) is { } queued)
        {
            batches.Add(queued);
        }

        if (reopens)
        {
            Accept(0);
        }

        return batches;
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
    /// Closes a ready batch, or lets it grow while earlier batches are queued. With a full window, fsync latency is the bottleneck, so
    /// larger batches raise throughput. Keyless messages move on to another partition in the meantime.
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
            CloseDrafts(onlyReady: true); // no earlier batch is queued now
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
        batch.Ordinal = closedCount++;
        batch.IsClosed = true;
        closed.Enqueue(batch);
        route.BatchReady(Index);
        loop.Schedule(this);
    }
}
