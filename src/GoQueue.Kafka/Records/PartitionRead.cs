using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Kafka.Protocol;

namespace GoQueue.Kafka.Records;

/// <summary>
/// Reads one partition for a fetch. Messages and transaction markers are sent as stored. Other state records are skipped, because some
/// clients would show them as messages. The reported end offset excludes trailing state records, but not the offsets of removed messages,
/// so a <see cref="GapBatch"/> moves the consumer over those (docs/adr/0085).
/// </summary>
internal sealed class PartitionRead(
    FetchRequest request,
    FetchRequest.Partition asked,
    KafkaError error,
    TopicPartition partition,
    ILocalReplicas replicas
) : IDisposable
{
    /// <summary>Older clients may show control records as messages.</summary>
    private const short FirstVersionWithoutControlRecords = 11;

    /// <summary>Older clients may refetch a batch forever that compaction has emptied.</summary>
    private const short FirstVersionWithEmptyBatches = 12;

    /// <summary>The minimum size of a read that follows a read of only state records.</summary>
    private const int SkipBytes = 1 << 20;

    private readonly List<BufferSlice> batches = [];
    private Offset next = new(asked.Offset);
    private Offset endOfSent = new(asked.Offset);
    private Offset endOfRemoved = new(asked.Offset); // follows the last offset that may have held a message, but is not sent
    private Offset lastStable = Offset.None;
    private FetchResponse.AbortedTransaction[] aborted = [];

    /// <summary>The version of the Fetch request.</summary>
    public short Version { get; init; }

    /// <summary>The partition's leader epoch in this node's metadata.</summary>
    public LeaderEpoch Epoch { get; init; }

    /// <summary>The id of the broker that the client should read from instead; null to read here.</summary>
    public int? PreferredReplica { get; set; }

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
    public Broker.Operations.FetchRequest? PredictNextFetch() =>
        Error == KafkaError.None && Length > 0 && next < HighWatermark ? RequestFor(asked.MaxBytes) : null;

    /// <summary>Reads the batches that arrived since the previous call.</summary>
    /// <param name="room">The bytes left in the response. If there are none, only the end offset is looked up.</param>
    /// <param name="isResponseEmpty">Whether the first batch may exceed both size limits, so that the consumer advances (KIP-74).</param>
    public async ValueTask ReadAsync(ReadAhead partitions, int room, bool isResponseEmpty, CancellationToken cancellationToken)
    {
        Offset position = new(asked.Offset);
        next = next == position ? partitions.Skipped.Skip(partition, Epoch, position) : next;
        await ReadBatchesAsync(partitions, room, isResponseEmpty, cancellationToken);
        if (Error == KafkaError.OffsetOutOfRange && next < LogStart && await TrySkipDeletedAsync())
        {
            await ReadBatchesAsync(partitions, room, isResponseEmpty, cancellationToken);
        }

        if (Error != KafkaError.None || Length > 0 || PreferredReplica is not null)
        {
            return;
        }

        endOfRemoved = Offset.Max(endOfRemoved, Offset.Min(LogStart, next));
        if (endOfRemoved > position && !IsFull)
        {
            LeaderEpoch epoch = replicas.EpochAt(partition, new Offset(endOfRemoved.Value - 1));
            SharedBuffer gap = GapBatch.Over(new OffsetRange(position, endOfRemoved), epoch, Version >= FirstVersionWithoutControlRecords);
            batches.Add(new BufferSlice(gap, 0, gap.Length));
            (Length, endOfSent) = (gap.Length, endOfRemoved);
        }
        else if (endOfRemoved == position && next > position)
        {
            partitions.Skipped.Record(partition, Epoch, new OffsetRange(position, next));
        }
    }

    /// <summary>Discards the records that were read. Without an error, the client fetches the same offset again.</summary>
    public void Discard(KafkaError reason)
    {
        Dispose();
        (Error, Length, aborted) = (reason, 0, []);
        if (reason != KafkaError.None)
        {
            (HighWatermark, lastStable, LogStart) = (Offset.None, Offset.None, Offset.None);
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
            HighWatermark = WithoutStateRecords(HighWatermark).Value,
            LastStable = WithoutStateRecords(lastStable).Value,
            LogStart = LogStart.Value,
            Aborted = aborted,
            BetterReplica = Error == KafkaError.None ? PreferredReplica ?? -1 : -1,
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

    /// <summary>Continues at the log start if the consumer has missed no message. Returns whether it does.</summary>
    private async ValueTask<bool> TrySkipDeletedAsync()
    {
        if (!(await replicas.HasNoMessagesAsync(partition, new OffsetRange(next, LogStart))).TryGet(out bool isEmpty, out _))
        {
            Error = KafkaError.NotLeaderOrFollower; // the client retries
        }
        else if (isEmpty)
        {
            // A follower would send the client back to this node.
            (Error, next, PreferredReplica, IsFull, HighWatermark) = (KafkaError.None, LogStart, null, false, Offset.None);
        }

        return Error == KafkaError.None;
    }

    private async ValueTask ReadBatchesAsync(ReadAhead partitions, int room, bool isResponseEmpty, CancellationToken cancellationToken)
    {
        int before = Length;
        int most = Math.Min(room, Math.Max(0, asked.MaxBytes) - Length);
        IsFull |= (most <= 0 && !isResponseEmpty) || PreferredReplica is not null;
        for (int round = 0; Error == KafkaError.None && Length == before && (!IsFull || HighWatermark.IsNone); round++)
        {
            int bytes =
                IsFull ? 1
                : round > 0 ? Math.Max(most, SkipBytes)
                : most;

            // A Kafka fetch names no group, and a Kafka consumer cannot dead-letter, so no targeted redrive is meant for it.
            using FetchResult read = TargetedBatches.Hide(await partitions.FetchAsync(RequestFor(bytes), cancellationToken), group: null);
            (HighWatermark, lastStable, LogStart) = (
                read.HighWatermark,
                read.IsOk ? read.LastStable : read.HighWatermark,
                read.LogStartOffset
            );

            // Only the leader may report that an offset was deleted, because the client then resets its position.
            Error =
                read.Error.Code == ErrorCode.OffsetNotAvailable && next < LogStart
                    ? KafkaError.NotLeaderOrFollower
                    : read.Error.Code.ToKafka();
            if (!read.IsOk || IsFull)
            {
                return;
            }

            if (read.Aborted.Count > 0)
            {
                aborted =
                [
                    .. read.Aborted.Select(static one => new FetchResponse.AbortedTransaction
                    {
                        Producer = one.Producer.Value,
                        FirstOffset = one.First.Value,
                    }),
                ];
            }

            Offset from = next;
            foreach (BufferSlice slice in read.Slices)
            {
                Take(slice, before + most, isResponseEmpty);
                if (IsFull)
                {
                    return;
                }
            }

            PassTo(read.NextOffset);
            if (next == from)
            {
                break;
            }

            cancellationToken.ThrowIfCancellationRequested();
        }

        // Compaction could remove the abort marker before a further read, and the client would then discard committed messages.
        IsFull |= aborted.Length > 0;
    }

    /// <summary>Passes the offsets whose batches compaction has removed.</summary>
    private void PassTo(Offset offset)
    {
        if (offset > next)
        {
            next = endOfRemoved = offset;
        }
    }

    /// <summary>Lowers an end offset that the read has reached, so that the client sees that it has caught up.</summary>
    private Offset WithoutStateRecords(Offset end) =>
        Error == KafkaError.None && next >= end ? Offset.Min(end, Offset.Max(endOfSent, endOfRemoved)) : end;

    private Broker.Operations.FetchRequest RequestFor(int bytes) =>
        new(partition, next, Math.Max(1, bytes), TimeSpan.Zero)
        {
            MayReadUncommitted = !request.IsReadCommitted,
            ListsAborted = request.IsReadCommitted,
            MayReadFromFollower = request.Rack.Length > 0,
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
            PassTo(header.BaseOffset);
            if (header.IsControl ? !header.IsTransactional : header.RecordCount == 0 && Version < FirstVersionWithEmptyBatches)
            {
                Send(slice, from, at);
                from = at + batch.Length;
                endOfRemoved = header.IsControl ? endOfRemoved : header.NextOffset;
            }
            else if (batch.Length > limit - taken && !(mayFirstExceed && taken == 0))
            {
                IsFull = true;
                break;
            }
            else
            {
                endOfSent = header.NextOffset;
            }

            next = header.NextOffset;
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
