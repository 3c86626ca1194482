using System.Collections.Immutable;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Replication;
using GoQueue.Broker.Tiering;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Core.Scheduling;
using GoQueue.Partitions.Transactions;
using GoQueue.Replication;
using GoQueue.Storage;
using GoQueue.Storage.Shipping;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>
/// Serves one partition's reads outside its loop, on the caller's thread. Each read uses a single snapshot of the replica status. Clients
/// read only below the high watermark (R1); followers read up to the log end.
/// </summary>
internal sealed class Reader(
    TopicPartition partition,
    PartitionLog log,
    PartitionFold fold,
    SynchronizedReplica replica,
    PartitionListeners listeners,
    PartitionInbox inbox,
    LeadershipProofs proofs,
    BrokerEnvironment environment
)
{
    /// <summary>Maximum attempts for a read that races with truncation.</summary>
    private const int MaxReadAttempts = 3;

    /// <summary>Marks a validated request that must be served from the object store. Never returned to a caller.</summary>
    private static readonly Error InStore = new(ErrorCode.OffsetNotAvailable, "the offset is in the object store");

    private readonly Func<Offset> readableEnd = () => replica.Status.ReadableEnd;
    private readonly Func<Offset> stableEnd = () => replica.Status.StableEnd;

    public int SegmentCount => log.SegmentCount;

    public VisibleEnds VisibleEnds => field ??= new(this);

    public TieredFetches Tiered => field ??= new(partition, fold.Tier, environment);

    public long QueuedBytes => inbox.QueuedBytes;

    public LeaderEpoch EpochAt(Offset offset) => offset < log.EndOffset ? log.Epochs.EpochAt(offset) : replica.Status.Epoch;

    /// <summary>Returns the group that a redriven message names; null if it names none or is not local. Blocks on the disk.</summary>
    public string? ReadTarget(Offset message)
    {
        string? target = null;
        foreach (BufferSlice slice in message >= log.StartOffset ? log.Read(message, log.EndOffset, 1).Slices : [])
        {
            RecordBatchHeader header = new(slice.Span);
            if (header.BaseOffset <= message)
            {
                target = TargetedBatch.GroupOf(slice.Span[..(int)header.TotalSize]);
            }

            slice.Buffer.Release();
        }

        return target;
    }

    public async ValueTask<FetchResult> FetchAsync(FetchRequest request, CancellationToken cancellationToken)
    {
        LeaderEpoch epoch = replica.Status.LeadingEpoch;
        FetchResult result = await FetchHereAsync(request, cancellationToken);
        bool isFinal = result.Error.Code is ErrorCode.OffsetOutOfRange or ErrorCode.LogTruncated;
        if (!isFinal || !proofs.AreNeeded || await proofs.ConfirmAsync(partition, epoch).UnlessCancelledAsync(cancellationToken))
        {
            return result;
        }

        // A stale leader's log may end before the offset that the reader reached on the new leader.
        return EmptyResult(LeadershipProofs.NotProved(partition, epoch), request.From, result.LogStartOffset, result.HighWatermark);
    }

    private async ValueTask<FetchResult> FetchHereAsync(FetchRequest request, CancellationToken cancellationToken)
    {
        FetchResult result = await ReadAsync(request);
        bool isEarly = result.Error.Code == ErrorCode.OffsetNotAvailable; // a follower or new leader awaits the high watermark
        if (request.MaxWait <= TimeSpan.Zero || (!isEarly && !result.IsOk) || result.Slices.Count > 0)
        {
            return result;
        }

        result.Dispose();
        await (
            isEarly ? WaitForCommitAsync(new Offset(request.From.Value - 1), request.MaxWait, cancellationToken)
            : request.MayReadUncommitted ? WaitForCommitAsync(request.From, request.MaxWait, cancellationToken)
            : WaitForMessagesAsync(request.From, request.MaxWait, cancellationToken)
        );
        cancellationToken.ThrowIfCancellationRequested();
        return await ReadAsync(request);
    }

    /// <summary>
    /// Waits until the record at <paramref name="position"/> may be committed. Also returns on timeout, cancellation or loss of leadership,
    /// so the caller must recheck.
    /// </summary>
    public ValueTask WaitForCommitAsync(Offset position, TimeSpan timeout, CancellationToken cancellationToken) =>
        listeners.WaitAsync(position, isStable: false, readableEnd, timeout, environment.Time, cancellationToken);

    /// <summary>Like <see cref="WaitForCommitAsync"/>, but waits for the last stable offset.</summary>
    public ValueTask WaitForMessagesAsync(Offset position, TimeSpan timeout, CancellationToken cancellationToken) =>
        listeners.WaitAsync(position, isStable: true, stableEnd, timeout, environment.Time, cancellationToken);

    private async ValueTask<FetchResult> ReadAsync(FetchRequest request)
    {
        FetchResult result = await ReadLocalAsync(request);
        return result.Error == InStore ? await Tiered.FetchAsync(request, result, replica.Status.Role == ReplicaRole.Leader) : result;
    }

    /// <summary>
    /// Reads cached data inline and older data on a disk reader thread. Disk reads require free memory budget, because a slow consumer
    /// holds the buffers for a long time.
    /// </summary>
    private ValueTask<FetchResult> ReadLocalAsync(FetchRequest request) =>
        log.IsInMemory(request.From) ? new(Read(request))
        : environment.Memory.HasRoom() ? new(environment.Readers.RunAsync(() => Read(request)))
        : new(EmptyResult(MemoryBudget.Refusal, request.From, ReportedStart(replica.Status), replica.Status.ReadableEnd));

    public async Task<Result<Offset>> OffsetForTimeAsync(UnixMillis instant)
    {
        Result<Offset> local = await environment.Readers.RunAsync(() => LocalOffsetForTime(instant));

        // Read after the local search, so that a concurrent eviction leaves no offset out.
        Offset firstLocal = log.StartOffset;
        Offset start = replica.Status.LogStart;
        Result<Offset> remote =
            local.IsOk && start < firstLocal ? await Tiered.OffsetForTimeAsync(instant, new OffsetRange(start, firstLocal)) : Offset.None;
        return remote is { IsOk: true, Value.IsNone: true } ? local : remote;
    }

    private Result<Offset> LocalOffsetForTime(UnixMillis instant)
    {
        ReplicaStatus status = replica.Status;
        Error reason = CheckEndKnown(status);
        return reason.Code != ErrorCode.None ? reason : log.OffsetForTime(instant, status.ReadableEnd, status.LogStart);
    }

    /// <summary>
    /// Returns the start and end offsets (L11). Confirms leadership and then reads the high watermark, so that it covers every message
    /// acknowledged before the request. A stale leader could otherwise return an old end offset.
    /// </summary>
    public async ValueTask<Result<PartitionOffsets>> OffsetsAsync(CancellationToken cancellationToken)
    {
        ReplicaStatus status = replica.Status;
        LeaderEpoch epoch = status.LeadingEpoch;
        Error reason = CheckEndKnown(status);
        if (reason.Code == ErrorCode.None && proofs.AreNeeded)
        {
            bool isProved = await proofs.ConfirmAsync(partition, epoch).UnlessCancelledAsync(cancellationToken);
            status = replica.Status;
            reason = isProved ? CheckEndKnown(status) : LeadershipProofs.NotProved(partition, epoch);
        }

        if (reason.Code != ErrorCode.None)
        {
            return reason;
        }

        LeaderEpoch last = EpochBefore(status.StableEnd);
        Interlocked.MemoryBarrier();
        return new PartitionOffsets(status.LogStart, status.ReadableEnd)
        {
            LastStable = status.StableEnd,
            LastEpoch = replica.Status.TruncationVersion == status.TruncationVersion ? last : LeaderEpoch.None,
        };
    }

    public Result<Offset> FirstOffset()
    {
        ReplicaStatus status = replica.Status;
        Error reason = CheckStartKnown(status);
        return reason.Code != ErrorCode.None ? reason : status.LogStart;
    }

    /// <summary>Reads up to the log end for a follower, including uncommitted data.</summary>
    public ValueTask<LogRead> ReadForFollowerAsync(Offset from, int maxBytes) =>
        log.IsInMemory(from)
            ? new(log.Read(from, replica.Status.LogEnd, maxBytes))
            : new(environment.Readers.RunAsync(() => StoredEpochs.Read(log, replica, from, maxBytes)));

    public Task<Result<SealedSegment>> DescribeSealedAsync(Offset baseOffset) =>
        environment.Readers.RunAsync(() => log.DescribeSealed(baseOffset));

    public Task<Result<SharedBuffer>> ReadSealedAsync(SealedSegment segment, long position, int maxBytes) =>
        environment.Readers.RunAsync(() => log.ReadSealed(segment, position, maxBytes));

    /// <summary>
    /// Like <see cref="CheckEndKnown"/>, for a new leader that does not yet know the log start that its predecessor reported (ADR 0017).
    /// </summary>
    private Error CheckStartKnown(in ReplicaStatus status)
    {
        Error reason = CheckReadable(status, mayFollow: false);
        return reason.Code == ErrorCode.None && !status.KnowsStart
            ? new Error(ErrorCode.OffsetNotAvailable, $"the new leader of partition {partition} does not know its log start offset yet")
            : reason;
    }

    /// <summary>
    /// Returns an error if this node is not the leader, or is a new leader that does not yet know how much its predecessor exposed (R8).
    /// </summary>
    private Error CheckEndKnown(in ReplicaStatus status)
    {
        Error reason = CheckStartKnown(status);
        return reason.Code == ErrorCode.None && !status.KnowsEnd
            ? new Error(ErrorCode.OffsetNotAvailable, $"the new leader of partition {partition} does not know its high watermark yet")
            : reason;
    }

    private Error CheckReadable(in ReplicaStatus status, bool mayFollow)
    {
        Error error = inbox.CloseError;
        bool isServing = mayFollow && status.Role == ReplicaRole.Follower && status.View.Find(replica.Self) is { IsInSync: true };
        return error.Code != ErrorCode.None || isServing ? error : status.NotLeaderError;
    }

    private FetchResult Read(FetchRequest request)
    {
        for (int attempt = 0; attempt < MaxReadAttempts; attempt++)
        {
            ReplicaStatus status = replica.Status;
            FetchResult result = ReadOnce(request, status);
            Interlocked.MemoryBarrier();
            if (!status.IsTruncating && replica.Status.TruncationVersion == status.TruncationVersion)
            {
                return result;
            }

            result.Dispose();
        }

        ReplicaStatus last = replica.Status;
        return EmptyResult(
            new Error(ErrorCode.OffsetNotAvailable, $"the log of partition {partition} is being truncated"),
            request.From,
            ReportedStart(last),
            last.ReadableEnd
        );
    }

    /// <summary>
    /// Returns the log start offset to report to readers. A leader that has not established it returns None, because its predecessor may
    /// have reported a higher one. A follower returns the last value received.
    /// </summary>
    private static Offset ReportedStart(in ReplicaStatus status) =>
        status.Role == ReplicaRole.Leader && !status.KnowsStart ? Offset.None : status.LogStart;

    private FetchResult ReadOnce(in FetchRequest request, in ReplicaStatus status)
    {
        Offset start = status.LogStart;
        Offset told = ReportedStart(status);
        Offset end = status.ReadableEnd;
        Error reason = CheckReadable(status, request.MayReadFromFollower);
        if (reason.Code != ErrorCode.None)
        {
            return EmptyResult(reason, request.From, told, end);
        }

        if (CheckEpochs(request, told, end) is { } stale)
        {
            return stale;
        }

        bool leads = status.Role == ReplicaRole.Leader;
        if ((request.From > end && !status.KnowsEnd) || (request.From < start && !leads))
        {
            return EmptyResult(
                new Error(
                    ErrorCode.OffsetNotAvailable,
                    leads || request.From > end
                        ? $"this node does not know yet whether offset {request.From} of partition {partition.Partition} is committed"
                        : $"this follower has partition {partition.Partition} only from offset {start}; fetch offset "
                            + $"{request.From} from the leader"
                ),
                request.From,
                told,
                end
            );
        }

        if (request.From < start || request.From > end)
        {
            string detail = $"offset {request.From} of partition {request.Partition.Partition} is outside [{start}, {end}]";
            return EmptyResult(new Error(ErrorCode.OffsetOutOfRange, detail), request.From, told, end);
        }

        // The previous leader may have confirmed the deletion of these messages.
        if (leads && !status.KnowsStart && request.From < status.PromisedStart)
        {
            return EmptyResult(CheckStartKnown(status), request.From, told, end);
        }

        Offset upTo = request.MayReadUncommitted ? end : status.StableEnd;
        bool isAtEnd = request.From >= upTo;
        LogRead read = isAtEnd ? new(null, [], request.From) : log.Read(request.From, upTo, request.MaxBytes);

        // Checked after the read and after taking the list, because eviction may remove batches or aborted transactions concurrently.
        ImmutableList<AbortedTransaction> aborted = fold.Transactions.Aborted;
        if (!isAtEnd && fold.Tier.IsRemote(request.From) && request.From >= replica.Status.LogStart)
        {
            foreach (BufferSlice slice in read.Slices)
            {
                slice.Buffer.Release();
            }

            return new FetchResult
            {
                Error = InStore,
                Slices = [],
                NextOffset = request.From,
                LastStable = status.StableEnd,
                HighWatermark = end,
                LogStartOffset = told,
            };
        }

        if (read.Error is { } error)
        {
            return EmptyResult(error, request.From, told, end);
        }

        if (!isAtEnd)
        {
            environment.Metrics.Fetched(read.Slices);
        }

        return new FetchResult
        {
            Error = default,
            Slices =
                request.MayReadUncommitted || request.ListsAborted || isAtEnd
                    ? read.Slices
                    : AbortedBatches.Hide(read.Slices, aborted, request.From, read.NextOffset),
            Aborted = request.ListsAborted ? AbortedBatches.List(read.Slices, aborted, request.From, read.NextOffset) : [],
            LastStable = status.StableEnd,
            NextOffset = read.NextOffset,
            LastEpoch = EpochBefore(read.NextOffset),
            HighWatermark = end,
            LogStartOffset = told,
        };
    }

    /// <summary>
    /// Rejects a reader whose leader epoch is older or newer, or whose position was truncated by an unclean election (E7).
    /// </summary>
    private FetchResult? CheckEpochs(in FetchRequest request, Offset start, Offset end)
    {
        if (request.KnownEpoch is null && request.LastEpoch is null)
        {
            return null;
        }

        ErrorCode code = replica.ValidateReader(
            request.KnownEpoch ?? LeaderEpoch.None,
            request.From,
            request.LastEpoch ?? LeaderEpoch.None,
            out EpochEnd parting
        );
        if (code == ErrorCode.None)
        {
            return null;
        }

        string detail = code switch
        {
            ErrorCode.LogTruncated =>
                $"offset {request.From} of partition {partition.Partition} follows a record of leader epoch {request.LastEpoch} "
                    + $"that an unclean election removed: the log diverges at offset {parting.EndOffset}, the end of epoch {parting.Epoch}",
            ErrorCode.OffsetNotAvailable =>
                $"this replica of partition {partition} does not have the record of epoch {request.LastEpoch} before offset "
                    + $"{request.From}; fetch from the leader",
            _ => $"the reader of partition {partition} knows leader epoch {request.KnownEpoch} and has read a record of epoch "
                + $"{request.LastEpoch}, but this replica is at epoch {replica.Status.Epoch}",
        };
        return EmptyResult(new Error(code, detail), parting.EndOffset, start, end, parting.Epoch);
    }

    /// <summary>
    /// Returns the leader epoch of the record before an offset, which the reader sends with its next fetch (E7). None at the log start.
    /// </summary>
    private LeaderEpoch EpochBefore(Offset next) =>
        next > log.StartOffset ? log.Epochs.EpochAt(new Offset(next.Value - 1)) : LeaderEpoch.None;

    private static FetchResult EmptyResult(Error error, Offset from, Offset start, Offset end, LeaderEpoch? last = null) =>
        new()
        {
            Error = error,
            Slices = [],
            NextOffset = from,
            LastEpoch = last ?? LeaderEpoch.None,
            HighWatermark = end,
            LogStartOffset = start,
        };
}
