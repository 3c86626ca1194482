using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Kafka.Protocol;

namespace GoQueue.Kafka.Records;

/// <summary>
/// One partition of a fetch. Only batches with messages are sent: state records, which stand in the same log, and batches that lost all of theirs are passed over, because some clients show
/// the former as messages and ask again for the latter without end. To a client they are offsets that are not there.
/// </summary>
internal sealed class PartitionRead(FetchRequest.Partition asked, KafkaError error, TopicPartition partition) : IDisposable
{
    /// <summary>After so many reads without a message the client gets an empty answer, and asks again.</summary>
    private const int MaxRounds = 64;

    private readonly List<BufferSlice> batches = [];
    private Offset next = new(asked.Offset);

    public KafkaError Error { get; private set; } = error;

    public TopicPartition Partition => partition;

    /// <summary>Where the next message will be, at the earliest.</summary>
    public Offset Next => next;

    public Offset HighWatermark { get; private set; } = Offset.None;

    public Offset LogStart { get; private set; } = Offset.None;

    /// <summary>Of what is to be sent.</summary>
    public int Length { get; private set; }

    /// <summary>What the client will ask for next, if there is more already.</summary>
    public Broker.Operations.FetchRequest? Following(bool isCommittedOnly) => Error == KafkaError.None && Length > 0 && next < HighWatermark ? RequestFor(asked.MaxBytes, isCommittedOnly) : null;

    /// <summary>Takes what has come since the last time.</summary>
    /// <param name="room">In the answer; without any only the end of the partition is looked up.</param>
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
            HighWatermark = new Offset(asked.Offset); // the client has all there is, and can see that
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

    /// <summary>With whole batches; the caller owns their references from now on.</summary>
    public FetchResponse.Partition Answer()
    {
        BufferSlice[] all = [.. batches];
        batches.Clear();
        return new FetchResponse.Partition
        {
            Index = asked.Index,
            Error = Error,
            HighWatermark = HighWatermark.Value,
            LastStable = HighWatermark.Value, // clients use it to see whether they have all they may
            LogStart = LogStart.Value,
            Aborted = [], // their records are left out already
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

    private Broker.Operations.FetchRequest RequestFor(int bytes, bool isCommittedOnly) => new(partition, next, Math.Max(1, bytes), TimeSpan.Zero)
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
