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

    /// <summary>Predicts the client's next fetch. Returns null if no more data is available.</summary>
    public Broker.Operations.FetchRequest? PredictNextFetch(bool isCommittedOnly) =>
        Error == KafkaError.None && Length > 0 && next < HighWatermark ? RequestFor(asked.MaxBytes, isCommittedOnly) : null;

    /// <summary>Reads the batches that arrived since the previous call.</summary>
    /// <param name="room">The bytes left in the response. If there are none, only the end offset is looked up.</param>
    public async ValueTask ReadAsync(ReadAhead partitions, int room, bool isCommittedOnly, CancellationToken cancellationToken)
    {
        int before = Length;
        int most = Math.Min(room, asked.MaxBytes - Length);
        bool mayTake = room > 0 && (most > 0 || Length == 0);
        for (int round = 0; round < MaxRounds && Error == KafkaError.None && Length == before && (mayTake || HighWatermark.IsNone); round++)
        {
            using FetchResult read = await partitions.FetchAsync(RequestFor(most, isCommittedOnly), cancellationToken);
            (HighWatermark, LogStart) = (read.HighWatermark, read.LogStartOffset);
            Error = read.Error.Code.ToKafka();
            if (!read.IsOk || !mayTake)
            {
                return;
            }

            foreach (BufferSlice slice in read.Slices)
            {
                Take(slice);
            }

            if (read.NextOffset == next)
            {
                break;
            }

            next = read.NextOffset;
        }

        if (Length == 0 && mayTake && Error == KafkaError.None)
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

    private void Take(in BufferSlice slice)
    {
        int from = 0;
        int at = 0;
        foreach (ReadOnlySpan<byte> batch in new RecordBatchSequence(slice.Span))
        {
            RecordBatchHeader header = new(batch);
            if (header.IsControl || header.RecordCount == 0)
            {
                Send(slice, from, at);
                from = at + batch.Length;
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
