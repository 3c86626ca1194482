using GoQueue.Broker.Delayed;
using GoQueue.Core;

namespace GoQueue.Broker.Tests.Delayed;

public sealed class DueClockTests
{
    private const long Start = 1_700_000_000_000;

    private readonly DueClock clock = new();

    [Fact]
    public void DL6_a_jump_ahead_counts_when_the_clock_has_stayed_there()
    {
        Assert.Equal(Start, Look(0, 0));
        Assert.Equal(Start + 4000, Look(4000, 1)); // a correction
        Assert.Equal(Start + 5000, Look(3_600_000, 2));
        Assert.Equal(TimeSpan.FromMilliseconds(3_595_000), clock.Jump);
        Assert.Equal(Start + 62_000, Look(3_657_000, 59));
        Assert.Equal(TimeSpan.Zero, clock.Jump);
        Assert.Equal(Start + 3_660_000, Look(3_660_000, 62));
    }

    [Fact]
    public void DL6_a_clock_that_jumps_ahead_and_back_delivers_nothing_early()
    {
        Look(0, 0);
        Assert.Equal(Start + 1000, Look(7_200_000, 1));
        Assert.Equal(Start + 30_000, Look(30_000, 30));
        Assert.Equal(Start + 31_000, Look(7_200_000, 31));
        Assert.Equal(Start + 80_000, Look(7_200_000, 80)); // counted from the second jump
    }

    [Fact]
    public void DL6_a_clock_that_goes_back_is_followed_and_messages_wait()
    {
        Look(0, 0);
        Assert.Equal(Start - 60_000, Look(-60_000, 1));
        Assert.Equal(Start - 59_000, Look(-59_000, 2));
    }

    [Fact]
    public void DL6_a_clock_that_returns_to_where_it_was_counts_at_once()
    {
        Look(0, 0);
        Assert.Equal(Start - 300_000, Look(-300_000, 1));
        Assert.Equal(Start - 100_000, Look(-100_000, 2));
        Assert.Equal(Start + 3000, Look(3000, 3));
        Assert.Equal(Start + 4000, Look(304_000, 4)); // never was that far
    }

    private long Look(long wallMillis, double elapsedSeconds) =>
        clock.Read(new UnixMillis(Start + wallMillis), TimeSpan.FromSeconds(elapsedSeconds)).Value;
}
