using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Client;

/// <summary>
/// Messages of one partition in wire format. <c>foreach (MessageView message in batch)</c> decodes them without copying or allocating, and
/// can be repeated. It skips the broker's internal records, expired messages and messages outside the requested range, so a batch may be
/// empty. The batch is valid until the consumer's enumeration advances.
/// </summary>
public sealed class MessageBatch
{
    private readonly SharedBuffer buffer;
    private readonly int start;
    private readonly int length;
    private readonly RecordReadLimits limits;
    private readonly TimeProvider time;
    private readonly bool includeExpired;
    private readonly bool isCompacted;

    internal MessageBatch(
        Consuming.PartitionReader source,
        SharedBuffer buffer,
        Wire.SubscribeResponseFrame frame,
        long from,
        long nextOffset,
        Consuming.ConsumedEpochs epochs
    )
    {
        Source = source;
        this.buffer = buffer;
        start = frame.BatchesStart;
        length = frame.BatchesLength;
        limits = source.Limits;
        time = source.Time;
        includeExpired = source.IncludeExpired;
        isCompacted = source.IsCompacted;
        Partition = source.Partition;
        Topic = source.Topic;
        From = from;
        NextOffset = nextOffset;
        Trail = epochs;
        HighWatermark = frame.HighWatermark;
        LogStartOffset = frame.LogStartOffset;
    }

    /// <summary>The topic.</summary>
    public string Topic { get; }

    /// <summary>The partition.</summary>
    public int Partition { get; }

    /// <summary>The offset at which reading continues after this batch.</summary>
    public long NextOffset { get; }

    /// <summary>
    /// The leader epoch of the last record before <see cref="NextOffset"/>, or -1 if unknown. Store it with that offset and pass it to
    /// <see cref="ConsumerOptions.StartEpochs"/> or <see cref="GoQueueConsumer.Seek"/> to detect log truncation.
    /// </summary>
    public int LastEpoch => Trail.LastEpoch;

    /// <summary>The high watermark of the partition when the batch was sent.</summary>
    public long HighWatermark { get; }

    /// <summary>The log start offset when the batch was sent, or -1 if a new leader did not know it yet.</summary>
    public long LogStartOffset { get; }

    /// <summary>The size of the record batches in bytes.</summary>
    public int Bytes => length;

    /// <summary>The first offset asked for; a record batch may begin before it.</summary>
    internal long From { get; }

    internal Consuming.ConsumedEpochs Trail { get; }

    internal Consuming.PartitionReader Source { get; }

    /// <summary>The bytes charged to the prefetch budget.</summary>
    internal int HeldBytes => buffer.Length;

    /// <summary>Enumerates the messages in offset order.</summary>
    /// <exception cref="GoQueueException">During enumeration: a compressed batch is corrupt or exceeds the decompression limit.</exception>
    public Enumerator GetEnumerator() => new(this);

    internal void Release() => buffer.Release();

    /// <summary>Enumerates the messages of a batch.</summary>
    public ref struct Enumerator
    {
        private readonly MessageBatch batch;
        private readonly UnixMillis now;
        private RecordBatchSequence batches;
        private RecordBatchReader.Enumerator records;
        private PriorityLane lane;
        private int epoch;
        private bool isInBatch;

        internal Enumerator(MessageBatch batch)
        {
            this.batch = batch;
            now = UnixMillis.From(batch.time);
            batches = new RecordBatchSequence(batch.buffer.Span.Slice(batch.start, batch.length));
        }

        /// <summary>The current message.</summary>
        public MessageView Current { get; private set; }

        /// <summary>Advances to the next message. Returns false at the end of the batch.</summary>
        public bool MoveNext()
        {
            while (true)
            {
                while (isInBatch && records.MoveNext())
                {
                    Record record = records.Current;
                    if (record.Offset.Value < batch.From || record.Offset.Value >= batch.NextOffset)
                    {
                        continue;
                    }

                    if (RecordTtl.TryShow(record, now, batch.isCompacted, out Record shown) || batch.includeExpired)
                    {
                        Current = new MessageView(batch.includeExpired ? record : shown, lane, epoch);
                        return true;
                    }
                }

                Dispose();
                if (!OpenNext())
                {
                    return false;
                }
            }
        }

        /// <summary>Releases the decompression buffer.</summary>
        public void Dispose()
        {
            if (isInBatch)
            {
                records.Dispose();
                isInBatch = false;
            }
        }

        private bool OpenNext()
        {
            while (batches.MoveNext())
            {
                RecordBatchHeader header = new(batches.Current);
                if (header.IsControl || header.NextOffset.Value <= batch.From || header.BaseOffset.Value >= batch.NextOffset)
                {
                    continue;
                }

                RecordBatchReader reader = RecordBatchReader.Open(batches.Current, batch.limits, out Error? error);
                if (error is { } problem)
                {
                    throw new GoQueueException(
                        problem.Code,
                        $"the batch at offset {header.BaseOffset} of partition {batch.Partition} of topic '{batch.Topic}' cannot be read: {problem.Detail}"
                    );
                }

                lane = header.Lane;
                epoch = header.LeaderEpoch.Value;
                records = reader.GetEnumerator();
                isInBatch = true;
                return true;
            }

            return false;
        }
    }
}
