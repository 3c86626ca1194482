using GoQueue.Broker.Tracing;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>Batches of a traced topic between their append and their commit, so that their times are told when it is certain that they stay. Made when the first one is traced.</summary>
internal sealed class UncommittedSteps(TopicPartition partition, TraceNotes notes)
{
    /// <summary>A partition that commits nothing takes no publishes for long.</summary>
    private const int MaxWaiting = 20_000;

    /// <summary>Up to this share, in millionths, what is told of a message is copied out of its batch while that is at hand. Of more, whole batches are read again later.</summary>
    private const int MaxCopied = TraceSampling.All / 20;

    /// <summary>Its bytes stand in every plain batch with a message that may be flagged, and in few others.</summary>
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

    /// <summary>Inside a turn, before the batches can be committed.</summary>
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

                for (int i = topic.Tracing.NextPicked(header.BaseOffset, 0, count); i >= 0; i = topic.Tracing.NextPicked(header.BaseOffset, i + 1, count))
                {
                    Add(new Appended(header.BaseOffset + i, 1, operation.Batch.Length, operation.ReceivedAt) { Message = MessageFacts.Of(RecordBatchReader.RecordAt(operation.Batch.Span, i, operation.Places)).Keep() });
                }
            }
        }
    }

    /// <summary>Inside a turn: everything before the offset is on the device, or as near to it as the topic asks.</summary>
    public void Flushed(Offset end)
    {
        lock (gate)
        {
            if (waiting.Count > 0)
            {
                flushes.Enqueue((end, notes.Now));
            }
        }
    }

    /// <summary>Any thread: everything before the offset is committed.</summary>
    public void Committed(Offset end)
    {
        lock (gate)
        {
            if (!waiting.TryPeek(out Appended first) || first.First + first.Count > end)
            {
                return;
            }

            UnixMillis now = notes.Now;
            while (waiting.TryPeek(out Appended next) && next.First + next.Count <= end)
            {
                waiting.Dequeue();
                while (flushes.TryPeek(out (Offset End, UnixMillis Time) flush) && flush.End < next.First + next.Count)
                {
                    flushes.Dequeue();
                }

                notes.Add(new TraceNote(TraceStep.Replicated, partition, next.First, next.Count, now) { Bytes = next.Bytes, Message = next.Message, Received = next.ReceivedAt, Stored = flushes.TryPeek(out (Offset End, UnixMillis Time) its) ? its.Time : now });
            }

            if (waiting.Count == 0)
            {
                flushes.Clear();
            }
        }
    }

    /// <summary>This node leads no longer: whoever does knows what stays.</summary>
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
            notes.Drop(appended.Count);
        }
        else
        {
            waiting.Enqueue(appended);
        }
    }

    /// <param name="Bytes">Of the batch.</param>
    private readonly record struct Appended(Offset First, int Count, int Bytes, UnixMillis ReceivedAt)
    {
        /// <summary>Null when the messages are to be read again.</summary>
        public KeptFacts? Message { get; init; }
    }
}
