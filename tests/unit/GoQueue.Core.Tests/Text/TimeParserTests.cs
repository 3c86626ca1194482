using GoQueue.Core.Text;

namespace GoQueue.Core.Tests.Text;

public sealed class TimeParserTests
{
    private const long Noon = 1_769_860_800_000;

    [Theory]
    [InlineData("0", 0)]
    [InlineData(" 1769860800000 ", Noon)]
    [InlineData("2026-01-31t12:00:00z", Noon)]
    [InlineData("2026-01-31T12:00:00.25Z", Noon + 250)]
    [InlineData("2026-01-31T12:00:00,123456789+00:00", Noon + 123)]
    [InlineData("2026-01-31 13:00:00+01", Noon)]
    [InlineData("2026-01-31 6:30 -0530", Noon)]
    [InlineData("31.1.2026 12:00 UTC", Noon)]
    [InlineData("Sat, 31 Jan 2026 12:00:00 GMT", Noon)]
    [InlineData("2026-01-31T11:59:60Z", Noon)]
    [InlineData("2026-01-31T12:00:00", Noon)]
    [InlineData("2026-01-31", Noon - 43_200_000)]
    public void Parses_a_time(string text, long millis)
    {
        Assert.Null(TimeParser.Parse(text, out UnixMillis time));
        Assert.Equal(millis, time.Value);
    }

    [Theory]
    [InlineData("1769860800", "Unix seconds")]
    [InlineData("946684800", "Unix seconds")]
    [InlineData("20400131", "without dashes")]
    [InlineData("204001311200", "without dashes")]
    [InlineData("20400131120000", "without dashes")]
    [InlineData("2040", "1970-01-01")]
    [InlineData("1769860800000000", "year 9999")]
    [InlineData("2026-01-31T12:00:00 01:00", "%2B")]
    [InlineData("2026-01-31 1:00 PM", "valid time zone")]
    [InlineData("1969-12-31T23:59:59Z", "before the year 1970")]
    [InlineData("2026-01-31T24:30:00Z", "is not a time")]
    [InlineData("01/02/2026 12:00 GMT", "is not a time")]
    [InlineData("12:00Z", "is not a time")]
    [InlineData("", "is not a time")]
    public void Names_the_cause_of_a_rejection(string text, string cause) =>
        Assert.Contains(cause, TimeParser.Parse(text, out _), StringComparison.Ordinal);
}
