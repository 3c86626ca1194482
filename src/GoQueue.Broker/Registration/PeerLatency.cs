namespace GoQueue.Broker.Registration;

/// <summary>The average round trip between this node and the quorum. One thread records samples, and any thread may read.</summary>
internal sealed class PeerLatency
{
    private long ticks;

    /// <summary>
    /// Extends a short timeout for a slow network. A quorum read takes up to three round trips, and can wait as long for an earlier one.
    /// </summary>
    public TimeSpan Extend(TimeSpan timeout, int roundTrips) => timeout + new TimeSpan(Volatile.Read(ref ticks) * roundTrips);

    public void Record(TimeSpan roundTrip) => Volatile.Write(ref ticks, ticks + ((roundTrip.Ticks - ticks) / 8));
}
