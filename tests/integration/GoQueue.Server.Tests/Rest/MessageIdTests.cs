using System.Net;
using System.Text.Json;
using GoQueue.Server.Tests.Fixtures;

namespace GoQueue.Server.Tests.Rest;

/// <summary>Repeats over REST, by messageId and Idempotency-Key. What the broker makes of them is tested where it is.</summary>
public sealed class MessageIdTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private readonly TestNode node = fixture.Node;

    [Fact]
    public async Task A_repeat_is_answered_like_the_first_and_says_so()
    {
        string topic = await FreshTopicAsync(partitions: 5);
        string path = $"/v1/topics/{topic}/publish";
        JsonElement first = (await node.SendAsync("POST", path, """{"value":"v"}""", idempotencyKey: "\"order-4711\"")).Json;
        Assert.False(first.TryGetProperty("duplicate", out _));
        foreach (
            JsonElement repeat in new[]
            {
                (await node.SendAsync("POST", path, """{"value":"v"}""", idempotencyKey: "order-4711")).Json,
                (await node.SendAsync("POST", path, """{"value":"other","messageId":"order-4711"}""")).Json,
                (await node.SendAsync("POST", path, """{"value":"v","messageId":"order-4711"}""", idempotencyKey: "order-4711")).Json,
            }
        )
        {
            Assert.True(repeat.GetProperty("duplicate").GetBoolean());
            Assert.Equal(Place(first), Place(repeat));
        }

        JsonElement message = Assert.Single(
            (await node.ReadAsync(topic, partition: first.GetProperty("partition").GetInt32())).GetProperty("messages").EnumerateArray()
        );
        Assert.Equal("order-4711", message.GetProperty("headers").GetProperty("goqueue-message-id").GetString());
    }

    [Fact]
    public async Task A_batch_may_be_repeated_as_a_whole_and_in_part()
    {
        string topic = await FreshTopicAsync(partitions: 3);
        string path = $"/v1/topics/{topic}/batch";
        const string Body = """{"messages":[{"value":"a"},{"key":"k","value":"b"},{"value":"c"}]}""";
        JsonElement[] first = Results(await node.SendAsync("POST", path, Body, idempotencyKey: "load-1"));
        JsonElement[] repeated = Results(await node.SendAsync("POST", path, Body, idempotencyKey: "load-1"));
        Assert.Equal(first.Select(Place), repeated.Select(Place));
        Assert.All(repeated, static result => Assert.True(result.GetProperty("duplicate").GetBoolean()));

        JsonElement[] mixed = Results(
            await node.SendAsync("POST", path, """{"messages":[{"value":"new","messageId":"x"},{"value":"a","messageId":"load-1/0"}]}""")
        );
        Assert.Equal([false, true], mixed.Select(static result => result.TryGetProperty("duplicate", out _)));
        Assert.Equal(Place(first[0]), Place(mixed[1]));
    }

    [Theory]
    [InlineData("""{"value":1,"messageId":""}""", null, "empty")]
    [InlineData("""{"value":1}""", "\"\"", "empty")]
    [InlineData("""{"value":1,"messageId":"a"}""", "b", "omit one of them")]
    public async Task What_makes_no_sense_is_refused(string message, string? key, string why)
    {
        string topic = await FreshTopicAsync();
        RestAnswer single = await node.SendAsync("POST", $"/v1/topics/{topic}/publish", message, idempotencyKey: key);
        single.IsRefused(HttpStatusCode.BadRequest, "INVALID_ARGUMENT");
        Assert.Contains(why, single.Detail, StringComparison.Ordinal);
    }

    /// <summary>By messageId, Idempotency-Key, and producer with number.</summary>
    [Fact]
    public async Task A_delayed_publish_may_be_repeated()
    {
        string topic = await FreshTopicAsync(partitions: 5);
        string path = $"/v1/topics/{topic}/publish";
        const string Later = """{"value":"v","delay":"1h"}""";
        long producer = (await node.SendAsync("POST", "/v1/producers", "{}")).Json.GetProperty("producer").GetInt64();
        foreach (
            (string query, string? key) in new[]
            {
                (string.Empty, "order-1"),
                ($"?producer={producer}&number=3", (string?)null),
                ($"?producer={producer}&number=4", null),
            }
        )
        {
            JsonElement first = (await node.SendAsync("POST", path + query, Later, idempotencyKey: key)).Json;
            JsonElement repeat = (await node.SendAsync("POST", path + query, Later, idempotencyKey: key)).Json;
            Assert.False(first.TryGetProperty("duplicate", out _), first.ToString());
            Assert.True(repeat.GetProperty("duplicate").GetBoolean());
            Assert.Equal(Place(first), Place(repeat));
            Assert.False(repeat.TryGetProperty("deliverAt", out _)); // that of the first counts
        }

        const string Batch = """{"messages":[{"value":"a","delay":"1h"},{"value":"b","delay":"1h","scheduleKey":"k"},{"value":"now"}]}""";
        JsonElement[] results = Results(await node.SendAsync("POST", $"/v1/topics/{topic}/batch", Batch, idempotencyKey: "load"));
        Assert.Equal(
            results.Select(Place),
            Results(await node.SendAsync("POST", $"/v1/topics/{topic}/batch", Batch, idempotencyKey: "load")).Select(Place)
        );
        Assert.Equal(5, (await node.SendAsync("GET", $"/v1/topics/{topic}/delayed?limit=0")).Json.GetProperty("count").GetInt64());

        await node.SendAsync("PATCH", $"/v1/topics/{topic}", """{"deduplicationWindow":"0"}""");
        RestAnswer refused = await node.SendAsync("POST", $"{path}?producer={producer}&number=5", Later);
        refused.IsRefused(HttpStatusCode.BadRequest, "INVALID_ARGUMENT");
        Assert.Contains("deduplicationWindow", refused.Detail, StringComparison.Ordinal);
    }

    /// <summary>
    /// Partitions are added twice, so a key or id may have moved twice: the answer to the first try was lost before, between or after.
    /// </summary>
    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_repeat_of_a_delayed_publish_is_recognised_after_partitions_were_added()
    {
        const int Requests = 20;
        string topic = await FreshTopicAsync(partitions: 3);
        string path = $"/v1/topics/{topic}";
        List<(int, long)[]> first = [];
        for (int generation = 0; generation < 3; generation++)
        {
            JsonElement[] answers = await SendAllAsync(generation, Requests);
            Assert.All(answers, static answer => Assert.False(answer.TryGetProperty("duplicate", out _)));
            first.Add([.. answers.Select(PlaceOf)]);
            await node.SendAsync("POST", $"{path}/partitions", $$"""{"total":{{6 * (generation + 1)}}}""");
            for (int repeated = 0; repeated <= generation; repeated++)
            {
                JsonElement[] again = await SendAllAsync(repeated, Requests);
                Assert.All(again, static answer => Assert.True(answer.GetProperty("duplicate").GetBoolean()));
                Assert.Equal(first[repeated], again.Select(PlaceOf));
            }
        }

        JsonElement[] more = await SendAllAsync(0, 2 * Requests); // half of them are new
        Assert.Equal(first[0], more.Where(static answer => answer.TryGetProperty("duplicate", out _)).Select(PlaceOf));
        Assert.Equal(8 * Requests, (await node.SendAsync("GET", $"{path}/delayed?limit=0")).Json.GetProperty("count").GetInt64());

        async Task<JsonElement[]> SendAllAsync(int generation, int count)
        {
            List<JsonElement> answers = [];
            for (int i = 0; i < count; i++)
            {
                answers.Add(
                    (
                        await node.SendAsync(
                            "POST",
                            $"{path}/publish",
                            $$"""{"value":"a","delay":"1h","key":"k{{generation}}-{{i}}","messageId":"single-{{generation}}-{{i}}"}"""
                        )
                    ).Json
                );
            }

            string batch = string.Join(
                ',',
                Enumerable.Range(0, count).Select(i => $$"""{"value":"b","delay":"1h","messageId":"batch-{{generation}}-{{i}}"}""")
            );
            return [.. answers, .. Results(await node.SendAsync("POST", $"{path}/batch", $$"""{"messages":[{{batch}}]}"""))];
        }

        static (int, long) PlaceOf(JsonElement answer) =>
            (answer.GetProperty("partition").GetInt32(), answer.GetProperty("offset").GetInt64());
    }

    [Fact]
    public async Task An_id_of_ten_thousand_characters_is_refused_and_a_window_has_its_bounds()
    {
        string topic = await FreshTopicAsync();
        (
            await node.SendAsync("POST", $"/v1/topics/{topic}/publish", $$"""{"value":1,"messageId":"{{new string('x', 10_000)}}"}""")
        ).IsRefused(HttpStatusCode.BadRequest, "INVALID_ARGUMENT");
        (await node.SendAsync("PATCH", $"/v1/topics/{topic}", """{"deduplicationWindow":"31d"}""")).IsRefused(
            HttpStatusCode.BadRequest,
            "INVALID_CONFIGURATION"
        );
        (await node.SendAsync("PATCH", $"/v1/topics/{topic}", """{"deduplicationWindow":"soon"}""")).IsRefused(
            HttpStatusCode.BadRequest,
            "INVALID_CONFIGURATION"
        );

        JsonElement settings = (await node.SendAsync("PATCH", $"/v1/topics/{topic}", """{"deduplicationWindow":"24H"}""")).Json.GetProperty(
            "settings"
        );
        Assert.Equal(
            ("1d", 86_400_000),
            (settings.GetProperty("deduplicationWindow").GetString(), settings.GetProperty("deduplicationWindowMs").GetInt64())
        );
        Assert.Equal(HttpStatusCode.OK, (await node.SendAsync("PATCH", $"/v1/topics/{topic}", settings.GetRawText())).Status);
        await node.SendAsync("PATCH", $"/v1/topics/{topic}", """{"deduplicationWindow":"0"}""");
        await node.PublishAsync(topic, """{"value":1,"messageId":"a"}""");
        Assert.False(
            (await node.SendAsync("POST", $"/v1/topics/{topic}/publish", """{"value":1,"messageId":"a"}""")).Json.TryGetProperty(
                "duplicate",
                out _
            )
        );
    }

    /// <summary>
    /// Partitions are added twice, so a key or id may have moved twice: the answer to the first try was lost before, between or after.
    /// </summary>
    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_repeat_is_recognised_after_partitions_were_added()
    {
        const int Requests = 40;
        string topic = await FreshTopicAsync(partitions: 3);
        string path = $"/v1/topics/{topic}";
        List<long[]> producers = []; // one for each request: only its newest may be repeated
        List<JsonElement[]> first = [];
        for (int generation = 0; generation < 3; generation++)
        {
            producers.Add(new long[Requests]);
            for (int i = 0; i < Requests; i++)
            {
                producers[^1][i] = (await node.SendAsync("POST", "/v1/producers", "{}")).Json.GetProperty("producer").GetInt64();
            }

            first.AddRange(await SendAllAsync(generation));
            Assert.All(first[^1], static answer => Assert.False(answer.TryGetProperty("duplicate", out _)));
            await node.SendAsync("POST", $"{path}/partitions", $$"""{"total":{{6 * (generation + 1)}}}""");
            for (int repeated = 0; repeated <= generation; repeated++)
            {
                JsonElement[] again = Assert.Single(await SendAllAsync(repeated));
                Assert.Equal(first[repeated].Select(Place), again.Select(Place));
            }
        }

        Assert.Equal(
            3 * first[0].Length,
            (await node.SendAsync("GET", $"/v1/topic/stats?search={topic}"))
                .Json.GetProperty("topics")[0]
                .GetProperty("messages")
                .GetInt64()
        );

        async Task<List<JsonElement[]>> SendAllAsync(int generation)
        {
            List<JsonElement> answers = [];
            for (int i = 0; i < Requests; i++)
            {
                string name = $"{generation}-{i}";
                answers.Add(
                    (
                        await node.SendAsync(
                            "POST",
                            $"{path}/publish",
                            $$"""{"value":"a","key":"k{{name}}"}""",
                            idempotencyKey: $"keyed-{name}"
                        )
                    ).Json
                );
                answers.Add((await node.SendAsync("POST", $"{path}/publish", """{"value":"b"}""", idempotencyKey: $"keyless-{name}")).Json);
            }

            for (int i = 0; i < Requests; i++)
            {
                string body = i % 2 == 0 ? $$"""{"value":"c","key":"p{{i}}"}""" : """{"value":"d"}""";
                answers.Add((await node.SendAsync("POST", $"{path}/publish?producer={producers[generation][i]}&number={i}", body)).Json);
            }

            string batch = string.Join(',', Enumerable.Range(0, Requests).Select(i => $$"""{"value":"e","key":"b{{generation}}-{{i}}"}"""));
            answers.AddRange(
                Results(
                    await node.SendAsync("POST", $"{path}/batch", $$"""{"messages":[{{batch}}]}""", idempotencyKey: $"batch-{generation}")
                )
            );
            return
            [
                [.. answers],
            ];
        }
    }

    private static (int, long, long) Place(JsonElement answer) =>
        (answer.GetProperty("partition").GetInt32(), answer.GetProperty("offset").GetInt64(), answer.GetProperty("timestamp").GetInt64());

    private static JsonElement[] Results(RestAnswer answer)
    {
        Assert.True(answer.Status == HttpStatusCode.OK, answer.Json.ToString());
        return [.. answer.Json.GetProperty("results").EnumerateArray()];
    }

    private async Task<string> FreshTopicAsync(int partitions = 1)
    {
        string topic = $"ids-{Guid.NewGuid():n}";
        await node.CreateTopicAsync(topic, partitions);
        return topic;
    }
}
