using GoQueue.Server.Runtime;

namespace GoQueue.Server.Tests.Hosting;

public sealed class TimersInStepTests
{
    [Theory]
    [InlineData(100, 7000, 100)]
    [InlineData(100, 7099, 1)]
    [InlineData(250, 7003, 197)]
    [InlineData(500, 7003, 397)]
    [InlineData(99, 7050, 99)]
    [InlineData(-1, 7050, -1)]
    public void A_long_wait_ends_with_the_last_full_step_in_it_and_others_stay_as_they_are(
        int waitMillis,
        long nowMillis,
        int expectedMillis
    ) =>
        Assert.Equal(
            TimeSpan.FromMilliseconds(expectedMillis),
            CoalescingTimeProvider.Shortened(TimeSpan.FromMilliseconds(waitMillis), nowMillis)
        );
}
