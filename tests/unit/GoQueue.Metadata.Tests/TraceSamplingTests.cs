using GoQueue.Core;
using GoQueue.Metadata.Topics;

namespace GoQueue.Metadata.Tests;

public sealed class TraceSamplingTests
{
    [Theory]
    [InlineData("failures", 0, false, "failures")]
    [InlineData("0%", 0, false, "failures")]
    [InlineData("1%", 10_000, false, "1%")]
    [InlineData("0.0001 %", 1, false, "0.0001%")]
    [InlineData("100%", 1_000_000, false, "100%")]
    [InlineData("Flagged", 0, true, "flagged")]
    [InlineData("2.5% + flagged", 25_000, true, "flagged+2.5%")]
    public void A_share_reads_as_people_write_it(string text, int millionths, bool isFlagged, string written)
    {
        Assert.True(TraceSampling.TryParse(text, out TraceSampling sampling));

        Assert.Equal((new TraceSampling(millionths, isFlagged), written), (sampling, sampling.ToString()));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("")]
    [InlineData("1")]
    [InlineData("101%")]
    [InlineData("-1%")]
    [InlineData("1%+2%")]
    [InlineData("0.00001%")]
    [InlineData("off")]
    public void Anything_else_is_refused(string? text) => Assert.False(TraceSampling.TryParse(text, out _));

    /// <summary>Every tenth message of a producer may be of one kind: its share has to be that of the others.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(10)]
    [InlineData(100)]
    public void A_share_is_spread_over_messages_whatever_their_pattern(int step)
    {
        TraceSampling tenth = new(100_000, IsFlagged: false);

        int picked = Enumerable.Range(0, 100_000).Count(i => tenth.Picks(new Offset((long)i * step)));

        Assert.InRange(picked, 9_500, 10_500);
        int next = tenth.NextPicked(Offset.Zero, 500, 1000);
        Assert.True(next >= 500 && tenth.Picks(new Offset(next)));
        Assert.Equal(-1, TraceSampling.Failures.NextPicked(Offset.Zero, 0, 1000));
    }
}
