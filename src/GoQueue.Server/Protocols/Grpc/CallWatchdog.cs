using GoQueue.Server.Configuration;

namespace GoQueue.Server.Protocols.Grpc;

/// <summary>
/// A shared timer for all calls that wait for their client. Arming a <see cref="Watch"/> takes a short lock and, unlike a timer per wait,
/// does not allocate. Fires late by at most a quarter of the shortest timeout.
/// </summary>
internal sealed class CallWatchdog : IDisposable
{
    private readonly Lock gate = new();
    private readonly TimeProvider time;
    private readonly GrpcLimits limits;
    private readonly ITimer timer;
    private TimeSpan period;
    private Watch? first;

    public CallWatchdog(GrpcLimits limits, TimeProvider time)
    {
        this.time = time;
        this.limits = limits;
        period = Period();
        timer = time.CreateTimer(static self => ((CallWatchdog)self!).Fire(), this, period, period);
    }

    /// <summary>The number of armed watches, for tests and metrics.</summary>
    public int Count
    {
        get
        {
            lock (gate)
            {
                int count = 0;
                for (Watch? watch = first; watch is not null; watch = watch.Next)
                {
                    count++;
                }

                return count;
            }
        }
    }

    /// <summary>The total number of timeouts, for tests and metrics.</summary>
    public int ExpiredCount { get; private set; }

    public void Dispose() => timer.Dispose();

    internal void Arm(Watch watch, TimeSpan timeout)
    {
        long due = time.GetTimestamp() + (long)(timeout.TotalSeconds * time.TimestampFrequency);
        lock (gate)
        {
            if (watch.IsArmed || watch.HasFired)
            {
                return;
            }

            watch.Due = due;
            watch.IsArmed = true;
            watch.Previous = null;
            watch.Next = first;
            if (first is not null)
            {
                first.Previous = watch;
            }

            first = watch;
        }
    }

    internal void Disarm(Watch watch)
    {
        lock (gate)
        {
            if (watch.IsArmed)
            {
                Unlink(watch);
            }
        }
    }

    /// <summary>
    /// Runs expiry callbacks under the lock, so that none runs after <see cref="Disarm"/> returns. Kestrel reuses request objects, and a
    /// late reset would hit an unrelated call. Callbacks only signal; the woken code runs on the thread pool.
    /// </summary>
    private void Fire()
    {
        long now = time.GetTimestamp();
        lock (gate)
        {
            for (Watch? watch = first; watch is not null; )
            {
                Watch? next = watch.Next;
                if (watch.Due <= now)
                {
                    Unlink(watch);
                    watch.HasFired = true;
                    ExpiredCount++;
                    watch.Expired();
                }

                watch = next;
            }
        }

        if (Period() is var wanted && wanted != period)
        {
            period = wanted; // the limits were changed
            timer.Change(wanted, wanted);
        }
    }

    private TimeSpan Period()
    {
        TimeSpan shortest = limits.MessageTimeout < limits.WriteTimeout ? limits.MessageTimeout : limits.WriteTimeout;
        return TimeSpan.FromMilliseconds(Math.Clamp(shortest.TotalMilliseconds / 4, 10, 1000));
    }

    private void Unlink(Watch watch)
    {
        if (watch.Previous is null)
        {
            first = watch.Next;
        }
        else
        {
            watch.Previous.Next = watch.Next;
        }

        if (watch.Next is not null)
        {
            watch.Next.Previous = watch.Previous;
        }

        watch.Previous = null;
        watch.Next = null;
        watch.IsArmed = false;
    }
}
