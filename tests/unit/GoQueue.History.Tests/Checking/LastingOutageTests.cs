using GoQueue.History.Checking;
using static GoQueue.History.Tests.Checking.Cases.IsolationCases;

namespace GoQueue.History.Tests.Checking;

public sealed class LastingOutageTests
{
    [Fact]
    public void The_outage_is_that_of_the_served_core_and_ends_with_the_first_success()
    {
        Script history = Lasting(new Script(), ["a", "b"], ["b", "c"]).Repeat("c", Publish, static second => second >= 4);

        Verdict verdict = history.Repeat("a", Publish, static _ => false).Check();

        Assert.Equal(
            "cut: servable partitions were unavailable for 4.0 s (publish through c); core b,c was served",
            Assert.Single(verdict.Outages).ToString()
        );
    }

    [Fact]
    public void An_outage_that_does_not_end_lasts_until_the_last_attempt_and_is_invalid()
    {
        Verdict verdict = Lasting(new Script()).Repeat("a", Publish, static _ => false).Check();

        Assert.Equal(Validity.False, verdict.Valid);
        Assert.Equal((1, 24_000, false), verdict.Outages.Select(static one => (one.Number, one.UnavailableMillis, one.IsServed)).Single());
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(14, true)]
    [InlineData(16, false)]
    public void A_fault_without_an_attempt_after_the_bound_proves_nothing(int seconds, bool isDoubted)
    {
        Verdict verdict = Lasting(new Script()).Repeat("a", Publish, static _ => true, seconds).Check();

        Assert.Equal(isDoubted, verdict.Reasons.Any(static reason => reason.StartsWith("cut ended before", StringComparison.Ordinal)));
    }
}
