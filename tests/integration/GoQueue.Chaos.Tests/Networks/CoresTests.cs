using GoQueue.Chaos.Networks;

namespace GoQueue.Chaos.Tests.Networks;

public sealed class CoresTests
{
    private static readonly string[] Five = ["a", "b", "c", "d", "e"];

    [Fact]
    public void A_node_with_one_link_is_in_no_core_of_five_nodes() => Assert.Equal(["bcde"], Of(Five, Patterns.Keeping(Five, 1)));

    [Fact]
    public void A_node_with_two_links_forms_a_second_core() => Assert.Equal(["abc", "bcde"], Of(Five, Patterns.Keeping(Five, 2)));

    [Fact]
    public void A_bridge_is_in_both_cores() => Assert.Equal(["abe", "cde"], Of(Five, Patterns.Bridge(Five)));

    [Fact]
    public void A_link_that_fails_in_one_direction_separates_its_ends() => Assert.Equal(["acde", "bcde"], Of(Five, Patterns.OneWay(Five)));

    [Fact]
    public void A_ring_has_no_core() => Assert.Empty(Of(Five, Patterns.MajorityRing(Five)));

    [Fact]
    public void Only_voters_count_towards_the_majority() => Assert.Equal(["ab"], Of(["a", "b", "c"], Patterns.Halves(Five)));

    private static IEnumerable<string> Of(string[] voters, IEnumerable<DirectedLink> broken) =>
        Cores.Of(Five, voters, [.. broken]).Select(static core => string.Concat(core)).Order(StringComparer.Ordinal);
}
