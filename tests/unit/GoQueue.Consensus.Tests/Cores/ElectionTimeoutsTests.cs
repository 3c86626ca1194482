namespace GoQueue.Consensus.Tests.Cores;

public sealed class ElectionTimeoutsTests
{
    private readonly ElectionTimeouts timeouts = new(new RaftOptions(), new Random(1));

    [Fact]
    public void Repeated_elections_double_the_timeouts_until_the_quorum_is_stable()
    {
        Assert.Equal([1, 1, 1, 1, 2, 4, 8, 8], Enumerable.Range(0, 8).Select(term => FactorAt(term, seconds: term)).ToArray());
        Assert.Equal(1, FactorAt(7, seconds: 38));
    }

    [Fact]
    public void The_timeouts_follow_a_slow_link_but_not_a_single_pause()
    {
        timeouts.RecordRoundTrip(TimeSpan.FromMinutes(1));
        Assert.Equal(1, FactorAt(1, seconds: 1));

        Measure(timeouts, 300);
        Assert.Equal(3, FactorAt(1, seconds: 2), precision: 1);

        Measure(timeouts, 1);
        Assert.Equal(1, FactorAt(1, seconds: 3));
    }

    [Fact]
    public void A_lease_that_serves_reads_never_grows()
    {
        ElectionTimeouts leased = new(new RaftOptions { LeaseReads = true }, new Random(1));
        Measure(leased, 300);
        leased.Advance(1, TimeSpan.Zero);

        Assert.Equal(TimeSpan.FromMilliseconds(270), leased.Lease);
    }

    private static void Measure(ElectionTimeouts target, int millis)
    {
        for (int i = 0; i < 50; i++)
        {
            target.RecordRoundTrip(TimeSpan.FromMilliseconds(millis));
        }
    }

    private double FactorAt(long term, int seconds)
    {
        timeouts.Advance(term, TimeSpan.FromSeconds(seconds));
        return timeouts.Factor;
    }
}
