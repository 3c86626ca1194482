using System.Net;
using System.Text.Json;
using GoQueue.Server.Tests.Fixtures;

namespace GoQueue.Server.Tests.Rest;

/// <summary>The partition leader validates the TTL header, so these results apply to every protocol.</summary>
public sealed class TtlHeaderTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    [Theory]
    [InlineData("immediate", "0")]
    [InlineData("delayed", "1 ms")]
    public async Task A_ttl_with_a_unit_is_converted_and_an_unreadable_ttl_is_rejected(string topic, string delay)
    {
        await fixture.Node.CreateTopicAsync(topic, 1);
        foreach (string unreadable in new[] { "6M", "soon", "1.5", "-5", "" })
        {
            (await PublishAsync(unreadable)).IsRefused(HttpStatusCode.BadRequest, "INVALID_ARGUMENT");
        }

        Assert.Equal(HttpStatusCode.OK, (await PublishAsync("1h30m")).Status);

        JsonElement message = (await fixture.Node.ReadAsync(topic, "?waitMs=30000")).GetProperty("messages")[0];
        Assert.Equal("""["1h30m","5400000"]""", message.GetProperty("headers").GetProperty("goqueue-ttl-ms").GetRawText());

        Task<RestAnswer> PublishAsync(string ttl) =>
            fixture.Node.SendAsync(
                "POST",
                $"/v1/topics/{topic}/publish",
                $$"""{"headers":{"goqueue-ttl-ms":"{{ttl}}"},"delay":"{{delay}}","value":"v"}"""
            );
    }
}
