using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Kafka.Protocol;

namespace GoQueue.Kafka.Records;

/// <summary>
/// Reads one partition for a fetch. Skips state records, which some clients would show as messages, and empty batches, which some clients
/// would refetch forever. The client sees both as offset gaps.
/// </summary>
internal sealed class PartitionRead(FetchRequest.Partition asked, KafkaError error, TopicPartition partition) : IDisposable
{
    /// <summary>After this many reads without a message, the client gets an empty response and fetches again.</summary>
    private const int MaxRounds = 64;

    private readonly List<BufferSlice> batches = [];
    private Offset next = new(asked.Offset);

    public KafkaError Error { get; private set; } = error;

    public TopicPartition Partition => partition;

    /// <summary>The lowest possible offset of the next message.</summary>
    public Offset Next => next;

    public Offset HighWatermark { get; private set; } = Offset.None;

    public Offset LogStart { get; private set; } = Offset.None;

    /// <summary>The number of bytes to send.</summary>
    public int Length { get; private set; }

    /// <summary>Whether a size limit ended the read, so that waiting cannot add data.</summary>
    public bool IsFull { get; private set; }

    /// <summary>The bytes that count toward <c>min_bytes</c>. As in Kafka, a full partition counts with its limit.</summary>
    public int Available => IsFull ? Math.Max(Length, asked.MaxBytes) : Length;

    /// <summary>Predicts the client's next fetch. Returns null if no more data is available.</summary>
    public Broker.Operations.FetchRequest? PredictNextFetch(bool isCommittedOnly) =>
        Error == KafkaError.None && Length > 0 && next < HighWatermark ? RequestFor(asked.MaxBytes, isCommittedOnly) : null;

    /// <summary>Reads the batches that arrived since the previous call.</summary>
    /// <param name="room">The bytes left in the response. If there are none, only the end offset is looked up.</param>
    /// <param name="isResponseEmpty">Whether the first batch may exceed both size limits, so that the consumer advances (KIP-74).</param>
    public async ValueTask ReadAsync(
        ReadAhead partitions,
        int room,
        bool isResponseEmpty,
        bool isCommittedOnly,
        CancellationToken cancellationToken
    )
    {
        int before = Length;
        int most = Math.Min(room, Math.Max(0, asked.MaxBytes) - Length);
        IsFull |= most <= 0 && !isResponseEmpty;
        for (int round = 0; round < MaxRounds && Error == KafkaError.None && Length == before && (!IsFull || HighWatermark.IsNone); round++)
        {
            using FetchResult read = await partitions.FetchAsync(RequestFor(most, isCommittedOnly), cancellationToken);
            (HighWatermark, LogStart) = (read.HighWatermark, read.LogStartOffset);
            Error = read.Error.Code.ToKafka();
            if (!read.IsOk || IsFull)
            {
                return;
            }

            foreach (BufferSlice slice in read.Slices)
            {
                Take(slice, before + most, isResponseEmpty);
                if (IsFull)
                {
                    return;
                }
            }

            if (read.NextOffset == next)
            {
                break;
            }

            next = read.NextOffset;
        }

        if (Length == 0 && !IsFull && Error == KafkaError.None)
        {
            HighWatermark = new Offset(asked.Offset); // lets the client see that it has caught up
        }
    }

    /// <summary>Discards the records that were read. Without an error, the client fetches the same offset again.</summary>
    public void Discard(KafkaError reason)
    {
        Dispose();
        (Error, Length) = (reason, 0);
        if (reason != KafkaError.None)
        {
            (HighWatermark, LogStart) = (Offset.None, Offset.None);
        }
    }

    /// <summary>Builds the partition's response from whole batches. The caller takes ownership of their references.</summary>
    public FetchResponse.Partition ToResponse()
    {
        BufferSlice[] all = [.. batches];
        batches.Clear();
        return new FetchResponse.Partition
        {
            Index = asked.Index,
            Error = Error,
            HighWatermark = HighWatermark.Value,
            LastStable = HighWatermark.Value, // clients use it to detect the end of the readable data
            LogStart = LogStart.Value,
            Aborted = [], // aborted records are already filtered out
            Records = all,
        };
    }

    public void Dispose()
    {
        foreach (BufferSlice slice in batches)
        {
            slice.Buffer.Release();
        }

        batches.Clear();
    }

    private Broker.Operations.FetchRequest RequestFor(int bytes, bool isCommittedOnly) =>
        new(partition, next, Math.Max(1, bytes), TimeSpan.Zero)
        {
            MayReadUncommitted = !isCommittedOnly,
            KnownEpoch = asked.KnownEpoch < 0 ? null : new LeaderEpoch(asked.KnownEpoch),
        };

    /// <summary>Adds whole batches while <see cref="Length"/> stays within the limit.</summary>
    private void Take(in BufferSlice slice, int limit, bool mayFirstExceed)
    {
        int from = 0;
        int at = 0;
        foreach (ReadOnlySpan<byte> batch in new RecordBatchSequence(slice.Span))
        {
            RecordBatchHeader header = new(batch);
            int taken = Length + at - from;
            if (header.IsControl || header.RecordCount == 0)
            {
                Send(slice, from, at);
                from = at + batch.Length;
            }
            else if (batch.Length > limit - taken && !(mayFirstExceed && taken == 0))
            {
                IsFull = true;
                next = header.BaseOffset > next ? header.BaseOffset : next;
                break;
            }

            at += batch.Length;
        }

        Send(slice, from, at);
    }

    private void Send(in BufferSlice slice, int from, int to)
    {
        if (to > from)
        {
            batches.Add(new BufferSlice(slice.Buffer.Retain(), slice.Start + from, to - from));
            Length += to - from;
        }
    }
}
