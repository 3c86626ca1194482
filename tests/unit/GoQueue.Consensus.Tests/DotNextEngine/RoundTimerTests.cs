using GoQueue.Consensus.DotNext;

namespace GoQueue.Consensus.Tests.DotNextEngine;

public sealed class RoundTimerTests
{
    [Fact]
    public void Rounds_are_frequent_for_five_seconds_after_a_start_or_a_delay()
    {
        RoundTimer timer = new(new RaftOptions(), TimeProvider.System);
        TimeSpan now = TimeSpan.Zero;
        foreach (int delayMillis in new[] { 0, 51 })
        {
            now += TimeSpan.FromMilliseconds(delayMillis);
            for (int round = 0; round < 60; round++)
            {
                TimeSpan interval = timer.NextInterval(now);
                Assert.Equal(round < 50 ? 100 : 200, interval.TotalMilliseconds);
                now += interval;
            }
        }
    }

    [Theory]
    [InlineData(50, 300, 600)]
    [InlineData(100, 300, 310)]
    public void The_extended_lease_ends_before_a_follower_campaigns(int heartbeat, int min, int max)
    {
        RaftOptions options = new()
        {
            HeartbeatInterval = TimeSpan.FromMilliseconds(heartbeat),
            ElectionTimeoutMin = TimeSpan.FromMilliseconds(min),
            ElectionTimeoutMax = TimeSpan.FromMilliseconds(max),
        };
        ElectionTimeouts timeouts = new(options, new Random(1));

        Assert.True(timeouts.Lease + new RoundTimer(options, TimeProvider.System).Extension < DotNextSetup.LowerTimeout(timeouts));
    }
}
