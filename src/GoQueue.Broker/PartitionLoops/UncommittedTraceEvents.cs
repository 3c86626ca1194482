using GoQueue.Broker.Tracing;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>
/// Holds a traced topic's events from append until commit, so that only committed batches are recorded. Created for the first traced batch.
/// </summary>
internal sealed class UncommittedTraceEvents(TopicPartition partition, TraceBuffer buffer)
{
    /// <summary>Rarely reached, because a partition that cannot commit soon stops accepting publishes.</summary>
    private const int MaxWaiting = 20_000;

    /// <summary>
    /// Up to this sampling rate, in millionths, message details are copied at append time. At higher rates, whole batches are reread later.
    /// </summary>
    private const int MaxCopied = TraceSampling.All / 20;

    /// <summary>A cheap filter: every uncompressed batch with a flagged message contains these bytes, and few others do.</summary>
    private static ReadOnlySpan<byte> TraceParent => "traceparent"u8;

    private readonly Lock gate = new();
    private readonly Queue<Appended> waiting = new();
    private readonly Queue<(Offset End, UnixMillis Time)> flushes = new();

    public bool IsEmpty
    {
        get
        {
            lock (gate)
            {
                return waiting.Count == 0;
            }
        }
    }

    /// <summary>Adds a group's batches. Call on the partition loop before they can commit.</summary>
    public void Add(IReadOnlyList<PublishOperation> group, TopicSettings topic)
    {
        lock (gate)
        {
            foreach (PublishOperation operation in group)
            {
                RecordBatchHeader header = new(operation.Batch.Span);
                int count = header.LastOffsetDelta + 1;
                if (!operation.IsNew || header.IsControl)
                {
                    continue;
                }

                bool isPlain = header.Compression == CompressionCodec.None && header.RecordCount == count;
                bool mayBeFlagged = topic.Tracing.IsFlagged && (!isPlain || operation.Batch.Span.IndexOf(TraceParent) >= 0);
                if (mayBeFlagged || !isPlain || topic.Tracing.Millionths > MaxCopied)
                {
                    if (mayBeFlagged || topic.Tracing.NextPicked(header.BaseOffset, 0, count) >= 0)
                    {
                        Add(new Appended(header.BaseOffset, count, operation.Batch.Length, operation.ReceivedAt));
                    }

                    continue;
                }

                for (
                    int i = topic.Tracing.NextPicked(header.BaseOffset, 0, count);
                    i >= 0;
                    i = topic.Tracing.NextPicked(header.BaseOffset, i + 1, count)
                )
                {
                    Add(
                        new Appended(header.BaseOffset + i, 1, operation.Batch.Length, operation.ReceivedAt)
                        {
                            Message = MessageFacts.Of(RecordBatchReader.RecordAt(operation.Batch.Span, i, operation.Places)).Keep(),
                        }
                    );
                }
            }
        }
    }

    /// <summary>Records when the log satisfied the flush mode up to the offset. Call on the partition loop.</summary>
    public void Flushed(Offset end)
    {
        lock (gate)
        {
            if (waiting.Count > 0)
            {
                flushes.Enqueue((end, buffer.Now));
            }
        }
    }

    /// <summary>Emits the events for batches committed below the offset. Thread-safe.</summary>
    public void Committed(Offset end)
    {
        lock (gate)
        {
            if (!waiting.TryPeek(out Appended first) || first.First + first.Count > end)
            {
                return;
            }

            UnixMillis now = buffer.Now;
            while (waiting.TryPeek(out Appended next) && next.First + next.Count <= end)
            {
                waiting.Dequeue();
                while (flushes.TryPeek(out (Offset End, UnixMillis Time) flush) && flush.End < next.First + next.Count)
                {
                    flushes.Dequeue();
                }

                buffer.Add(
                    new PendingTraceEvent(TraceStep.Replicated, partition, next.First, next.Count, now)
                    {
                        Bytes = next.Bytes,
                        Message = next.Message,
                        Received = next.ReceivedAt,
                        Stored = flushes.TryPeek(out (Offset End, UnixMillis Time) its) ? its.Time : now,
                    }
                );
            }

            if (waiting.Count == 0)
            {
                flushes.Clear();
            }
        }
    }

    /// <summary>Discards pending events after losing leadership, because only the new leader knows which batches survive.</summary>
    public void Clear()
    {
        lock (gate)
        {
            waiting.Clear();
            flushes.Clear();
        }
    }

    private void Add(in Appended appended)
    {
        if (waiting.Count == MaxWaiting)
        {
            buffer.Drop(appended.Count);
        }
        else
        {
            waiting.Enqueue(appended);
        }
    }

    /// <param name="Bytes">The batch size.</param>
    private readonly record struct Appended(Offset First, int Count, int Bytes, UnixMillis ReceivedAt)
    {
        /// <summary>Null when the messages are to be read again.</summary>
        public CachedMessageFacts? Message { get; init; }
    }
}
