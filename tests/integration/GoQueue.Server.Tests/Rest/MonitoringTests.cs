using System.Net;
using System.Text.Json;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Testing;

namespace GoQueue.Server.Tests.Rest;

/// <summary>Group, consumer and partition statistics over REST.</summary>
public sealed class MonitoringTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private readonly TestNode node = fixture.Node;

    [Fact]
    public async Task Statistics_show_the_consumers_and_honour_the_topic_filter()
    {
        foreach (string topic in new[] { "orders", "refunds" })
        {
            await node.CreateTopicAsync(topic, partitions: 1);
            await node.SendAsync("POST", $"/v1/topics/{topic}/batch", """{"messages":[{"value":1},{"value":2},{"value":3}]}""");
            await node.SendAsync(
                "POST",
                $"/v1/groups/{topic}-team/poll",
                $$"""{"topic":"{{topic}}","max":1,"consumer":"w1","visibilityMs":600000}"""
            );
        }

        Assert.Equal("orders 2 1", await SingleAsync("/v1/reliability/stats?topic=orders", "topics", "topic", "ready", "inFlight"));
        Assert.Equal("orders-team active 3", await SingleAsync("/v1/group/stats?topic=orders", "groups", "group", "activity", "lag"));
        Assert.Equal("w1 1", await SingleAsync("/v1/groups/orders-team/consumers", "consumers", "consumer", "inFlight"));
        Assert.Equal("0 3", await SingleAsync("/v1/topics/orders/stats", "partitions", "logStart", "messages"));
    }

    [Fact]
    public async Task Expired_messages_are_not_lag()
    {
        await node.CreateTopicAsync("quotes", partitions: 1);
        await node.SendAsync("POST", "/v1/groups/traders/poll", """{"topic":"quotes"}""");
        await node.PublishAsync("quotes", """{"value":"stale","headers":{"goqueue-ttl-ms":"1"}}""");
        await node.PublishAsync("quotes", """{"value":"fresh"}""");

        await Eventually.TrueAsync(async () => await SingleAsync("/v1/group/stats?topic=quotes", "groups", "lag") == "1", "the lag is 1");
    }

    [Theory]
    [InlineData("/v1/reliability/stats?topic=missing", "UNKNOWN_TOPIC")]
    [InlineData("/v1/group/stats?topic=missing", "UNKNOWN_TOPIC")]
    [InlineData("/v1/topics/missing/history", "UNKNOWN_TOPIC")]
    [InlineData("/v1/groups/missing/history", "UNKNOWN_GROUP")]
    [InlineData("/v1/groups/missing/consumers", "UNKNOWN_GROUP")]
    public async Task An_unknown_name_is_an_error(string path, string code) =>
        (await node.SendAsync("GET", path)).IsRefused(HttpStatusCode.NotFound, code);

    private async Task<string> SingleAsync(string path, string list, params string[] fields)
    {
        JsonElement item = Assert.Single((await node.SendAsync("GET", path)).Json.GetProperty(list).EnumerateArray());
        return string.Join(' ', fields.Select(field => item.GetProperty(field).ToString()));
    }
}
