using System.Net;
using System.Text.Json;
using GoQueue.Server.Tests.Fixtures;

namespace GoQueue.Server.Tests.Rest;

/// <summary>Groups with members, their positions and their administration over REST.</summary>
public sealed class GroupTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private readonly TestNode node = fixture.Node;

    [Fact]
    public async Task A_member_joins_reads_commits_and_is_fenced_once_it_left()
    {
        await node.CreateTopicAsync("members", partitions: 2);
        await node.PublishAsync("members", """{"value":"x","partition":1}""");

        JsonElement joined = await CallAsync("members", "join", """{"topics":["members"],"type":"exclusive","sessionTimeoutMs":10000}""");
        (string member, int epoch) = (joined.GetProperty("member").GetString()!, joined.GetProperty("epoch").GetInt32());
        Assert.Equal(3000, joined.GetProperty("heartbeatMs").GetInt32());
        Assert.Equal(
            """[{"topic":"members","partition":0},{"topic":"members","partition":1}]""",
            joined.GetProperty("assignment").GetRawText()
        );
        JsonElement unread = (await node.SendAsync("GET", "/v1/groups/members")).Json.GetProperty("partitions");
        Assert.Equal([0L, 1L], unread.EnumerateArray().Select(partition => partition.GetProperty("lag").GetInt64()));
        string identity = $"\"member\":\"{member}\",\"epoch\":{epoch}";

        JsonElement heard = await CallAsync(
            "members",
            "heartbeat",
            $$"""{{{identity}},"owned":[{"topic":"members","partition":1},{"topic":"deleted","partition":0}]}"""
        );
        Assert.Equal(
            (epoch, 2, 0),
            (
                heard.GetProperty("epoch").GetInt32(),
                heard.GetProperty("assignment").GetArrayLength(),
                heard.GetProperty("revoke").GetArrayLength()
            )
        );
        Assert.Single((await CallAsync("members", "poll", $$"""{{{identity}}}""")).GetProperty("messages").EnumerateArray());
        await CallAsync("members", "commit", $$"""{{{identity}},"offsets":[{"topic":"members","partition":1,"offset":1}]}""");

        JsonElement group = (await node.SendAsync("GET", "/v1/groups/members")).Json;
        Assert.Equal(
            ("members", "exclusive", "stable"),
            (group.GetProperty("group").GetString(), group.GetProperty("type").GetString(), group.GetProperty("state").GetString())
        );
        Assert.Equal(member, group.GetProperty("members")[0].GetProperty("member").GetString());
        JsonElement partition = group.GetProperty("partitions")[1];
        Assert.Equal(
            (1, member, 1L, 0L, 0.0),
            (
                partition.GetProperty("partition").GetInt32(),
                partition.GetProperty("member").GetString(),
                partition.GetProperty("committed").GetInt64(),
                partition.GetProperty("lag").GetInt64(),
                partition.GetProperty("lagSeconds").GetDouble()
            )
        );
        Assert.Equal(JsonValueKind.Null, partition.GetProperty("error").ValueKind);
        Assert.Contains((await node.SendAsync("GET", "/v1/groups")).Json.GetProperty("groups").EnumerateArray(), one =>
            one.GetProperty("group").GetString() == "members"
        );

        (await node.SendAsync("DELETE", "/v1/groups/members")).IsRefused(HttpStatusCode.Conflict, "GROUP_NOT_EMPTY");
        Assert.Equal(
            HttpStatusCode.NoContent,
            (await node.SendAsync("POST", "/v1/groups/members/leave", $$"""{"member":"{{member}}"}""")).Status
        );
        foreach (
            (string call, string rest) in new[]
            {
                ("commit", ""","offsets":[{"topic":"members","partition":1,"offset":1}]"""),
                ("heartbeat", ""),
                ("poll", ""),
            }
        )
        {
            (await node.SendAsync("POST", $"/v1/groups/members/{call}", $$"""{{{identity}}{{rest}}}""")).IsRefused(
                HttpStatusCode.Conflict,
                "FENCED_MEMBER"
            );
        }

        Assert.Equal(HttpStatusCode.NoContent, (await node.SendAsync("DELETE", "/v1/groups/members")).Status);
        (await node.SendAsync("GET", "/v1/groups/members")).IsRefused(HttpStatusCode.NotFound, "UNKNOWN_GROUP");
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Members_that_join_a_new_group_all_at_once_are_all_in_it()
    {
        await node.CreateTopicAsync("crowd", partitions: 10);

        JsonElement[] joined = await Task.WhenAll(
            Enumerable.Range(0, 300).Select(_ => CallAsync("crowd", "join", """{"topics":["crowd"]}"""))
        );

        string?[] members = [.. joined.Select(one => one.GetProperty("member").GetString()).Order(StringComparer.Ordinal)];
        JsonElement group = (await node.SendAsync("GET", "/v1/groups/crowd")).Json;
        Assert.Equal(
            members,
            group
                .GetProperty("members")
                .EnumerateArray()
                .Select(member => member.GetProperty("member").GetString())
                .Order(StringComparer.Ordinal)
        );
        Assert.Equal(300, members.Distinct().Count());
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_join_that_is_repeated_with_its_id_is_answered_with_the_same_member()
    {
        await node.CreateTopicAsync("repeated", partitions: 2);
        await node.CreateTopicAsync("repeated-2");
        const string Join = """{"topics":["repeated"],"joinId":"7f6c"}""";
        JsonElement first = await CallAsync("repeated", "join", Join);

        JsonElement again = await CallAsync("repeated", "join", Join);
        JsonElement other = await CallAsync("repeated", "join", """{"topics":["repeated"]}""");
        JsonElement changed = await CallAsync("repeated", "join", """{"topics":["repeated","repeated-2"],"joinId":"7f6c"}""");

        Assert.Equal(first.GetRawText(), again.GetRawText());
        Assert.NotEqual(first.GetProperty("member").GetString(), other.GetProperty("member").GetString());
        JsonElement members = (await node.SendAsync("GET", "/v1/groups/repeated")).Json.GetProperty("members");
        Assert.Equal(
            [other.GetProperty("member").GetString(), changed.GetProperty("member").GetString()],
            members.EnumerateArray().Select(member => member.GetProperty("member").GetString())
        );
        (await node.SendAsync("POST", "/v1/groups/repeated/join", """{"topics":["repeated"],"joinId":""}""")).IsRefused(
            HttpStatusCode.BadRequest,
            "INVALID_ARGUMENT"
        );
    }

    [Fact]
    public async Task A_member_whose_answer_was_lost_gets_its_messages_again()
    {
        await node.CreateTopicAsync("resumed");
        await node.PublishAsync("resumed", """{"value":"a"}""");
        await node.PublishAsync("resumed", """{"value":"b"}""");
        JsonElement joined = await CallAsync("resumed", "join", """{"topics":["resumed"]}""");
        string identity = $"\"member\":\"{joined.GetProperty("member").GetString()}\",\"epoch\":{joined.GetProperty("epoch").GetInt32()}";
        Assert.Equal("a", await FirstAsync("")); // say it never arrives

        Assert.Equal("a", await FirstAsync(""","resume":true"""));
        await CallAsync("resumed", "commit", $$"""{{{identity}},"offsets":[{"topic":"resumed","partition":0,"offset":1}]}""");
        Assert.Equal("b", await FirstAsync(""","resume":true""")); // a loop that commits before each poll may always say it

        await node.PublishAsync("resumed", """{"value":"c"}""");
        string? received = null;
        Assert.Equal("b", await FirstAsync(""","received":"" """));
        string? kept = received;
        Assert.Equal("c", await FirstAsync($""","received":"{kept}" """));
        await CallAsync("resumed", "commit", $$"""{{{identity}},"offsets":[{"topic":"resumed","partition":0,"offset":2}]}""");
        Assert.Equal("c", await FirstAsync($""","received":"{kept}" """)); // that answer was lost

        async Task<string?> FirstAsync(string more)
        {
            JsonElement answer = await CallAsync("resumed", "poll", $$"""{{{identity}},"max":1{{more}}}""");
            received = answer.GetProperty("received").GetString();
            return Assert.Single(answer.GetProperty("messages").EnumerateArray()).GetProperty("value").GetString();
        }
    }

    [Fact]
    public async Task A_group_keeps_the_order_of_keys_when_it_was_made_so()
    {
        await node.CreateTopicAsync("keyed");
        foreach (int i in Enumerable.Range(1, 3))
        {
            await node.PublishAsync("keyed", $$"""{"key":"k","value":"{{i}}"}""");
        }

        JsonElement first = Assert.Single(
            (await CallAsync("keyed", "poll", """{"topic":"keyed","max":1,"order":"key"}""")).GetProperty("messages").EnumerateArray()
        );
        Assert.Empty((await CallAsync("keyed", "poll", """{"topic":"keyed"}""")).GetProperty("messages").EnumerateArray());
        await CallAsync("keyed", "nack", $$"""{"receipts":["{{first.GetProperty("receipt").GetString()}}"],"delayMs":0}""");
        JsonElement again = (await CallAsync("keyed", "poll", """{"topic":"keyed"}""")).GetProperty("messages");
        Assert.Equal(["1", "2", "3"], again.EnumerateArray().Select(message => message.GetProperty("value").GetString()));

        Assert.Equal("key", (await node.SendAsync("GET", "/v1/groups/keyed")).Json.GetProperty("order").GetString());
        (await node.SendAsync("POST", "/v1/groups/keyed/poll", """{"topic":"keyed","order":"none"}""")).IsRefused(
            HttpStatusCode.Conflict,
            "GROUP_TYPE_MISMATCH"
        );
        await CallAsync("one", "join", """{"topics":["keyed"],"assignor":"single"}""");
        Assert.Empty((await CallAsync("one", "join", """{"topics":["keyed"]}""")).GetProperty("assignment").EnumerateArray());
    }

    [Fact]
    public async Task A_group_is_moved_paused_and_resumed()
    {
        await node.CreateTopicAsync("moved");
        await node.PublishAsync("moved", """{"value":"x"}""");
        await node.PublishAsync("moved", """{"value":"y"}""");
        Assert.Equal(2, await CountAsync());

        Assert.Equal(
            """{"partitions":[{"partition":0,"from":0,"to":1}]}""",
            (await CallAsync("moved", "reset-offsets", """{"topic":"moved","to":1,"dryRun":true}""")).GetRawText()
        );
        foreach (
            (string target, int left) in new[]
            {
                (""" "to":"latest" """, 0),
                (""" "to":1 """, 1),
                (""" "time":"2020-01-01T00:00:00Z" """, 2),
                (""" "time":0 """, 2),
                (""" "to":"earliest" """, 2),
            }
        )
        {
            await CallAsync("moved", "reset-offsets", $$"""{"topic":"moved",{{target}}}""");
            Assert.Equal(left, await CountAsync());
        }

        await CallAsync("moved", "reset-offsets", """{"topic":"moved","to":0}""");
        Assert.Equal(HttpStatusCode.NoContent, (await node.SendAsync("POST", "/v1/groups/moved/pause", "{}")).Status);
        Assert.Equal(0, await CountAsync());
        Assert.Equal(HttpStatusCode.NoContent, (await node.SendAsync("POST", "/v1/groups/moved/pause", """{"resume":true}""")).Status);
        Assert.Equal(2, await CountAsync());

        await node.CreateTopicAsync("moved.dlq");
        await node.PublishAsync("moved.dlq", """{"value":"z"}""");
        JsonElement stats = (await node.SendAsync("GET", "/v1/reliability/stats"))
            .Json.GetProperty("topics")
            .EnumerateArray()
            .Single(one => one.GetProperty("topic").GetString() == "moved");
        Assert.Equal(
            """{"topic":"moved","ready":0,"inFlight":2,"deadLetters":1,"groups":[{"group":"moved","ready":0,"inFlight":2}]}""",
            stats.GetRawText()
        );

        async Task<int> CountAsync() =>
            (await CallAsync("moved", "poll", """{"topic":"moved"}""")).GetProperty("messages").GetArrayLength();
    }

    [Fact]
    public async Task A_commit_of_a_topic_that_was_deleted_moves_nothing_in_the_one_made_again()
    {
        await node.CreateTopicAsync("again");
        string former = (await node.ReadAsync("again")).GetProperty("topicId").GetString()!;
        await node.SendAsync("DELETE", "/v1/topics/again");
        await node.CreateTopicAsync("again");
        await node.PublishAsync("again", """{"value":"first"}""");
        await CallAsync("again", "commit", $$"""{"offsets":[{"topic":"again","partition":0,"offset":1,"topicId":"{{former}}"}]}""");
        JsonElement joined = await CallAsync("again", "join", """{"topics":["again"]}""");
        string identity = $"\"member\":\"{joined.GetProperty("member").GetString()}\",\"epoch\":{joined.GetProperty("epoch")}";
        Assert.Single((await CallAsync("again", "poll", $$"""{{{identity}}}""")).GetProperty("messages").EnumerateArray());
        (
            await node.SendAsync(
                "POST",
                "/v1/groups/again/commit",
                $$"""{{{identity}},"offsets":[{"topic":"again","partition":0,"offset":1,"topicId":"x"}]}"""
            )
        ).IsRefused(HttpStatusCode.BadRequest, "INVALID_ARGUMENT");
    }

    [Theory]
    [InlineData("join", """{"topics":["a"],"type":"both"}""", HttpStatusCode.BadRequest, "INVALID_ARGUMENT")]
    [InlineData("join", """{"type":"shared"}""", HttpStatusCode.BadRequest, "MALFORMED_REQUEST")]
    [InlineData("heartbeat", """{"member":"m","epoch":1}""", HttpStatusCode.NotFound, "UNKNOWN_GROUP")]
    [InlineData("heartbeat", """{"member":"m"}""", HttpStatusCode.BadRequest, "MALFORMED_REQUEST")]
    [InlineData("heartbeat", """{"member":"m","epoch":1,"owned":[null]}""", HttpStatusCode.BadRequest, "MALFORMED_REQUEST")]
    [InlineData("leave", """{"member":"m"}""", HttpStatusCode.NotFound, "UNKNOWN_GROUP")]
    [InlineData("commit", """{"member":"m","offsets":[]}""", HttpStatusCode.BadRequest, "INVALID_ARGUMENT")]
    [InlineData("commit", """{"offsets":[{"topic":"nothing","partition":0,"offset":0}]}""", HttpStatusCode.NotFound, "UNKNOWN_TOPIC")]
    [InlineData("commit", """{"offsets":[{"topic":"nothing","partition":0,"offset":-1}]}""", HttpStatusCode.BadRequest, "INVALID_ARGUMENT")]
    [InlineData("reset-offsets", """{"topic":"a"}""", HttpStatusCode.BadRequest, "INVALID_ARGUMENT")]
    [InlineData("reset-offsets", """{"topic":"a","to":"middle"}""", HttpStatusCode.BadRequest, "INVALID_ARGUMENT")]
    [InlineData("reset-offsets", """{"topic":"a","to":-1}""", HttpStatusCode.BadRequest, "INVALID_ARGUMENT")]
    [InlineData("reset-offsets", """{"topic":"a","to":1,"time":1}""", HttpStatusCode.BadRequest, "INVALID_ARGUMENT")]
    [InlineData("reset-offsets", """{"topic":"a","to":true}""", HttpStatusCode.BadRequest, "MALFORMED_REQUEST")]
    [InlineData("poll", """{"topic":"a","order":"age"}""", HttpStatusCode.BadRequest, "INVALID_ARGUMENT")]
    [InlineData("poll", """{"topic":"a","resume":true}""", HttpStatusCode.BadRequest, "INVALID_ARGUMENT")]
    [InlineData("poll", """{"topic":"a","received":""}""", HttpStatusCode.BadRequest, "INVALID_ARGUMENT")]
    [InlineData("pause", """{}""", HttpStatusCode.NotFound, "UNKNOWN_GROUP")]
    public async Task A_wrong_request_is_refused(string call, string body, HttpStatusCode status, string code) =>
        (await node.SendAsync("POST", $"/v1/groups/nobody/{call}", body)).IsRefused(status, code);

    private async Task<JsonElement> CallAsync(string group, string call, string body)
    {
        RestAnswer answer = await node.SendAsync("POST", $"/v1/groups/{group}/{call}", body);
        Assert.True(answer.Status == HttpStatusCode.OK, answer.Json.ToString());
        return answer.Json;
    }
}
