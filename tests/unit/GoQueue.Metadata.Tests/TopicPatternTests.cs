using GoQueue.Metadata.Topics;

namespace GoQueue.Metadata.Tests;

/// <summary>Patterns of topic names in what consumers read.</summary>
public sealed class TopicPatternTests
{
    [Theory]
    [InlineData("orders", "orders", true)]
    [InlineData("orders", "orders2", false)]
    [InlineData("*", "anything", true)]
    [InlineData("*", "orders.dlq", false)]
    [InlineData("*.dlq", "orders.dlq", true)]
    [InlineData("*.dlq", "orders", false)]
    [InlineData("orders-*", "orders-", true)]
    [InlineData("orders-*", "my-orders-eu", false)]
    [InlineData("*-eu", "orders-eu-eu", true)]
    [InlineData("*-eu", "orders-eu-us", false)]
    [InlineData("a*b*c", "aXbXbYc", true)]
    [InlineData("a*b*c", "acb", false)]
    [InlineData("a**", "a", true)]
    public void A_star_stands_for_any_characters_and_dead_letters_are_asked_for_by_name(string pattern, string topic, bool isMeant) =>
        Assert.Equal(isMeant, TopicPattern.Selects([pattern], topic));

    [Theory]
    [InlineData("orders-*", true)]
    [InlineData("*", true)]
    [InlineData("orders", true)]
    [InlineData("acme/*", true)] // of a tenant
    [InlineData("acme/x/*", false)]
    [InlineData("orders-?", false)]
    [InlineData("", false)]
    [InlineData(null, false)]
    public void Besides_stars_it_has_what_names_have(string? text, bool isFine) =>
        Assert.Equal(isFine, TopicPattern.Validate(text) is null);
}
