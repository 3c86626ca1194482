using System.Net;
using System.Text.Json;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Testing;

namespace GoQueue.Server.Tests.Rest;

/// <summary>Delayed messages over REST. What the port behind them does is tested where it is.</summary>
public sealed class DelayedTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private readonly TestNode node = fixture.Node;

    [Theory]
    [InlineData("""  "delay":"200ms" """)]
    [InlineData("""  "delayMs":200 """)]
    public async Task A_delayed_message_is_answered_at_once_and_read_when_it_is_due(string delay)
    {
        string topic = await FreshTopicAsync();
        long sent = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        RestAnswer answer = await node.SendAsync(
            "POST",
            $"/v1/topics/{topic}/publish",
            $$"""{"key":"k","value":"v","headers":{"a":"1"},"priority":"high",{{delay}}}"""
        );
        Assert.Equal(HttpStatusCode.OK, answer.Status);
        long due = answer.Json.GetProperty("deliverAt").GetInt64();
        Assert.InRange(due - 200, sent, answer.Json.GetProperty("timestamp").GetInt64());
        Assert.True(answer.Json.GetProperty("durability").GetProperty("flushed").GetBoolean());

        JsonElement message = Assert.Single((await node.ReadAsync(topic, "?waitMs=30000")).GetProperty("messages").EnumerateArray());
        Assert.Equal(
            ("k", "v", "1", "high"),
            (
                message.GetProperty("key").GetString(),
                message.GetProperty("value").GetString(),
                message.GetProperty("headers").GetProperty("a").GetString(),
                message.GetProperty("priority").GetString()
            )
        );
        Assert.True(message.GetProperty("timestamp").GetInt64() >= due);
        Assert.True(message.GetProperty("offset").GetInt64() > answer.Json.GetProperty("offset").GetInt64());
    }

    [Fact]
    public async Task Waiting_messages_are_listed_by_time_found_moved_and_cancelled()
    {
        string topic = await FreshTopicAsync(partitions: 3);
        RestAnswer batch = await node.SendAsync(
            "POST",
            $"/v1/topics/{topic}/batch",
            """
            {"messages":[{"key":"a","value":"third","delay":"3h"},{"key":"b","value":"first","deliverAt":"2099-01-01T00:00:00Z"},{"value":"now"},{"key":"c","value":"second","delay":"2h"}]}
            """
        );
        Assert.Equal(HttpStatusCode.OK, batch.Status);
        JsonElement[] results = [.. batch.Json.GetProperty("results").EnumerateArray()];
        Assert.Equal([true, true, false, true], results.Select(static result => result.TryGetProperty("deliverAt", out _)));

        RestAnswer list = await node.SendAsync("GET", $"/v1/topics/{topic}/delayed?limit=2");
        Assert.Equal(3, list.Json.GetProperty("count").GetInt64());
        Assert.Equal(["second", "third"], Values(list.Json));

        string first = PathOf(topic, results[1]);
        Assert.Equal("first", (await node.SendAsync("GET", first)).Json.GetProperty("value").GetString());
        Assert.Equal(HttpStatusCode.NoContent, (await node.SendAsync("PATCH", first, """{"deliverAt":4102444800000}""")).Status);
        Assert.Equal(4102444800000, (await node.SendAsync("GET", first)).Json.GetProperty("deliverAt").GetInt64());
        Assert.Equal(HttpStatusCode.NoContent, (await node.SendAsync("DELETE", first)).Status);
        (await node.SendAsync("GET", first)).IsRefused(HttpStatusCode.Conflict, "ALREADY_DELIVERED");
        Assert.Equal(2, (await node.SendAsync("GET", $"/v1/topics/{topic}/delayed?limit=0")).Json.GetProperty("count").GetInt64());

        string second = PathOf(topic, results[3]);
        Assert.Equal(HttpStatusCode.NoContent, (await node.SendAsync("PATCH", second, """{"deliverAt":"2020-01-01T00:00:00Z"}""")).Status);
        await Eventually.TrueAsync(async () => (await node.SendAsync("GET", second)).Status == HttpStatusCode.Conflict, "it is delivered");
        (await node.SendAsync("DELETE", second)).IsRefused(HttpStatusCode.Conflict, "ALREADY_DELIVERED");
    }

    [Theory]
    [InlineData("""  "delay":"10 months" """, "such as \"10m\"")]
    [InlineData("""  "delay":"6M" """, "M is ambiguous")]
    [InlineData("""  "deliverAt":4102444800 """, "Unix seconds")]
    [InlineData("""  "deliverAt":"20400131" """, "without dashes")]
    [InlineData("""  "delay":10 """, "such as \"10m\"")]
    [InlineData("""  "delayMs":-1 """, "0 or more")]
    [InlineData("""  "delayMs":"5" """, "milliseconds")]
    [InlineData("""  "deliverAt":"tomorrow" """, "2026-01-31T12:00:00Z")]
    [InlineData("""  "deliverAt":"2099-01-01T00:00:00" """, "without a zone")]
    [InlineData("""  "deliverAt":"2099-02-30T00:00:00Z" """, "instant such as")]
    [InlineData("""  "deliverAt":253402300800000 """, "year 9999")]
    [InlineData("""  "deliverAt":-1 """, "milliseconds since")]
    [InlineData("""  "delayMs":1,"delay":"1s" """, "more than one of delay")]
    public async Task A_time_that_makes_no_sense_is_refused_with_what_to_do(string delay, string advice)
    {
        string topic = await FreshTopicAsync();
        RestAnswer answer = await node.SendAsync("POST", $"/v1/topics/{topic}/publish", $$"""{"value":"v",{{delay}}}""");
        answer.IsRefused(HttpStatusCode.BadRequest, "MALFORMED_REQUEST");
        Assert.Contains(advice, answer.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task What_never_waited_cannot_be_cancelled()
    {
        string topic = await FreshTopicAsync();
        RestAnswer offset = await node.SendAsync("DELETE", $"/v1/topics/{topic}/delayed/0/4711");
        offset.IsRefused(HttpStatusCode.Conflict, "ALREADY_DELIVERED");
        Assert.Contains("no delayed message is pending at offset 4711", offset.Detail, StringComparison.Ordinal);
        RestAnswer key = await node.SendAsync("DELETE", $"/v1/topics/{topic}/delayed/never");
        key.IsRefused(HttpStatusCode.Conflict, "ALREADY_DELIVERED");
        Assert.Contains("no delayed message is pending with schedule key 'never'", key.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_schedule_key_names_what_waits()
    {
        string topic = await FreshTopicAsync(partitions: 5);
        for (int i = 0; i < 3; i++)
        {
            Assert.Equal(
                HttpStatusCode.OK,
                (
                    await node.SendAsync(
                        "POST",
                        $"/v1/topics/{topic}/publish",
                        $$"""{"value":"{{i}}","delay":"1h","scheduleKey":"reminder 17"}"""
                    )
                ).Status
            );
        }

        string path = $"/v1/topics/{topic}/delayed/reminder%2017";
        Assert.Equal("2", (await node.SendAsync("GET", path)).Json.GetProperty("value").GetString());
        Assert.Equal(1, (await node.SendAsync("GET", $"/v1/topics/{topic}/delayed")).Json.GetProperty("count").GetInt64());
        Assert.Equal(HttpStatusCode.NoContent, (await node.SendAsync("PATCH", path, """{"deliverAt":4102444800000}""")).Status);
        Assert.Equal(4102444800000, (await node.SendAsync("GET", path)).Json.GetProperty("deliverAt").GetInt64());
        Assert.Equal(HttpStatusCode.NoContent, (await node.SendAsync("DELETE", path)).Status);
        (await node.SendAsync("DELETE", path)).IsRefused(HttpStatusCode.Conflict, "ALREADY_DELIVERED");
        (await node.SendAsync("POST", $"/v1/topics/{topic}/publish", """{"value":"v","scheduleKey":"k"}""")).IsRefused(
            HttpStatusCode.BadRequest,
            "MALFORMED_REQUEST"
        );
        (await node.SendAsync("POST", $"/v1/topics/{topic}/publish", """{"value":"v","delay":"1h","scheduleKey":"a/b"}""")).IsRefused(
            HttpStatusCode.BadRequest,
            "MALFORMED_REQUEST"
        );
    }

    [Fact]
    public async Task Figures_say_what_waits_and_how_late_the_others_were()
    {
        string topic = await FreshTopicAsync(partitions: 2);
        await node.SendAsync(
            "POST",
            $"/v1/topics/{topic}/batch",
            """{"messages":[{"value":"a","delay":"1h","partition":0},{"value":"b","delay":"10ms","partition":0},{"value":"c","delay":"10ms","partition":1}]}"""
        );
        JsonElement found = default;
        await Eventually.TrueAsync(
            async () =>
            {
                found = (await node.SendAsync("GET", $"/v1/delay/stats?topic={topic}")).Json.GetProperty("topics")[0];
                return found.GetProperty("delivered").GetInt64() == 2 && found.GetProperty("lateness").GetProperty("maxMs").GetInt64() >= 0;
            },
            "two are delivered"
        );
        Assert.Equal(1, found.GetProperty("pending").GetInt64());
        Assert.Contains(
            topic,
            (await node.SendAsync("GET", "/v1/delay/stats"))
                .Json.GetProperty("topics")
                .EnumerateArray()
                .Select(static one => one.GetProperty("topic").GetString())
        );
        (await node.SendAsync("GET", "/v1/delay/stats?topic=nowhere")).IsRefused(HttpStatusCode.NotFound, "UNKNOWN_TOPIC");
    }

    [Fact]
    public async Task A_leap_second_is_the_second_behind_it()
    {
        string topic = await FreshTopicAsync();
        RestAnswer answer = await node.SendAsync(
            "POST",
            $"/v1/topics/{topic}/publish",
            """{"value":"v","deliverAt":"2098-12-31T23:59:60Z"}"""
        );
        Assert.Equal(4070908800000, answer.Json.GetProperty("deliverAt").GetInt64());
    }

    [Fact]
    public async Task A_time_that_has_passed_publishes_as_always()
    {
        string topic = await FreshTopicAsync();
        RestAnswer answer = await node.SendAsync(
            "POST",
            $"/v1/topics/{topic}/publish",
            """{"value":"v","deliverAt":"2020-01-01T00:00:00Z"}"""
        );
        Assert.False(answer.Json.TryGetProperty("deliverAt", out _));
        Assert.Equal(["v"], Values(await node.ReadAsync(topic)));
    }

    private static IEnumerable<string?> Values(JsonElement answer) =>
        answer.GetProperty("messages").EnumerateArray().Select(static message => message.GetProperty("value").GetString());

    private static string PathOf(string topic, JsonElement result) =>
        $"/v1/topics/{topic}/delayed/{result.GetProperty("partition").GetInt32()}/{result.GetProperty("offset").GetInt64()}";

    private async Task<string> FreshTopicAsync(int partitions = 1)
    {
        string name = "delayed-" + Guid.NewGuid().ToString("n");
        await node.CreateTopicAsync(name, partitions);
        return name;
    }
}
