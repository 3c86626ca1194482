using System.Collections.Concurrent;
using System.Net;

namespace GoQueue.Server.Security.Authentication;

/// <summary>
/// Slows down addresses that fail to say who they are: after a few failures each further answer waits longer. Nothing else of the address waits, since others may share it. What is remembered, and how
/// many wait at one time, is bounded: beyond the bounds an answer comes at once.
/// </summary>
internal sealed class FailureBrake(TimeProvider time)
{
    private const int FreeFailures = 5;
    private const int MaxAddresses = 10_000;
    private const int MaxWaiting = 1000;
    private static readonly TimeSpan FirstWait = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan Memory = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<IPAddress, Failures> byAddress = new();
    private int waiting;

    /// <summary>The next failure of an address; returns when it may be answered.</summary>
    public async ValueTask WaitAsync(IPAddress? address, CancellationToken cancellationToken)
    {
        TimeSpan wait = address is null ? TimeSpan.Zero : Count(address);
        if (wait == TimeSpan.Zero)
        {
            return;
        }

        try
        {
            if (Interlocked.Increment(ref waiting) <= MaxWaiting)
            {
                await Task.Delay(wait, time, cancellationToken);
            }
        }
        finally
        {
            Interlocked.Decrement(ref waiting);
        }
    }

    private TimeSpan Count(IPAddress address)
    {
        long now = time.GetTimestamp();
        if (byAddress.Count >= MaxAddresses)
        {
            foreach ((IPAddress old, Failures one) in byAddress)
            {
                if (time.GetElapsedTime(one.Last, now) > Memory)
                {
                    byAddress.TryRemove(old, out _);
                }
            }

            if (byAddress.Count >= MaxAddresses)
            {
                byAddress.Clear();
            }
        }

        Failures failures = byAddress.AddOrUpdate(
            address,
            static (_, at) => new Failures(1, at.now),
            static (_, known, at) => new Failures(at.time.GetElapsedTime(known.Last, at.now) > Memory ? 1 : known.Count + 1, at.now),
            (now, time));
        int over = failures.Count - FreeFailures;
        return over <= 0 ? TimeSpan.Zero : over > 5 ? LongestWait : FirstWait * (1 << (over - 1));
    }

    private readonly record struct Failures(int Count, long Last);
}
