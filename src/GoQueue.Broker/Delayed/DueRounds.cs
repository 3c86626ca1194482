using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Replication;
using GoQueue.Threading;

namespace GoQueue.Broker.Delayed;

/// <summary>Delivers what is due in the partitions that this node leads: sleeps until the next message is, and has each partition worked on apart from the others.</summary>
/// <param name="environment">With that clock as its time.</param>
/// <param name="clock">By which messages are due.</param>
/// <param name="partitions">Of this node.</param>
/// <param name="replica">Bugs that tests plant.</param>
internal sealed class DueRounds(BrokerEnvironment environment, CorrectedTime clock, PartitionTable partitions, ReplicaOptions replica)
{
    /// <summary>A leadership that begins is noticed after this time at the latest.</summary>
    private static readonly TimeSpan LongestSleep = TimeSpan.FromMilliseconds(250);

    private static readonly TimeSpan FirstSleep = TimeSpan.FromMilliseconds(10);

    private readonly Dictionary<PartitionLoop, DuePartition> known = []; // under itself
    private readonly AsyncSignal signal = new();
    private readonly TaskCompletionSource begun = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long now;
    private bool isWrong; // the clock, as others see it; told once

    /// <summary>The time by which messages are due; 0 in the beginning. A clock that went back counts at once, one that is ahead when the rounds believe it. Any thread.</summary>
    public UnixMillis Now => new(Math.Min(Volatile.Read(ref now), UnixMillis.From(clock).Value));

    /// <summary>Completes when <see cref="Now"/> is known, or never will be.</summary>
    public Task Begun => begun.Task;

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        try
        {
            while (!cancellationToken.IsCancellationRequested)
            {
                if (environment.Quorum is not null && !environment.Agreed.IsKnown)
                {
                    await Task.Delay(FirstSleep, environment.Time, cancellationToken); // a clock that was set wrong while the machine was off must deliver nothing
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
                bool wasWrong = isWrong;
                isWrong = clock.Off != TimeSpan.Zero;
                if (isWrong && !wasWrong)
                {
                    Log.ClockIsWrong(environment.Logger, clock.Off);
                }

                if (clock.TakeJump() is var jump && jump > TimeSpan.Zero)
                {
                    Log.ClockJumped(environment.Logger, jump, DueClock.Confirmation);
                }

                long sleep = Math.Min(Look(now).Value - now.Value, (long)LongestSleep.TotalMilliseconds);
                await SleepAsync(looked, TimeSpan.FromMilliseconds(Math.Max(1, sleep)), cancellationToken);
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            begun.TrySetResult(); // the end is asked for
        }

        await TaskWaiting.AllAsync(Known().Select(static partition => partition.StopAsync()));
    }

    /// <summary>A message is due at that time that was not before. Any thread.</summary>
    public void Expect(PartitionLoop partition, UnixMillis dueAt)
    {
        Of(partition).Expect(dueAt);
        signal.Set();
    }

    /// <summary>How late messages of a partition were; null when this node has delivered none.</summary>
    public LatenessCounts? LatenessOf(PartitionLoop partition)
    {
        lock (known)
        {
            return known.GetValueOrDefault(partition)?.Lateness;
        }
    }

    /// <summary>When something is due next; null while something that is due by the time has yet to be delivered. Any thread.</summary>
    public UnixMillis? NextDue(UnixMillis time)
    {
        UnixMillis? next = Volatile.Read(ref now) >= time.Value && Known().All(static partition => partition.IsIdle) ? ScheduleView.Never : null;
        foreach (PartitionLoop partition in partitions.Watched.Where(static partition => partition.ScheduledCount > 0))
        {
            UnixMillis? its = Of(partition).NextDue(time);
            next = its < next ? its : its is null ? null : next;
        }

        if (next is null)
        {
            signal.Set();
        }

        return next;
    }

    /// <summary>Counted from the look at the clock, wherever this thread has been held up since.</summary>
    private async Task SleepAsync(long looked, TimeSpan sleep, CancellationToken cancellationToken)
    {
        long began = environment.Time.GetTimestamp();
        TimeSpan left = sleep - TimeSpan.FromMilliseconds((long)environment.Time.GetElapsedTime(looked, began).TotalMilliseconds);
        Task slept = signal.WaitAsync(left > TimeSpan.Zero ? left : sleep, environment.Rounds, cancellationToken);
        if (left <= TimeSpan.Zero || environment.Time.GetElapsedTime(began).TotalMilliseconds >= 1)
        {
            signal.Set();
        }

        await slept;
    }

    /// <summary>Has everybody work who has something to do; when the next has.</summary>
    private UnixMillis Look(UnixMillis now)
    {
        UnixMillis next = ScheduleView.Never;
        foreach (PartitionLoop partition in partitions.Watched.Where(static partition => partition.ScheduledCount > 0))
        {
            UnixMillis its = Of(partition).Look(now);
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
                known.Add(partition, due = new DuePartition(partition, environment, signal, replica));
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
