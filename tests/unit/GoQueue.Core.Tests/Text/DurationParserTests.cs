using GoQueue.Core.Text;

namespace GoQueue.Core.Tests.Text;

public sealed class DurationParserTests
{
    [Theory]
    [InlineData("0", 0)]
    [InlineData("250MS", 250)]
    [InlineData(" 1h30m\t", 5_400_000)]
    [InlineData("1H30M", 5_400_000)]
    [InlineData("5M30S", 330_000)]
    [InlineData("1.5\u00a0Hours", 5_400_000)]
    [InlineData("6 MIN", 360_000)]
    [InlineData("1w", 604_800_000)]
    public void Parses_a_duration(string text, long millis)
    {
        Assert.True(DurationParser.TryParseWholeMillis(text, out TimeSpan duration));
        Assert.Equal(TimeSpan.FromMilliseconds(millis), duration);
    }

    [Theory]
    [InlineData("6M")]
    [InlineData("6 M")]
    [InlineData("1M15D")]
    [InlineData("1m15d")]
    [InlineData("1mo")]
    [InlineData("1y")]
    [InlineData("1,5h")]
    [InlineData("1h30")]
    [InlineData("1 000s")]
    [InlineData("-1s")]
    [InlineData("500us")]
    [InlineData("3650000d1d")]
    [InlineData("9999999999999999999999999999w")]
    [InlineData(" ")]
    public void Rejects_an_ambiguous_or_unreadable_duration(string text) => Assert.False(DurationParser.TryParseWholeMillis(text, out _));
}
