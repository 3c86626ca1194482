using GoQueue.Broker.Delivery;

namespace GoQueue.Broker.Tests.Delivery;

public sealed class DeadLetterSuspensionTests
{
    [Fact]
    public void Dead_lettering_stays_suspended_after_billions_of_failures()
    {
        Outage breaker = new();
        Assert.True(breaker.MayEnd(Outage.Threshold));

        Assert.False(breaker.MayEnd(int.MaxValue));
        Assert.False(breaker.MayEnd(1));

        breaker.Worked();
        Assert.True(breaker.MayEnd(1));
    }
}
