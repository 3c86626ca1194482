using GoQueue.Broker.Delivery;
using GoQueue.Broker.Delivery.DeadLettering;

namespace GoQueue.Broker.Tests.Delivery;

public sealed class DeadLetterSuspensionTests
{
    [Fact]
    public void Dead_lettering_stays_suspended_after_billions_of_failures()
    {
        DeadLetterCircuitBreaker breaker = new();
        Assert.True(breaker.TryAcquire(DeadLetterCircuitBreaker.Threshold));

        Assert.False(breaker.TryAcquire(int.MaxValue));
        Assert.False(breaker.TryAcquire(1));

        breaker.Reset();
        Assert.True(breaker.TryAcquire(1));
    }
}
