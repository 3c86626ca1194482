using GoQueue.Broker.Maintenance;
using GoQueue.Broker.Tiering;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata.Topics;
using GoQueue.Partitions.Transactions;
using GoQueue.Storage;
using GoQueue.Storage.Directories;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>
/// Compacts and scrubs one partition's log in rate-limited background steps. Only the swap of a finished segment runs on the partition
/// loop.
/// </summary>
internal sealed partial class LogMaintenance(
    TopicPartition partition,
    PartitionLog log,
    PartitionFold fold,
    LeaderRetention retention,
    SynchronizedReplica replica,
    PartitionInbox inbox,
    BrokerEnvironment environment
)
{
    /// <summary>Bytes read or rewritten per step.</summary>
    private const int StepBytes = 1 << 20;

    private readonly LogCleaner cleaner = new(log, new LogCleanerOptions());
    private readonly SemaphoreSlim compacting = new(1, 1);
    private readonly CancellationTokenSource stopping = new();

    /// <summary>When compaction last replaced segments, or else when the partition was opened.</summary>
    public UnixMillis CompactedAt { get; private set; } = UnixMillis.From(environment.Time);

    public int Compactions { get; private set; }

    /// <summary>Null unless the topic has added partitions. Used by the caller of <see cref="CompactAsync"/>.</summary>
    public HeldTombstones? Tombstones { get; set; }

    public LeasedBatches Leased { get; } =
        new(log, environment.Memory.Deliveries, environment.Readers, message =>
            new TieredFetches(partition, fold.Tier, environment).ReadBatchAsync(message, replica.Status.LogStart)
        );

    /// <summary>
    /// Compacts the log of a compacted topic if it is worth it, no faster than <paramref name="bytesPerSecond"/>. Ends early when cancelled
    /// or when the partition closes; what is copied but not swapped in by then is thrown away.
    /// </summary>
    /// <exception cref="IOException">The disk failed or is full; the log is as it was, or the partition has stopped.</exception>
    public async Task CompactAsync(TopicSettings topic, long bytesPerSecond, CancellationToken cancellationToken)
    {
        if (inbox.IsClosed)
        {
            return;
        }

        using CancellationTokenSource stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, stopping.Token);
        bool isEntered = false;
        try
        {
            await compacting.EnterAsync(stop.Token);
            isEntered = true;
            cleaner.Options = PartitionLoopOptions.ToCleanerOptions(topic) with
            {
                HoldsTombstone = Tombstones is { } held ? held.Holds : null,
            };
            if (Tombstones?.TakePassRequest() is true)
            {
                cleaner.RequestPass();
            }

            await RunPassAsync(bytesPerSecond, stop.Token);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // The partition is closing; the caller continues with the next one.
        }
        finally
        {
            if (isEntered)
            {
                compacting.Release();
            }
        }
    }

    /// <summary>Cancels any running compaction. Call before closing the log. Idempotent.</summary>
    public async Task StopAsync()
    {
        if (!stopping.IsCancellationRequested)
        {
            stopping.Cancel();
            await compacting.WaitAsync();
            cleaner.Dispose();
        }
    }

    private async Task RunPassAsync(long bytesPerSecond, CancellationToken cancellationToken)
    {
        TimeSpan pause = TimeSpan.FromSeconds((double)StepBytes / bytesPerSecond);
        long before = log.SizeBytes;
        bool hasWorked = false;
        UnixMillis now = UnixMillis.From(environment.Time);
        if (!environment.MayExpireAt(now))
        {
            return;
        }

        Offset stable = replica.Status.StableEnd; // must be read before the aborted transactions
        AbortedTransaction[] aborted = AbortedBatches.Between(fold.Transactions.Aborted, Offset.Zero, stable);
        Offset end = Offset.Zero;
        await inbox.PostAsync(() =>
        {
            end = retention.Backlogs.LimitCompaction(stable);
            cleaner.Options = cleaner.Options with { KeepsExpiredFrom = retention.Backlogs.FindFirstToDeadLetter(stable) };
        });
        CleanerStatus status = await environment.Readers.RunAsync(() =>
            cleaner.TryBegin(WithoutIds(end), now, (in batch) => AbortedBatches.Contains(aborted, batch))
        );
        while (!inbox.IsClosed && status is CleanerStatus.Working or CleanerStatus.ReadyToSwap)
        {
            cancellationToken.ThrowIfCancellationRequested();
            hasWorked = true;
            if (status == CleanerStatus.ReadyToSwap)
            {
                await inbox.PostAsync(Swap);
                CompactedAt = UnixMillis.From(environment.Time);
            }

            status = await environment.Readers.RunAsync(() => cleaner.Work(StepBytes));
            await Task.Delay(pause, environment.Time, cancellationToken);
        }

        if (hasWorked)
        {
            Log.Compacted(environment.Logger, partition, before, log.SizeBytes);
        }

        if (status == CleanerStatus.Blocked)
        {
            Log.CompactionBlocked(environment.Logger, partition, cleaner.Problem?.Detail ?? "unknown");
        }
    }

    /// <summary>Limits compaction so that records with live message ids stay in the log, where a rebuilding replica needs them.</summary>
    /// <param name="end">Must be read before this call, so that concurrently added ids lie after it.</param>
    private Offset WithoutIds(Offset end)
    {
        Offset firstId = fold.State.MessageIds.FirstNeeded;
        return firstId.IsNone ? end : Offset.Min(end, firstId);
    }

    private void Swap()
    {
        try
        {
            if (!inbox.IsClosed)
            {
                Leased.Preserve(replica.Status.StableEnd);
                cleaner.Swap();
                Compactions++;
            }
        }
        catch (DiskFullException full)
        {
            Log.DiskFull(environment.Logger, full, partition); // harmless; this pass is abandoned and a later one retries
        }
    }
}
