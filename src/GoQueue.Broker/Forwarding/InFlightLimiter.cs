namespace GoQueue.Broker.Forwarding;

/// <summary>Limits the number and total size of in-flight requests.</summary>
internal sealed class InFlightLimiter(int maxRequests, long maxBytes)
{
    private int requests;
    private long bytes;

    public int Requests => Volatile.Read(ref requests);

    /// <summary>Tries to admit a request. A request of any size is admitted when none is in flight.</summary>
    public bool TryEnter(long size)
    {
        bool fitsCount = Interlocked.Increment(ref requests) <= maxRequests;
        bool fitsBytes = Interlocked.Add(ref bytes, size) is long total && (total <= maxBytes || total == size);
        if (fitsCount && fitsBytes)
        {
            return true;
        }

        Leave(size);
        return false;
    }

    public void Leave(long size)
    {
        Interlocked.Add(ref bytes, -size);
        Interlocked.Decrement(ref requests);
    }
}
