using System.Collections.Concurrent;
using System.Net;

namespace GoQueue.Server.Security.Authentication;

/// <summary>
/// Throttles failed authentications per address: after a few failures, each further rejection is delayed longer. Other requests are not
/// delayed, because clients can share an address. The numbers of tracked addresses and delayed requests are bounded; beyond those limits,
/// rejections are immediate.
/// </summary>
internal sealed class AuthenticationThrottle(TimeProvider time)
{
    private const int FreeFailures = 5;
    private const int MaxAddresses = 10_000;
    private const int MaxWaiting = 1000;
    private static readonly TimeSpan FirstWait = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan FailureWindow = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<IPAddress, Failures> byAddress = new();
    private int waiting;

    /// <summary>Counts a failure and waits until the rejection may be sent.</summary>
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
                if (time.GetElapsedTime(one.Last, now) > FailureWindow)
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
            static (_, known, at) => new Failures(at.time.GetElapsedTime(known.Last, at.now) > FailureWindow ? 1 : known.Count + 1, at.now),
            (now, time)
        );
        int over = failures.Count - FreeFailures;
        return over <= 0 ? TimeSpan.Zero
            : over > 5 ? LongestWait
            : FirstWait * (1 << (over - 1));
    }

    private readonly record struct Failures(int Count, long Last);
}
