using System.Net;
using System.Text.Json;
using GoQueue.Contracts.V1;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Server.Tests.Grpc;

namespace GoQueue.Server.Tests.Rest;

/// <summary>Priorities and fairness keys over REST.</summary>
public sealed class PriorityTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private static readonly string[] Lanes = ["critical", "high", "normal", "low", "background"];

    private readonly TestNode node = fixture.Node;

    [Fact]
    public async Task Urgent_messages_come_first_also_within_an_answer()
    {
        await node.CreateTopicAsync("urgent");
        await node.SendAsync(
            "POST",
            "/v1/topics/urgent/batch",
            """{"messages":[{"value":"a","priority":"Low"},{"value":"b"},{"value":"c","priority":" HIGH "},{"value":"d","priority":"critical"},{"value":"e","priority":"low"}]}"""
        );

        Assert.Equal(["d", "c", "b", "a", "e"], await PollAsync("urgent", 10));
        // offset readers see the log
        Assert.Equal(
            ["a", "b", "c", "d", "e"],
            (await node.ReadAsync("urgent")).GetProperty("messages").EnumerateArray().Select(Value).Order()
        );
    }

    [Fact]
    public async Task P5_an_expired_urgent_message_is_gone_before_anything_else_is()
    {
        await node.CreateTopicAsync("stale", settings: """{"deadLetterExpired":true}""");
        await node.SendAsync(
            "POST",
            "/v1/topics/stale/batch",
            """{"messages":[{"value":"live","priority":"low"},{"value":"stale","priority":"high","headers":{"goqueue-ttl-ms":"0"}}]}"""
        );

        Assert.Equal(["live"], await PollAsync("stale", 1));
        Assert.Equal(["stale"], (await node.ReadAsync("stale.dlq")).GetProperty("messages").EnumerateArray().Select(Value));
    }

    [Fact]
    public async Task A_customer_with_many_messages_leaves_room_for_others()
    {
        await node.CreateTopicAsync("fair");
        string many = string.Join(',', Enumerable.Repeat("""{"value":"many","fairnessKey":"acme"}""", 200));
        await node.SendAsync("POST", "/v1/topics/fair/batch", $$"""{"messages":[{{many}},{"value":"one","fairnessKey":"small"}]}""");

        Assert.Contains("one", await PollAsync("fair", 3));
        JsonElement first = (await node.ReadAsync("fair")).GetProperty("messages")[0];
        Assert.Equal("acme", first.GetProperty("headers").GetProperty("goqueue-fairness-key").GetString());
        (await node.SendAsync("POST", "/v1/topics/fair/publish", """{"value":1,"fairnessKey":""}""")).IsRefused(
            HttpStatusCode.BadRequest,
            "MALFORMED_REQUEST"
        );
    }

    [Fact]
    public async Task Statistics_tell_what_waits_of_each_priority()
    {
        await node.CreateTopicAsync("counted");
        await node.SendAsync(
            "POST",
            "/v1/topics/counted/batch",
            """{"messages":[{"value":1},{"value":2,"priority":"high"},{"value":3,"priority":"high"},{"value":4,"priority":"high"},{"value":5,"priority":"background"}]}"""
        );
        Assert.Equal([(0L, 0), (3, 0), (1, 0), (0, 0), (1, 0)], await FiguresAsync(null));

        Assert.Equal(2, (await PollAsync("counted", 2)).Length);

        Assert.Equal([(0L, 0), (1, 2), (1, 0), (0, 0), (1, 0)], await FiguresAsync("counted"));
        (await node.SendAsync("GET", "/v1/priority/stats?topic=nowhere")).IsRefused(HttpStatusCode.NotFound, "UNKNOWN_TOPIC");
        (await node.SendAsync("GET", "/v1/priority/stats?group=nobody")).IsRefused(HttpStatusCode.NotFound, "UNKNOWN_GROUP");

        async Task<(long, int)[]> FiguresAsync(string? group)
        {
            JsonElement partition = Assert.Single(
                (await node.SendAsync("GET", "/v1/priority/stats?topic=counted")).Json.GetProperty("partitions").EnumerateArray()
            );
            Assert.Equal((0, group), (partition.GetProperty("partition").GetInt32(), partition.GetProperty("group").GetString()));
            JsonElement[] figures = [.. partition.GetProperty("priorities").EnumerateArray()];
            Assert.Equal(Lanes, figures.Select(one => one.GetProperty("priority").GetString()));
            return [.. figures.Select(one => (one.GetProperty("ready").GetInt64(), one.GetProperty("inFlight").GetInt32()))];
        }
    }

    [Fact]
    public async Task Weights_are_a_setting_of_the_topic_and_make_sense()
    {
        await node.CreateTopicAsync("weights");
        JsonElement settings = (await node.SendAsync("GET", "/v1/topics/weights")).Json.GetProperty("settings");
        Assert.Equal(
            ("50/25/15/7/3", "bytes"),
            (settings.GetProperty("priorityWeights").GetString(), settings.GetProperty("priorityUnit").GetString())
        );

        RestAnswer changed = await node.SendAsync(
            "PATCH",
            "/v1/topics/weights",
            """{"priorityWeights":" 8, 4, 2, 1, 1 ","priorityUnit":"messages"}"""
        );
        Assert.Equal("8/4/2/1/1", changed.Json.GetProperty("settings").GetProperty("priorityWeights").GetString());
        changed = await node.SendAsync("PATCH", "/v1/topics/weights", """{"priorityWeights":"Strict"}""");
        Assert.Equal("strict", changed.Json.GetProperty("settings").GetProperty("priorityWeights").GetString());

        foreach (string wrong in (string[])["0/0/0/0/0", "50/25/15/7/0", "50/25", "1001/1/1/1/1", "-1/1/1/1/1", "fair", ""])
        {
            RestAnswer refused = await node.SendAsync("PATCH", "/v1/topics/weights", $$"""{"priorityWeights":"{{wrong}}"}""");
            refused.IsRefused(HttpStatusCode.BadRequest, "INVALID_CONFIGURATION");
            Assert.Contains("weights of 1 to 1000", refused.Detail, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Over_grpc_a_message_has_its_fairness_key_and_a_topic_its_weights()
    {
        using GrpcWireClient client = new(new Uri($"http://{node.Host.Addresses.Grpc}"));
        TopicSettings settings = new() { PriorityWeights = "strict", PriorityUnit = PriorityUnit.Messages };
        Topic made = (
            await client.UnaryAsync<CreateTopicResponse>(
                "CreateTopic",
                new CreateTopicRequest
                {
                    Name = "wired",
                    Partitions = 1,
                    Settings = settings,
                }
            )
        ).Topic;
        Assert.Equal(("strict", PriorityUnit.Messages), (made.Settings.PriorityWeights, made.Settings.PriorityUnit));
        await client.UnaryAsync<PublishResponse>(
            "Publish",
            new PublishRequest
            {
                Topic = "wired",
                Messages =
                {
                    new Message { FairnessKey = "acme", Priority = PriorityLane.High },
                },
            }
        );

        JsonElement message = (await node.ReadAsync("wired")).GetProperty("messages")[0];

        Assert.Equal(
            ("high", "acme"),
            (message.GetProperty("priority").GetString(), message.GetProperty("headers").GetProperty("goqueue-fairness-key").GetString())
        );
    }

    private static string Value(JsonElement message) => message.GetProperty("value").GetString()!;

    private async Task<string[]> PollAsync(string topic, int max) =>
        [
            .. (await node.SendAsync("POST", $"/v1/groups/{topic}/poll", $$"""{"topic":"{{topic}}","max":{{max}}}"""))
                .Json.GetProperty("messages")
                .EnumerateArray()
                .Select(Value),
        ];
}
