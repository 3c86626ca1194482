namespace GoQueue.Client.Producing;

/// <summary>Limits the memory used by accepted messages. Thread-safe.</summary>
internal sealed class MemoryBudget(long limit)
{
    private long used;

    public long Limit => limit;

    public long Used => Volatile.Read(ref used);

    /// <summary>
    /// Whether an eighth of the budget is free, which is the threshold for resuming waiting sends. Waking them after every batch would cost
    /// a thread switch each time, and they would block again immediately.
    /// </summary>
    public bool CanResumeSends => Used <= limit - (limit / 8);

    public bool TryReserve(long bytes)
    {
        long seen = Volatile.Read(ref used);
        while (seen + bytes <= limit)
        {
            long before = Interlocked.CompareExchange(ref used, seen + bytes, seen);
            if (before == seen)
            {
                return true;
            }

            seen = before;
        }

        return false;
    }

    /// <summary>Counts memory that is already in use, even above the limit.</summary>
    public void Charge(long bytes) => Interlocked.Add(ref used, bytes);

    public void Release(long bytes) => Interlocked.Add(ref used, -bytes);
}
