namespace GoQueue.Broker.Delivery.Leasing;

/// <summary>Leases by their expiry. An entry outlives the end or the extension of its lease. The caller provides locking.</summary>
internal sealed class LeaseExpiries : PriorityQueue<Lease, TimeSpan>
{
    private const int MinCompactionCount = 64;

    private int compactAt = MinCompactionCount;

    public void Schedule(Lease lease, TimeSpan expiresAt)
    {
        if (Count >= compactAt)
        {
            // Otherwise the queue would hold every lease of the last visibility timeout, which can last for hours.
            (Lease, TimeSpan)[] current = [.. UnorderedItems.Where(static one => IsCurrent(one.Element, one.Priority))];
            Clear();
            EnqueueRange(current);
            compactAt = MinCompactionCount + (2 * current.Length);
        }

        lease.ExpiresAt = expiresAt;
        if (expiresAt < TimeSpan.MaxValue)
        {
            Enqueue(lease, expiresAt);
        }
    }

    /// <summary>Removes and returns the first expired lease, or null.</summary>
    public Lease? TakeExpired(TimeSpan now)
    {
        // The outdated entries after a due one go too, because each would wake the delivery.
        bool wasDue = false;
        while (TryPeek(out Lease? lease, out TimeSpan at) && (at <= now || (wasDue && !IsCurrent(lease, at))))
        {
            wasDue = true;
            Dequeue();
            if (IsCurrent(lease, at))
            {
                return lease;
            }
        }

        return null;
    }

    private static bool IsCurrent(Lease lease, TimeSpan at) => lease.Count > 0 && lease.ExpiresAt == at;
}
