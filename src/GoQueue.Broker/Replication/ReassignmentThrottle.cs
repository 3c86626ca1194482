using GoQueue.Replication;

namespace GoQueue.Broker.Replication;

/// <summary>
/// Limits this broker's reassignment bandwidth in each direction (<c>goqueue cluster reassign --throttle</c>, stored in the metadata).
/// Applies only to added replicas that are not yet in sync, never to ISR members, which acknowledgements wait for. Thread-safe.
/// </summary>
internal sealed class ReassignmentThrottle(TimeProvider time)
{
    /// <summary>Splits each second's budget into chunks, so that low rates flow steadily and no call waits long.</summary>
    private const int PartsPerSecond = 8;

    private const int SmallestPart = 16 << 10;

    private readonly Lock gate = new();
    private readonly ByteRate incoming = new();
    private readonly ByteRate outgoing = new();

    private TimeSpan Now => time.GetElapsedTime(0);

    /// <summary>Sets the rate; 0 means unlimited.</summary>
    public void Change(long bytesPerSecond)
    {
        lock (gate)
        {
            incoming.Change(bytesPerSecond, Now);
            outgoing.Change(bytesPerSecond, Now);
        }
    }

    /// <summary>Returns the maximum chunk size at the current rate.</summary>
    public int PartBytes(int unbounded)
    {
        lock (gate)
        {
            long rate = incoming.BytesPerSecond;
            return rate == 0 ? unbounded : (int)Math.Min(unbounded, Math.Max(SmallestPart, rate / PartsPerSecond));
        }
    }

    /// <summary>Waits until the bytes may be received.</summary>
    public Task AdmitInAsync(int bytes, CancellationToken cancellationToken) => AdmitAsync(incoming, bytes, cancellationToken);

    /// <summary>Waits until the bytes may be sent.</summary>
    public Task AdmitOutAsync(int bytes, CancellationToken cancellationToken) => AdmitAsync(outgoing, bytes, cancellationToken);

    /// <summary>Returns the delay before sending. If it is zero, the caller sends and then charges the bytes.</summary>
    public TimeSpan WaitOut()
    {
        lock (gate)
        {
            return outgoing.WaitAt(Now);
        }
    }

    /// <summary>Returns the delay before requesting more data.</summary>
    public TimeSpan WaitIn()
    {
        lock (gate)
        {
            return incoming.WaitAt(Now);
        }
    }

    public void ChargeOut(int bytes)
    {
        lock (gate)
        {
            outgoing.Charge(bytes, Now);
        }
    }

    public void ChargeIn(int bytes)
    {
        lock (gate)
        {
            incoming.Charge(bytes, Now);
        }
    }

    private Task AdmitAsync(ByteRate rate, int bytes, CancellationToken cancellationToken)
    {
        TimeSpan wait;
        lock (gate)
        {
            wait = rate.Charge(bytes, Now);
        }

        return wait == TimeSpan.Zero ? Task.CompletedTask : Task.Delay(wait, time, cancellationToken);
    }
}
