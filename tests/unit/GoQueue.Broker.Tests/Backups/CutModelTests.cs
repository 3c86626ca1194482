namespace GoQueue.Broker.Tests.Backups;

public sealed class CutModelTests
{
    [Fact]
    [Trait("Speed", "Slow")]
    public void A_cut_is_consistent_in_every_interleaving() => Assert.Empty(Violations(CutRule.None));

    [Theory]
    [InlineData(CutRule.StopBeforeLateCommits, "a partial or aborted transaction is visible")]
    [InlineData(CutRule.FinishDecidedCommits, "a partial or aborted transaction is visible")]
    [InlineData(CutRule.ReadMetadataBeforeLogs, "a partial or aborted transaction is visible")]
    [InlineData(CutRule.OmitLateAcknowledgements, "an acknowledged input has no output")]
    public void Every_rule_is_necessary(CutRule rule, string violation) =>
        Assert.Contains(Violations(rule), found => found.Violation == violation);

    private static IEnumerable<(int Seed, string Violation)> Violations(CutRule without) =>
        from seed in Enumerable.Range(0, 5000)
        let violation = new CutModel(new Random(seed), without).Run()
        where violation is not null
        select (seed, violation);
}
