using GoQueue.Broker.Delayed.Recurring;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Quotas;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Replication;
using GoQueue.Threading;

namespace GoQueue.Broker.Delayed;

/// <summary>
/// The scheduler loop for delayed messages on this node's leader partitions. Sleeps until the next message is due and processes partitions
/// independently.
/// </summary>
/// <param name="environment">An environment whose time provider is the corrected clock.</param>
/// <param name="clock">Decides when messages are due.</param>
/// <param name="partitions">The local partitions.</param>
/// <param name="replica">Supplies the bugs that tests inject.</param>
internal sealed class DelayedDeliveryLoop(
    BrokerEnvironment environment,
    CorrectedTime clock,
    PartitionTable partitions,
    ReplicaOptions replica,
    OverQuotaTopics quotas,
    IMetadataLog metadata
)
{
    /// <summary>The maximum time to notice that this node became a leader.</summary>
    private static readonly TimeSpan LongestSleep = TimeSpan.FromMilliseconds(250);

    private static readonly TimeSpan FirstSleep = TimeSpan.FromMilliseconds(10);

    private readonly Dictionary<PartitionLoop, DuePartition> known = []; // also its own lock
    private readonly AsyncSignal signal = new();
    private readonly TaskCompletionSource begun = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long now;

    /// <summary>
    /// The scheduler's current time; 0 at startup. Backward jumps apply immediately, forward jumps once the loop accepts them. Thread-safe.
    /// </summary>
    public UnixMillis Now => new(Math.Min(Volatile.Read(ref now), UnixMillis.From(clock).Value));

    /// <summary>Completes when <see cref="Now"/> is known, or never will be.</summary>
    public Task Begun => begun.Task;

    /// <summary>Set before the loop starts. The mover depends on the loop.</summary>
    public ScheduleMover? Mover { get; set; }

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        try
        {
            while (!cancellationToken.IsCancellationRequested)
            {
                if (!environment.IsClockVerified)
                {
                    await Task.Delay(FirstSleep, environment.Time, cancellationToken);
                    continue;
                }

                signal.Reset();
                long looked = environment.Time.GetTimestamp();
                UnixMillis now = replica.Has(DeliberateBugs.TrustWallClock) ? clock.Wall : UnixMillis.From(clock);
                if (now.Value < this.now - (long)DueClock.MaxStep.TotalMilliseconds)
                {
                    Array.ForEach(Known(), static partition => partition.ClockWentBack());
                }

                Volatile.Write(ref this.now, now.Value);
                begun.TrySetResult();
                if (clock.TakeJump() is var jump && jump > TimeSpan.Zero)
                {
                    Log.ClockJumped(environment.Logger, jump, DueClock.Confirmation);
                }

                Mover?.Tick(cancellationToken);
                long sleep = Math.Min(Poll(now).Value - now.Value, (long)LongestSleep.TotalMilliseconds);
                await SleepAsync(looked, TimeSpan.FromMilliseconds(Math.Max(1, sleep)), cancellationToken);
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            begun.TrySetResult(); // shutting down
        }

        await TaskWaiting.AllAsync(Known().Select(static partition => partition.StopAsync()));
        await (Mover?.Running ?? Task.CompletedTask);
    }

    /// <summary>Notifies the scheduler of a new due time. Thread-safe.</summary>
    public void Expect(PartitionLoop partition, UnixMillis dueAt)
    {
        Of(partition).Expect(dueAt);
        signal.Set();
    }

    /// <summary>Suspends the partition's deliveries during a change that depends on which runs are pending.</summary>
    public Task<T> WhileSuspendedAsync<T>(PartitionLoop partition, Func<Task<T>> change) => Of(partition).ExclusivelyAsync(change);

    /// <summary>Returns a partition's lateness histogram, or null if this node has delivered nothing for it.</summary>
    public LatenessHistogram? LatenessOf(PartitionLoop partition)
    {
        lock (known)
        {
            return known.GetValueOrDefault(partition)?.Lateness;
        }
    }

    /// <summary>Returns the next due time, or null while messages due by the given time are undelivered. Thread-safe.</summary>
    public UnixMillis? NextDue(UnixMillis time)
    {
        UnixMillis? next =
            Volatile.Read(ref now) >= time.Value && Known().All(static partition => partition.IsIdle) ? ScheduleView.Never : null;
        foreach (PartitionLoop partition in partitions.Watched.Where(static partition => partition.ScheduledCount > 0))
        {
            UnixMillis? its = Of(partition).NextDue(time);
            next =
                its < next ? its
                : its is null ? null
                : next;
        }

        if (next is null)
        {
            signal.Set();
        }

        return next;
    }

    /// <summary>Sleeps for a duration measured from the clock reading, so that thread stalls do not extend it.</summary>
    private async Task SleepAsync(long looked, TimeSpan sleep, CancellationToken cancellationToken)
    {
        long began = environment.Time.GetTimestamp();
        TimeSpan left = sleep - TimeSpan.FromMilliseconds((long)environment.Time.GetElapsedTime(looked, began).TotalMilliseconds);
        Task slept = signal.WaitAsync(left > TimeSpan.Zero ? left : sleep, environment.LoopTimers, cancellationToken);
        if (left <= TimeSpan.Zero || environment.Time.GetElapsedTime(began).TotalMilliseconds >= 1)
        {
            signal.Set();
        }

        await slept;
    }

    /// <summary>Starts delivery on each partition with due messages and returns the next due time.</summary>
    private UnixMillis Poll(UnixMillis now)
    {
        UnixMillis next = ScheduleView.Never;
        foreach (PartitionLoop partition in partitions.Watched.Where(static partition => partition.ScheduledCount > 0))
        {
            UnixMillis its = Of(partition).Poll(now);
            next = its < next ? its : next;
        }

        foreach (DuePartition ended in Known().Where(static partition => partition.HasEnded))
        {
            lock (known)
            {
                known.Remove(ended.Partition);
            }
        }

        return next;
    }

    private DuePartition Of(PartitionLoop partition)
    {
        lock (known)
        {
            if (!known.TryGetValue(partition, out DuePartition? due))
            {
                known.Add(
                    partition,
                    due = new DuePartition(
                        partition,
                        environment,
                        signal,
                        replica,
                        new RunQuota(partition.Partition, quotas, environment.Logger),
                        metadata
                    )
                );
            }

            return due;
        }
    }

    private DuePartition[] Known()
    {
        lock (known)
        {
            return [.. known.Values];
        }
    }
}
