using System.Net;
using System.Text.Json;
using GoQueue.Server.Tests.Fixtures;

namespace GoQueue.Server.Tests.Rest;

/// <summary>Recurring schedules over REST. What the port behind them does is tested where it is.</summary>
public sealed class ScheduleTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private readonly TestNode node = fixture.Node;

    [Fact]
    public async Task Put_creates_and_replaces_a_schedule()
    {
        string topic = await FreshTopicAsync();
        string path = $"/v1/schedules/{topic}/report";
        Assert.Equal(HttpStatusCode.OK, (await node.SendAsync("PUT", path, """{"every":"1h","message":{"value":"a"}}""")).Status);
        Assert.Equal(HttpStatusCode.OK, (await node.SendAsync("PUT", path, """{"cron":"0 9 * * *","message":{"value":"b"}}""")).Status);
        (await node.SendAsync("PUT", path, """{"cron":"daily","message":{"value":"c"}}""")).IsRefused(
            HttpStatusCode.BadRequest,
            "INVALID_ARGUMENT"
        );

        JsonElement stored = (await node.SendAsync("GET", path)).Json;
        Assert.Equal("0 9 * * *", stored.GetProperty("cron").GetString());
        Assert.Equal("b", stored.GetProperty("message").GetProperty("value").GetString());
    }

    [Fact]
    public async Task A_schedule_publishes_until_it_is_deleted()
    {
        string topic = await FreshTopicAsync();
        string body =
            $$"""{"topic":"{{topic}}","name":"pulse","every":"1s","message":{"key":"k","value":{"a":1},"headers":{"h":"1"},"priority":"high"} }""";
        RestAnswer made = await node.SendAsync("POST", "/v1/schedules", body);
        Assert.Equal(HttpStatusCode.Created, made.Status);
        Assert.Equal(
            made.Json.GetProperty("name").GetString(),
            (await node.SendAsync("POST", "/v1/schedules", body)).Json.GetProperty("name").GetString()
        );

        JsonElement message = (await node.ReadAsync(topic, "?waitMs=30000")).GetProperty("messages")[0];
        JsonElement headers = message.GetProperty("headers");
        Assert.Equal(
            ("k", "{\"a\":1}", "high"),
            (message.GetProperty("key").GetString(), message.GetProperty("value").GetString(), message.GetProperty("priority").GetString())
        );
        Assert.Equal(
            ("1", "pulse", made.Json.GetProperty("nextRun").GetRawText()),
            (
                headers.GetProperty("h").GetString(),
                headers.GetProperty("goqueue-schedule").GetString(),
                headers.GetProperty("goqueue-deliver-at").GetString()
            )
        );

        string path = $"/v1/schedules/{topic}/pulse";
        Assert.Equal("k", (await node.SendAsync("GET", path)).Json.GetProperty("message").GetProperty("key").GetString());
        Assert.Equal(
            ["pulse"],
            (await node.SendAsync("GET", $"/v1/schedules?topic={topic}"))
                .Json.GetProperty("schedules")
                .EnumerateArray()
                .Select(static one => one.GetProperty("name").GetString())
        );
        Assert.Equal(HttpStatusCode.NoContent, (await node.SendAsync("DELETE", path)).Status);
        (await node.SendAsync("DELETE", path)).IsRefused(HttpStatusCode.NotFound, "UNKNOWN_SCHEDULE");
        (await node.SendAsync("GET", path + "/next")).IsRefused(HttpStatusCode.NotFound, "UNKNOWN_SCHEDULE");
    }

    [Fact]
    public async Task Next_times_are_told_of_schedules_and_of_rules()
    {
        string topic = await FreshTopicAsync();
        await node.SendAsync(
            "POST",
            "/v1/schedules",
            $$"""{"topic":"{{topic}}","name":"new-year","cron":"0 0 1 1 *","timeZone":"Europe/Berlin","startAt":"2030-06-01T00:00:00Z","message":{"value":"v"} }"""
        );
        long[] expected = [1924988400000, 1956524400000];
        Assert.Equal(expected, Runs(await node.SendAsync("GET", $"/v1/schedules/{topic}/new-year/next?count=2")));
        Assert.Equal(
            expected,
            Runs(
                await node.SendAsync(
                    "GET",
                    "/v1/schedules/next?cron=0%200%201%201%20*&timeZone=Europe/Berlin&startAt=2030-06-01T00:00:00Z&count=2"
                )
            )
        );
    }

    [Theory]
    [InlineData(""" "every":"10m","cron":"* * * * *" """, "either an interval or a cron expression")]
    [InlineData(""" "every":"10" """, "10m")]
    [InlineData(""" "every":"10m","timeZone":"Europe/Berlin" """, "time of day")]
    [InlineData(""" "cron":"0 9 * *" """, "five")]
    [InlineData(""" "cron":"0 0 30 2 *" """, "never matches")]
    [InlineData(""" "cron":"0 9 * * *","timeZone":"Europe/Berln" """, "Europe/Berlin")]
    [InlineData(""" "every":"10m","startAt":"2030-01-01T00:00:00" """, "zone")]
    public async Task A_rule_that_makes_no_sense_is_refused_with_what_to_do(string rule, string advice)
    {
        string topic = await FreshTopicAsync();
        RestAnswer answer = await node.SendAsync(
            "POST",
            "/v1/schedules",
            $$"""{"topic":"{{topic}}","name":"s","message":{"value":"v"},{{rule}}}"""
        );
        answer.IsRefused(HttpStatusCode.BadRequest, "INVALID_ARGUMENT");
        Assert.Contains(advice, answer.Json.GetProperty("detail").GetString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_message_is_checked_as_for_a_publish()
    {
        string topic = await FreshTopicAsync();
        (
            await node.SendAsync("POST", "/v1/schedules", $$"""{"topic":"{{topic}}","name":"s","every":"1h","message":{"key":"k"} }""")
        ).IsRefused(HttpStatusCode.BadRequest, "MALFORMED_REQUEST");
        (
            await node.SendAsync(
                "POST",
                "/v1/schedules",
                $$"""{"topic":"{{topic}}","name":"s","every":"1h","message":{"value":"v","delay":"1s"} }"""
            )
        ).IsRefused(HttpStatusCode.BadRequest, "INVALID_ARGUMENT");
        (
            await node.SendAsync("POST", "/v1/schedules", """{"topic":"nowhere","name":"s","every":"1h","message":{"value":"v"}}""")
        ).IsRefused(HttpStatusCode.NotFound, "UNKNOWN_TOPIC");
    }

    private static IEnumerable<long> Runs(RestAnswer answer) =>
        answer.Json.GetProperty("runs").EnumerateArray().Select(static run => run.GetInt64());

    private async Task<string> FreshTopicAsync()
    {
        string name = "schedules-" + Guid.NewGuid().ToString("n");
        await node.CreateTopicAsync(name, 1);
        return name;
    }
}
