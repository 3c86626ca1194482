using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Core.ObjectStores;
using GoQueue.Core.Scheduling;
using GoQueue.Core.Tiering;
using GoQueue.Replication;

namespace GoQueue.Broker.Tiering;

/// <summary>A node's access to the ranges of its partitions (ADR 0065). Exists only if a store is configured. Thread-safe.</summary>
internal sealed class TieredStorage
{
    private static readonly TimeSpan CommitWait = TimeSpan.FromSeconds(1);

    /// <summary>A shorter tiering interval asks for frequent objects, so backups do not postpone its uploads.</summary>
    private static readonly TimeSpan ShortestPostponedInterval = TimeSpan.FromMinutes(5);

    private static readonly TimeSpan UploadPoll = TimeSpan.FromMilliseconds(20);

    private readonly Lock gate = new();
    private readonly CancellationTokenSource stopping = new();
    private readonly TieringOptions options;
    private readonly TimeProvider time;
    private readonly BrokerEnvironment environment;
    private readonly RangeUploader uploader;

    public TieredStorage(IObjectStore store, BrokerOptions broker, BrokerEnvironment environment)
    {
        options = broker.Tiering;
        this.environment = environment;
        time = environment.Time;
        Store = store;

        // Verifications use at most an eighth of the memory budget.
        Ranges = new RangeStore(store, (int)Math.Clamp(environment.Memory.MaxBytes / 8 / Storage.Tiering.RangeBuilder.ChunkBytes, 1, 64));
        IgnoresAborted = broker.Replication.Replica.Has(DeliberateBugs.IgnoreAbortedRanges);
        Cache = new RangeCache(
            Ranges,
            Math.Min(options.CacheBytes, environment.Memory.MaxBytes / 4),
            environment.Memory,
            time,
            environment.Tasks,
            stopping.Token
        );
        uploader = new RangeUploader(this, options, environment);
    }

    public static Error NotConfigured { get; } =
        RangeStore.Unavailable("the messages are in an object store, but tiering.url is not set on this node");

    public IObjectStore Store { get; }

    public RangeStore Ranges { get; }

    public RangeCache Cache { get; }

    /// <summary>A deliberate bug.</summary>
    public bool IgnoresAborted { get; }

    /// <summary>Called before each upload and each round of deletions.</summary>
    public Func<CancellationToken, ValueTask<Result<TierOwnership>>> Ownership { get; set; } =
        static _ => new(new TierOwnership(0, MayDelete: true));

    /// <summary>Returns whether the range at an offset was uploaded again from another copy. See <see cref="RepairCalls"/>.</summary>
    public Func<PartitionLoop, Offset, CancellationToken, Task<bool>> RepairElsewhere { get; set; } =
        static (_, _, _) => Task.FromResult(false);

    /// <summary>
    /// Reads whole batches, starting with the one that contains <paramref name="from"/>. A store failure is retriable. After a timeout,
    /// the download continues for the retry.
    /// </summary>
    public ValueTask<Result<TieredRead>> ReadAsync(
        TopicPartition partition,
        TierManifest manifest,
        Offset from,
        Offset upTo,
        int maxBytes,
        TimeSpan? timeout = null
    ) =>
        WithDeadlineAsync(
            new RangeReader(Cache, partition, manifest) { IsForPoll = timeout is not null }.ReadAsync(from, upTo, maxBytes),
            timeout < options.ReadTimeout ? timeout.Value : options.ReadTimeout
        );

    public ValueTask<Result<Offset>> OffsetForTimeAsync(
        TopicPartition partition,
        TierManifest manifest,
        UnixMillis instant,
        OffsetRange within
    ) =>
        WithDeadlineAsync(
            new RangeReader(Cache, partition, manifest).OffsetForTimeAsync(instant, within.First, within.End),
            options.ReadTimeout
        );

    /// <inheritdoc cref="RangeUploader.DelayOf"/>
    public TimeSpan UploadDelayOf(long bytes) => uploader.DelayOf(bytes);

    /// <summary>Uploads everything below the current last stable offset, and then runs the partition's maintenance.</summary>
    public async Task<Error> UploadAsync(PartitionLoop loop, CancellationToken cancellationToken)
    {
        if (LeadershipOf(loop) is not { } leadership)
        {
            return NotLeader(loop);
        }

        Offset upTo = loop.StableEnd;
        Result<bool> step;
        do
        {
            step = await UploadNextAsync(loop, leadership, upTo, cancellationToken);
        } while (step is { IsOk: true, Value: true });

        await loop.MaintainAsync();
        return step.Error;
    }

    /// <summary>
    /// Records that a continuous backup has copied the partition's tail. A later cut number proves that the previous copy is in a complete
    /// backup. The tiering interval then restarts at that copy, so a small tail needs no object of its own while backups succeed.
    /// </summary>
    public void TailCopied(PartitionLoop loop, long cut)
    {
        if (options.Interval < ShortestPostponedInterval || LeadershipOf(loop) is not { } leadership)
        {
            return;
        }

        // A backlog of sealed segments must still show as upload lag.
        bool hasBacklog = Offset.Max(loop.Tier.Manifest.End, loop.LogStart) < loop.Tier.Log.ActiveSegmentStart;
        if (!hasBacklog && leadership.LastCopy is var (previous, copiedAt) && previous < cut && copiedAt > leadership.CaughtUpAt)
        {
            leadership.CaughtUpAt = copiedAt;
        }

        leadership.LastCopy = (cut, time.GetElapsedTime(0));
    }

    /// <summary>Calls <see cref="RangeUploader.UploadNextAsync"/> once no other upload of the partition is running.</summary>
    public async Task<Result<bool>> UploadNextAsync(
        PartitionLoop loop,
        TierLeadership leadership,
        Offset upTo,
        CancellationToken cancellationToken
    )
    {
        while (!leadership.TryBeginUpload())
        {
            await Task.Delay(UploadPoll, time, cancellationToken);
        }

        return await RunAsync().UnlessCancelledAsync(cancellationToken);

        async Task<Result<bool>> RunAsync()
        {
            try
            {
                return await uploader.UploadNextAsync(loop, leadership, upTo, cancellationToken);
            }
            finally
            {
                leadership.EndUpload();
            }
        }
    }

    /// <summary>
    /// Downloads and checks the first retained range that ends after an offset, bypassing the cache, and repairs it if the local log
    /// still has its batches. Returns null after the last range.
    /// </summary>
    public async Task<Result<VerifiedRange?>> VerifyAsync(PartitionLoop loop, Offset from, CancellationToken cancellationToken)
    {
        TierManifest manifest = loop.Tier.Manifest;
        from = Offset.Max(from, loop.LogStart);
        if (from >= manifest.End)
        {
            return (VerifiedRange?)null;
        }

        if (!(await new RangeReader(Cache, loop.Partition, manifest).FindAsync(from)).TryGet(out TieredRange? range, out Error error))
        {
            return error;
        }

        error = await Ranges.VerifyAsync(loop.Partition, range, cancellationToken);
        if (error.Code == ErrorCode.None)
        {
            return new VerifiedRange(range, null);
        }

        bool isRepaired =
            RangeStore.IsDamage(error) && (await new RangeRepair(this, environment, loop).RunAsync(range.First, cancellationToken)).IsOk;
        return new VerifiedRange(range, isRepaired ? $"{error.Detail}; a replica has uploaded it again" : error.Detail);
    }

    /// <summary>
    /// Estimates the timestamp at an offset from the footer of its range, without downloading messages. Returns None if no message
    /// follows in the store, or if the store is unavailable.
    /// </summary>
    public async ValueTask<UnixMillis> EstimateTimeAsync(TopicPartition partition, TierManifest manifest, Offset offset) =>
        await WithDeadlineAsync(new RangeReader(Cache, partition, manifest).EstimateTimeAsync(offset), options.ReadTimeout)
            is { IsOk: true } found
            ? found.Value
            : UnixMillis.None;

    public PartitionTierStatus StatusOf(PartitionLoop loop)
    {
        TierLeadership? leadership = LeadershipOf(loop);
        TierManifest manifest = loop.Tier.Manifest;
        Offset done = Offset.Max(Offset.Max(manifest.End, loop.LogStart), leadership?.IdleUpTo ?? Offset.Zero);
        long pending = loop.Topic.Tiered ? loop.Tier.Log.EstimateBytes(done, loop.LogEnd) : 0;
        TimeSpan lag = pending > 0 && leadership is not null ? time.GetElapsedTime(0) - leadership.CaughtUpAt : TimeSpan.Zero;
        long tiered = leadership?.TieredBytes(manifest) ?? 0;
        return new PartitionTierStatus(
            loop.LogStart,
            loop.FirstKept,
            manifest.End,
            loop.LogEnd,
            tiered,
            loop.SizeBytes,
            pending,
            lag,
            pending > 0 ? leadership?.Failure : null
        );
    }

    /// <summary>Returns null unless this node leads the partition and knows its start and end offsets.</summary>
    public TierLeadership? LeadershipOf(PartitionLoop loop)
    {
        lock (gate)
        {
            if (loop.Status is not { KnowsStart: true, KnowsEnd: true, LeadingEpoch: var epoch } || !loop.HasWholeState)
            {
                return null;
            }

            return loop.Tier.Leadership =
                loop.Tier.Leadership is { } known && known.Epoch == epoch ? known : new(epoch, time.GetElapsedTime(0));
        }
    }

    /// <summary>Returns the leader's manifest once it is committed, with the last run of upload records.</summary>
    public static async Task<Result<(TierManifest Manifest, OffsetRange Records)>> CommittedManifestAsync(
        PartitionLoop loop,
        LeaderEpoch epoch
    )
    {
        Result<(TierManifest Manifest, OffsetRange Records)> tier = await loop.InspectAsync(static state =>
            (state.Tier.Manifest, state.Tier.LastRecords)
        );
        Offset end = tier.IsOk ? tier.Value.Records.End : Offset.Zero;
        if (loop.HighWatermark < end)
        {
            await loop.WaitForCommitAsync(new Offset(end.Value - 1), CommitWait, CancellationToken.None);
        }

        ReplicaStatus status = loop.Status;
        return status.LeadingEpoch != epoch ? NotLeader(loop)
            : status.HighWatermark < end
                ? new Error(ErrorCode.NotEnoughReplicas, $"the last upload record of partition {loop.Partition} is not replicated yet")
            : tier;
    }

    /// <summary>Cancels the downloads and empties the cache.</summary>
    public void Stop()
    {
        stopping.Cancel();
        Cache.Trim();
    }

    private static Error NotLeader(PartitionLoop loop) =>
        new(ErrorCode.NotLeader, $"this node is not the established leader of partition {loop.Partition}");

    private async ValueTask<Result<T>> WithDeadlineAsync<T>(Task<Result<T>> read, TimeSpan timeout)
    {
        try
        {
            return await read.WithinAsync(timeout, time, CancellationToken.None);
        }
        catch (TimeoutException)
        {
            environment.Tasks.Observe(DiscardAsync(read), "discarding a late read");
            return RangeStore.Unavailable($"the object store did not respond within {(long)timeout.TotalMilliseconds} ms");
        }
    }

    private static async Task DiscardAsync<T>(Task<Result<T>> read)
    {
        if (await read is { IsOk: true, Value: IDisposable late })
        {
            late.Dispose();
        }
    }
}
