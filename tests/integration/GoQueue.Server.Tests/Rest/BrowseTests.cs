using System.Net;
using System.Text;
using System.Text.Json;
using GoQueue.Server.Tests.Fixtures;

namespace GoQueue.Server.Tests.Rest;

/// <summary>What people look at: pages of topics and messages, beginnings of values, and where one message is.</summary>
public sealed class BrowseTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private readonly TestNode node = fixture.Node;

    [Theory]
    [InlineData("newest")]
    [InlineData("oldest")]
    public async Task Pages_show_every_message_of_all_partitions_once_and_in_order_of_time(string order)
    {
        string topic = $"pages-{order}";
        await node.CreateTopicAsync(topic, partitions: 3);
        for (int i = 0; i < 40; i++)
        {
            await node.PublishAsync(topic, $$"""{"partition":{{i * i % 3}},"value":"{{i}}"}""");
        }

        List<JsonElement> all = [];
        string cursor = string.Empty;
        do
        {
            JsonElement page = await BrowseAsync(topic, $"?order={order}&limit=7{cursor}");
            all.AddRange(page.GetProperty("messages").EnumerateArray());
            Assert.InRange(page.GetProperty("messages").GetArrayLength(), 1, 7);
            cursor = page.GetProperty("cursor").GetString() is { } next ? $"&cursor={next}" : string.Empty;
        } while (cursor.Length > 0);

        Assert.Equal(
            Enumerable.Range(0, 40).Select(static i => $"{i}").Order(StringComparer.Ordinal),
            all.Select(static message => message.GetProperty("value").GetString()).Order(StringComparer.Ordinal)
        );
        long[] times = [.. all.Select(static message => message.GetProperty("timestamp").GetInt64())];
        Assert.Equal(order == "newest" ? times.OrderDescending() : times.Order(), times);
    }

    [Fact]
    public async Task A_topic_is_told_with_the_defaults_of_its_settings()
    {
        await node.CreateTopicAsync("usual");
        await node.CreateTopicAsync("unusual", settings: """{"maxAttempts":7}""");

        JsonElement unusual = (await node.SendAsync("GET", "/v1/topics/unusual")).Json;

        Assert.Equal(7, unusual.GetProperty("settings").GetProperty("maxAttempts").GetInt32());
        Assert.Equal(
            (await node.SendAsync("GET", "/v1/topics/usual")).Json.GetProperty("settings").GetRawText(),
            unusual.GetProperty("defaults").GetRawText()
        );
        Assert.False(
            (await node.SendAsync("GET", "/v1/topics?prefix=unusual")).Json.GetProperty("topics")[0].TryGetProperty("defaults", out _)
        );
    }

    [Fact]
    public async Task A_search_finds_by_key_header_and_text_and_says_how_much_it_has_seen()
    {
        await node.CreateTopicAsync("search", partitions: 2);
        string messages = string.Join(
            ',',
            Enumerable
                .Range(0, 900)
                .Select(static i => $$$"""{"key":"k{{{i}}}","value":"number {{{i}}}","headers":{"even":"{{{i % 2 == 0}}}"}}""")
        );
        await node.SendAsync("POST", "/v1/topics/search/batch", $$"""{"messages":[{{messages}}]}""");

        Assert.Equal(["number 7"], Values(await BrowseAsync("search", "?key=k7")));
        Assert.Equal(["number 777"], Values(await BrowseAsync("search", "?text=777")));
        Assert.Equal(450, Values(await BrowseAsync("search", "?header=even=True&limit=500")).Length);
        JsonElement none = await BrowseAsync("search", "?key=nobody");
        Assert.Equal(
            (0, 900, 0, JsonValueKind.Null),
            (
                Values(none).Length,
                none.GetProperty("searched").GetInt32(),
                none.GetProperty("left").GetInt32(),
                none.GetProperty("cursor").ValueKind
            )
        );
    }

    [Fact]
    public async Task A_cursor_of_another_question_is_refused()
    {
        await node.CreateTopicAsync("one", partitions: 2);
        await node.CreateTopicAsync("other", partitions: 2);
        await node.PublishAsync("one", """{"value":"a"}""");
        await node.PublishAsync("one", """{"value":"b"}""");
        string cursor = (await BrowseAsync("one", "?limit=1")).GetProperty("cursor").GetString()!;
        foreach (
            string path in new[]
            {
                $"other/messages?cursor={cursor}",
                $"one/messages?cursor={cursor}&order=oldest",
                $"one/messages?cursor={cursor}&partition=1",
                "one/messages?cursor=AA",
                "one/messages?cursor=%00",
            }
        )
        {
            (await node.SendAsync("GET", $"/v1/topics/{path}")).IsRefused(HttpStatusCode.BadRequest, "INVALID_ARGUMENT");
        }
    }

    [Fact]
    public async Task A_beginning_of_a_text_is_a_text_and_the_download_is_whole()
    {
        await node.CreateTopicAsync("long");
        string value = string.Concat(Enumerable.Repeat("aé€😀", 1000));
        await node.PublishAsync("long", $$"""{"value":"{{value}}"}""");
        for (int limit = 0; limit < 12; limit++)
        {
            JsonElement message = (await node.ReadAsync("long", $"?valueLimit={limit}")).GetProperty("messages")[0];
            string start = message.GetProperty("value").GetString()!;
            Assert.StartsWith(start, value, StringComparison.Ordinal);
            Assert.InRange(Encoding.UTF8.GetByteCount(start), Math.Max(0, limit - 3), limit);
            Assert.Equal(
                (Encoding.UTF8.GetByteCount(value), true),
                (message.GetProperty("valueSize").GetInt32(), message.GetProperty("truncated").GetBoolean())
            );
        }

        using HttpResponseMessage raw = await node.Http.GetAsync(new Uri("/v1/topics/long/partitions/0/messages/0/raw", UriKind.Relative));
        Assert.Equal(Encoding.UTF8.GetBytes(value), await raw.Content.ReadAsByteArrayAsync());
        Assert.Equal(
            ("application/octet-stream", "attachment"),
            (raw.Content.Headers.ContentType?.MediaType, raw.Content.Headers.ContentDisposition?.DispositionType)
        );
        Assert.Equal(HttpStatusCode.NotFound, (await node.SendAsync("GET", "/v1/topics/long/partitions/0/messages/1/raw")).Status);
        Assert.False((await node.ReadAsync("long")).GetProperty("messages")[0].TryGetProperty("valueSize", out _));
    }

    [Fact]
    public async Task Topics_come_in_pages_when_asked_for()
    {
        foreach (string name in new[] { "sheet-a", "sheet-b", "sheet-c", "sheeted-D" })
        {
            await node.CreateTopicAsync(name);
        }

        await node.PublishAsync("sheet-b", """{"value":"x"}""");
        JsonElement first = (await node.SendAsync("GET", "/v1/topics?prefix=sheet-&pageSize=2&unknown=1")).Json;
        Assert.Equal((3, "sheet-b"), (first.GetProperty("total").GetInt32(), first.GetProperty("nextPageToken").GetString()));
        JsonElement second = (await node.SendAsync("GET", "/v1/topics?prefix=sheet-&pageSize=2&pageToken=sheet-b")).Json;
        Assert.Equal("sheet-c", Assert.Single(second.GetProperty("topics").EnumerateArray()).GetProperty("name").GetString());
        Assert.False(second.TryGetProperty("nextPageToken", out _));
        Assert.False((await node.SendAsync("GET", "/v1/topics")).Json.TryGetProperty("total", out _));

        JsonElement stats = (await node.SendAsync("GET", "/v1/topic/stats?search=SHEET")).Json;
        Assert.Equal(
            [("sheet-a", 0), ("sheet-b", 1), ("sheet-c", 0), ("sheeted-D", 0)],
            stats
                .GetProperty("topics")
                .EnumerateArray()
                .Select(static topic => (topic.GetProperty("name").GetString(), topic.GetProperty("messages").GetInt32()))
        );

        JsonElement[] sheets = [.. stats.GetProperty("topics").EnumerateArray()];
        Assert.Equal(JsonValueKind.Null, sheets[0].GetProperty("oldestMs").ValueKind);
        Assert.True(sheets[1].GetProperty("sizeBytes").GetInt64() > 60);
        Assert.InRange(
            sheets[1].GetProperty("oldestMs").GetInt64(),
            sheets[1].GetProperty("createdMs").GetInt64(),
            DateTimeOffset.UtcNow.ToUnixTimeMilliseconds()
        );

        List<string?> bySize = [];
        string token = string.Empty;
        do
        {
            JsonElement page = (await node.SendAsync("GET", $"/v1/topic/stats?prefix=sheet&sort=size&pageSize=2{token}")).Json;
            bySize.AddRange(page.GetProperty("topics").EnumerateArray().Select(static topic => topic.GetProperty("name").GetString()));
            token = page.TryGetProperty("nextPageToken", out JsonElement next) ? $"&pageToken={next.GetString()}" : string.Empty;
        } while (token.Length > 0);
        Assert.Equal(["sheet-b", "sheet-a", "sheet-c", "sheeted-D"], bySize);
        (await node.SendAsync("GET", "/v1/topic/stats?sort=size&pageToken=sheet-a")).IsRefused(
            HttpStatusCode.BadRequest,
            "INVALID_ARGUMENT"
        );
        (await node.SendAsync("GET", "/v1/topic/stats?sort=colour")).IsRefused(HttpStatusCode.BadRequest, "INVALID_ARGUMENT");

        foreach (string group in new[] { "sheet-x", "sheet-y" })
        {
            await node.SendAsync("POST", $"/v1/groups/{group}/poll", """{"topic":"sheet-b"}""");
        }

        JsonElement groups = (await node.SendAsync("GET", "/v1/groups?search=SHEET-&pageSize=1")).Json;
        Assert.Equal(
            (2, "sheet-x", "sheet-x"),
            (
                groups.GetProperty("total").GetInt32(),
                groups.GetProperty("nextPageToken").GetString(),
                Assert.Single(groups.GetProperty("groups").EnumerateArray()).GetProperty("group").GetString()
            )
        );
        Assert.Equal(
            "sheet-y",
            Assert
                .Single(
                    (await node.SendAsync("GET", "/v1/groups?search=SHEET-&pageSize=1&pageToken=sheet-x"))
                        .Json.GetProperty("groups")
                        .EnumerateArray()
                )
                .GetProperty("group")
                .GetString()
        );
    }

    [Fact]
    public async Task Replicas_that_are_elsewhere_by_now_are_not_moved_by_an_old_plan()
    {
        await node.CreateTopicAsync("placed");
        (
            await node.SendAsync(
                "POST",
                "/v1/admin/reassignments",
                """{"asPlanned":true,"moves":[{"topic":"placed","partition":0,"from":["n8"],"to":["n9"]}]}"""
            )
        ).IsRefused(HttpStatusCode.PreconditionFailed, "PRECONDITION_FAILED");
    }

    [Fact]
    public async Task A_topic_is_deleted_as_it_was_seen_or_not_at_all()
    {
        await node.CreateTopicAsync("doomed");
        await node.PublishAsync("doomed", """{"value":"x"}""");
        await node.SendAsync("POST", "/v1/groups/readers/poll", """{"topic":"doomed"}""");
        JsonElement plan = (await node.SendAsync("DELETE", "/v1/topics/doomed?dryRun=true")).Json;
        Assert.Equal(
            (1, 1, 1),
            (plan.GetProperty("partitions").GetInt32(), plan.GetProperty("messages").GetInt32(), plan.GetProperty("groups").GetInt32())
        );

        Assert.Equal(HttpStatusCode.OK, (await node.SendAsync("PATCH", "/v1/topics/doomed", """{"settings":{"maxAttempts":9}}""")).Status);
        (await node.SendAsync("DELETE", $"/v1/topics/doomed?expectedVersion={plan.GetProperty("version")}")).IsRefused(
            HttpStatusCode.PreconditionFailed,
            "PRECONDITION_FAILED"
        );
        plan = (await node.SendAsync("DELETE", "/v1/topics/doomed?dryRun=true")).Json;
        Assert.Equal(
            HttpStatusCode.NoContent,
            (await node.SendAsync("DELETE", $"/v1/topics/doomed?expectedVersion={plan.GetProperty("version")}")).Status
        );
        (await node.SendAsync("GET", "/v1/topics/doomed")).IsRefused(HttpStatusCode.NotFound, "UNKNOWN_TOPIC");
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task The_state_of_a_message_says_where_it_is_for_each_group()
    {
        await node.CreateTopicAsync("states", settings: """{"retryBackoffMs":60000}""");
        for (int i = 0; i < 4; i++)
        {
            await node.PublishAsync("states", $$"""{"value":{{i}}}""");
        }

        JsonElement polled = (
            await node.SendAsync("POST", "/v1/groups/workers/poll", """{"topic":"states","max":3,"consumer":"c7","visibilityMs":60000}""")
        ).Json.GetProperty("messages");
        await node.SendAsync("POST", "/v1/groups/workers/ack", $$"""{"receipts":["{{polled[1].GetProperty("receipt").GetString()}}"]}""");
        await node.SendAsync("POST", "/v1/groups/workers/nack", $$"""{"receipts":["{{polled[2].GetProperty("receipt").GetString()}}"]}""");

        Assert.Equal(
            ["in-work", "done", "retrying", "waiting"],
            await Task.WhenAll(
                Enumerable
                    .Range(0, 4)
                    .Select(async offset => (await StateAsync(offset)).GetProperty("groups")[0].GetProperty("state").GetString()!)
            )
        );
        JsonElement leased = (await StateAsync(0)).GetProperty("groups")[0];
        Assert.Equal(
            ("workers", "c7", 1),
            (leased.GetProperty("group").GetString(), leased.GetProperty("consumer").GetString(), leased.GetProperty("attempt").GetInt32())
        );
        Assert.InRange(leased.GetProperty("leaseMsLeft").GetInt64(), 1, 60_000);
        Assert.Equal("beyond", (await StateAsync(99)).GetProperty("state").GetString());

        JsonElement lease = Assert.Single(
            (await node.SendAsync("GET", "/v1/groups/workers/leases")).Json.GetProperty("leases").EnumerateArray()
        );
        Assert.Equal(
            (0, 1, "c7"),
            (lease.GetProperty("offset").GetInt32(), lease.GetProperty("messages").GetInt32(), lease.GetProperty("consumer").GetString())
        );

        await node.SendAsync(
            "POST",
            "/v1/groups/workers/visibility",
            $$"""{"receipts":["{{lease.GetProperty("receipt").GetString()}}"],"visibilityMs":0}"""
        );
        Assert.Equal("waiting", (await StateAsync(0)).GetProperty("groups")[0].GetProperty("state").GetString());

        async Task<JsonElement> StateAsync(int offset) =>
            (await node.SendAsync("GET", $"/v1/topics/states/partitions/0/messages/{offset}/state")).Json;
    }

    [Fact]
    public async Task A_group_does_not_wait_for_an_expired_message()
    {
        await node.CreateTopicAsync("expiring");
        await node.SendAsync("POST", "/v1/groups/expiring/poll", """{"topic":"expiring"}""");
        long offset = await node.PublishAsync("expiring", """{"value":"old","headers":{"goqueue-ttl-ms":"0"}}""");

        JsonElement state = (await node.SendAsync("GET", $"/v1/topics/expiring/partitions/0/messages/{offset}/state")).Json;

        Assert.Equal(
            ("expired", "skipped"),
            (state.GetProperty("state").GetString(), state.GetProperty("groups")[0].GetProperty("state").GetString())
        );
    }

    [Fact]
    public async Task The_outcome_of_a_done_message_is_unknown_without_a_trace()
    {
        await node.CreateTopicAsync("outcomes");
        long rejected = await node.PublishAsync("outcomes", """{"value":"a"}""");
        long purged = await node.PublishAsync("outcomes", """{"value":"b"}""");
        RestAnswer polled = await node.SendAsync("POST", "/v1/groups/outcomes/poll", """{"topic":"outcomes","max":1}""");
        string? receipt = polled.Json.GetProperty("messages")[0].GetProperty("receipt").GetString();
        await node.SendAsync("POST", "/v1/groups/outcomes/reject", $$"""{"receipts":["{{receipt}}"]}""");
        await node.SendAsync("POST", "/v1/groups/outcomes/purge", """{"topic":"outcomes"}""");

        Assert.Equal(("dead-lettered", "unknown"), (await OutcomeAsync(rejected), await OutcomeAsync(purged)));

        await node.SendAsync("POST", "/v1/groups/outcomes/reset-offsets", """{"topic":"outcomes","to":"earliest"}""");
        await node.SendAsync("POST", "/v1/groups/outcomes/purge", """{"topic":"outcomes"}""");
        Assert.Equal("replayed", await OutcomeAsync(rejected));

        async Task<string?> OutcomeAsync(long offset) =>
            (await node.SendAsync("GET", $"/v1/topics/outcomes/partitions/0/messages/{offset}/state"))
                .Json.GetProperty("groups")[0]
                .GetProperty("outcome")
                .GetString();
    }

    private static string[] Values(JsonElement page) =>
        [.. page.GetProperty("messages").EnumerateArray().Select(static message => message.GetProperty("value").GetString()!)];

    private async Task<JsonElement> BrowseAsync(string topic, string query)
    {
        RestAnswer answer = await node.SendAsync("GET", $"/v1/topics/{topic}/messages{query}");
        Assert.True(answer.Status == HttpStatusCode.OK, answer.Json.ToString());
        return answer.Json;
    }
}
