using System.Net;
using System.Text.Json;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Testing;

namespace GoQueue.Server.Tests.Rest;

/// <summary>Dead letters by reason, sent again; and groups that are moved as a plan has shown.</summary>
public sealed class RedriveTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private readonly TestNode node = fixture.Node;

    [Fact]
    public async Task Letters_of_one_reason_are_sent_again_and_the_others_stay()
    {
        await node.CreateTopicAsync("jobs");
        await node.SendAsync(
            "POST",
            "/v1/topics/jobs/batch",
            """{"messages":[{"key":"a","value":1},{"value":2,"priority":"high"},{"key":"c","value":3},{"value":4}]}"""
        );
        JsonElement[] messages =
        [
            .. (await node.SendAsync("POST", "/v1/groups/workers/poll", """{"topic":"jobs","max":10}"""))
                .Json.GetProperty("messages")
                .EnumerateArray(),
        ];
        foreach (JsonElement message in messages)
        {
            string reason = message.GetProperty("value").GetString() is "1" or "3" ? "odd" : "even";
            await node.SendAsync(
                "POST",
                "/v1/groups/workers/reject",
                $$"""{"receipts":["{{message.GetProperty("receipt").GetString()}}"],"reason":"{{reason}}"}"""
            );
        }

        await Eventually.TrueAsync(async () => await LettersAsync() == 4, "four letters");
        JsonElement before = (await node.SendAsync("GET", "/v1/dead-letters/jobs.dlq")).Json;
        Assert.Equal([("even", 2), ("odd", 2)], Reasons(before));
        Assert.Equal(4, await KeptAsync()); // and not the records of the transactions that brought them

        (await node.SendAsync("POST", "/v1/redrives", """{"topic":"jobs.dlq","ends":[1,2]}""")).IsRefused(
            HttpStatusCode.PreconditionFailed,
            "PRECONDITION_FAILED"
        );
        (await node.SendAsync("POST", "/v1/redrives", """{"topic":"jobs"}""")).IsRefused(HttpStatusCode.BadRequest, "INVALID_ARGUMENT");
        (await node.SendAsync("POST", "/v1/redrives", """{"topic":"jobs.dlq","targetTopic":"nowhere"}""")).IsRefused(
            HttpStatusCode.NotFound,
            "UNKNOWN_TOPIC"
        );
        (await node.SendAsync("GET", "/v1/redrives/1000000")).IsRefused(HttpStatusCode.NotFound, "UNKNOWN_JOB");

        (await node.SendAsync("POST", "/v1/redrives", """{"topic":"jobs.dlq","rate":"fast"}""")).IsRefused(
            HttpStatusCode.BadRequest,
            "MALFORMED_REQUEST"
        );

        JsonElement stale = await PlanAsync("""{"topic":"jobs.dlq"}""");
        JsonElement plan = await PlanAsync(
            $$"""{"topic":"jobs.dlq","reason":"odd","rate":999.5,"ends":{{before.GetProperty("ends").GetRawText()}}}"""
        );
        Assert.Equal(
            ("planned", 2, 2, "reason: odd"),
            (
                plan.GetProperty("state").GetString(),
                plan.GetProperty("letters").GetInt32(),
                plan.GetProperty("left").GetInt32(),
                plan.GetProperty("choice").GetString()
            )
        );
        Assert.Equal("""[{"topic":"jobs","letters":2}]""", plan.GetProperty("targets").GetRawText());
        Assert.Equal(4, await LettersAsync()); // a plan sends nothing
        Assert.Equal(2, (await DoAsync(plan)).GetProperty("sent").GetInt32());
        Assert.Equal([("even", 2)], Reasons((await node.SendAsync("GET", "/v1/dead-letters/jobs.dlq")).Json));
        Assert.Equal((2, 2), (await LettersAsync(), await KeptAsync()));
        (await node.SendAsync("POST", $"/v1/redrives/{stale.GetProperty("id")}/start")).IsRefused(
            HttpStatusCode.PreconditionFailed,
            "PRECONDITION_FAILED"
        );
        Assert.Equal(2, await LettersAsync());

        JsonElement[] sent =
        [
            .. (await node.SendAsync("GET", "/v1/topics/jobs/messages?header=goqueue-redrives=1"))
                .Json.GetProperty("messages")
                .EnumerateArray(),
        ];
        Assert.Equal(["1", "3"], sent.Select(static message => message.GetProperty("value").GetString()).Order(StringComparer.Ordinal));
        Assert.All(sent, static message =>
            Assert.DoesNotContain("goqueue-dlq-reason", message.GetProperty("headers").GetRawText(), StringComparison.Ordinal)
        );

        // What stayed was given back at once, and goes with the next run.
        Assert.Equal(2, (await DoAsync(await PlanAsync("""{"topic":"jobs.dlq"}"""))).GetProperty("sent").GetInt32());
        Assert.Equal(0, await LettersAsync());
        Assert.Equal(
            ["done", "done", "planned"],
            (await node.SendAsync("GET", "/v1/redrives"))
                .Json.GetProperty("redrives")
                .EnumerateArray()
                .Where(static one => one.GetProperty("topic").GetString() == "jobs.dlq")
                .Select(static one => one.GetProperty("state").GetString())
        );
    }

    [Fact]
    public async Task Letters_that_nobody_needs_are_dropped_and_go_nowhere()
    {
        await node.CreateTopicAsync("waste");
        await node.SendAsync("POST", "/v1/topics/waste/batch", """{"messages":[{"value":1},{"value":2}]}""");
        foreach (
            JsonElement message in (await node.SendAsync("POST", "/v1/groups/binmen/poll", """{"topic":"waste","max":10}"""))
                .Json.GetProperty("messages")
                .EnumerateArray()
        )
        {
            await node.SendAsync(
                "POST",
                "/v1/groups/binmen/reject",
                $$"""{"receipts":["{{message.GetProperty("receipt").GetString()}}"],"reason":"value {{message.GetProperty("value").GetString()}}"}"""
            );
        }

        await Eventually.TrueAsync(async () => await LettersAsync("waste.dlq") == 2, "two letters");
        (await node.SendAsync("POST", "/v1/redrives", """{"topic":"waste.dlq","discard":true,"targetTopic":"waste"}""")).IsRefused(
            HttpStatusCode.BadRequest,
            "INVALID_ARGUMENT"
        );
        JsonElement plan = await PlanAsync("""{"topic":"waste.dlq","reason":"value 1","discard":true}""");
        Assert.Equal(
            (true, 1, 2),
            (plan.GetProperty("discard").GetBoolean(), plan.GetProperty("letters").GetInt32(), await LettersAsync("waste.dlq"))
        );
        await DoAsync(plan);
        Assert.Equal(1, await LettersAsync("waste.dlq"));
        Assert.Equal(2, (await node.ReadAsync("waste")).GetProperty("messages").GetArrayLength());
    }

    [Fact]
    public async Task U4_what_is_sent_again_keeps_its_message_id_and_is_no_repeat()
    {
        const string Message = """{"value":1,"messageId":"order-4711"}""";
        await node.CreateTopicAsync("known", 1);
        await node.SendAsync("POST", "/v1/topics/known/publish", Message);
        JsonElement message = Assert.Single(
            (await node.SendAsync("POST", "/v1/groups/careful/poll", """{"topic":"known"}""")).Json.GetProperty("messages").EnumerateArray()
        );
        await node.SendAsync("POST", "/v1/groups/careful/reject", $$"""{"receipts":["{{message.GetProperty("receipt").GetString()}}"]}""");
        await Eventually.TrueAsync(async () => await LettersAsync("known.dlq") == 1, "a letter");
        Assert.Equal(1, (await DoAsync(await PlanAsync("""{"topic":"known.dlq"}"""))).GetProperty("sent").GetInt32());

        JsonElement[] stored = [.. (await node.ReadAsync("known")).GetProperty("messages").EnumerateArray()];
        Assert.Equal(2, stored.Length);
        Assert.All(stored, static one =>
            Assert.Equal("order-4711", one.GetProperty("headers").GetProperty("goqueue-message-id").GetString())
        );
        // a publisher is still told of the first
        Assert.Equal(
            stored[0].GetProperty("offset").GetInt64(),
            (await node.SendAsync("POST", "/v1/topics/known/publish", Message)).Json.GetProperty("offset").GetInt64()
        );
    }

    [Fact]
    public async Task A_group_in_use_is_moved_as_planned_or_not_at_all()
    {
        await node.CreateTopicAsync("moves");
        await node.SendAsync("POST", "/v1/topics/moves/batch", """{"messages":[{"value":0},{"value":1},{"value":2},{"value":3}]}""");
        await AckAsync(2);
        JsonElement plan = (await ResetAsync("""{"topic":"moves","to":"earliest","dryRun":true}""")).Json.GetProperty("partitions");
        Assert.Equal("""[{"partition":0,"from":2,"to":0}]""", plan.GetRawText());

        await AckAsync(1);
        string planned = $$"""{"topic":"moves","planned":{{plan.GetRawText()}}}""";
        (await ResetAsync(planned)).IsRefused(HttpStatusCode.PreconditionFailed, "PRECONDITION_FAILED");
        Assert.Equal(3, await PlaceAsync());

        Assert.Equal(HttpStatusCode.OK, (await ResetAsync(planned.Replace("\"from\":2", "\"from\":3", StringComparison.Ordinal))).Status);
        Assert.Equal(0, await PlaceAsync());
        Assert.Equal("empty", (await node.SendAsync("GET", "/v1/groups/movers")).Json.GetProperty("state").GetString()); // no longer paused
        await AckAsync(4);
        (await ResetAsync("""{"topic":"moves","planned":[]}""")).IsRefused(HttpStatusCode.BadRequest, "INVALID_ARGUMENT");

        async Task AckAsync(int count)
        {
            JsonElement polled = (
                await node.SendAsync("POST", "/v1/groups/movers/poll", $$"""{"topic":"moves","max":{{count}},"waitMs":5000}""")
            ).Json.GetProperty("messages");
            Assert.Equal(count, polled.GetArrayLength());
            await node.SendAsync(
                "POST",
                "/v1/groups/movers/ack",
                $$"""{"receipts":[{{string.Join(',', polled.EnumerateArray().Select(static one => one.GetProperty("receipt").GetRawText()))}}]}"""
            );
        }

        Task<RestAnswer> ResetAsync(string body) => node.SendAsync("POST", "/v1/groups/movers/reset-offsets", body);

        async Task<long> PlaceAsync() =>
            (await node.SendAsync("GET", "/v1/groups/movers")).Json.GetProperty("partitions")[0].GetProperty("committed").GetInt64();
    }

    private static IEnumerable<(string?, int)> Reasons(JsonElement answer) =>
        answer
            .GetProperty("reasons")
            .EnumerateArray()
            .Select(static reason => (reason.GetProperty("reason").GetString(), reason.GetProperty("letters").GetInt32()))
            .Order();

    private async Task<long> KeptAsync() =>
        (await node.SendAsync("GET", "/v1/reliability/stats"))
            .Json.GetProperty("topics")
            .EnumerateArray()
            .Single(static topic => topic.GetProperty("topic").GetString() == "jobs")
            .GetProperty("deadLetters")
            .GetInt64();

    private async Task<long> LettersAsync(string of = "jobs.dlq") =>
        (await node.SendAsync("GET", "/v1/dead-letters"))
            .Json.GetProperty("topics")
            .EnumerateArray()
            .Where(topic => topic.GetProperty("topic").GetString() == of)
            .Sum(static topic => topic.GetProperty("letters").GetInt64());

    private async Task<JsonElement> PlanAsync(string body)
    {
        RestAnswer planned = await node.SendAsync("POST", "/v1/redrives", body);
        Assert.True(planned.Status == HttpStatusCode.Created, planned.Json.ToString());
        return planned.Json;
    }

    /// <summary>Returns when it is over.</summary>
    private async Task<JsonElement> DoAsync(JsonElement plan)
    {
        Assert.Equal(HttpStatusCode.Accepted, (await node.SendAsync("POST", $"/v1/redrives/{plan.GetProperty("id")}/start")).Status);
        JsonElement now = default;
        await Eventually.TrueAsync(
            async () =>
                (now = (await node.SendAsync("GET", $"/v1/redrives/{plan.GetProperty("id")}")).Json).GetProperty("state").GetString()
                != "running",
            "the end of the redrive"
        );
        Assert.Equal("done", now.GetProperty("state").GetString());
        return now;
    }
}
