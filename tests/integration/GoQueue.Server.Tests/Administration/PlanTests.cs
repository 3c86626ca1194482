using System.Net;
using System.Text.Json;
using GoQueue.Contracts.V1;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Server.Tests.Grpc;

namespace GoQueue.Server.Tests.Administration;

/// <summary>Acts that people regret: shown first, then done as shown or not at all.</summary>
public sealed class PlanTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private readonly TestNode node = fixture.Node;

    /// <summary>What is there before, the act, and where to see that it was done: an answer, or one field of it.</summary>
    public static TheoryData<string[], string, string?, string> Acts =>
        new()
        {
            { [], "PATCH /v1/quotas", """{"user":"ann","publishBytesPerSecond":5}""", "/v1/quotas" },
            {
                [],
                "PATCH /v1/admin/config",
                """{"set":[{"key":"http.idle-timeout","value":"77s"}]}""",
                "/v1/admin/config?key=http.idle-timeout"
            },
            {
                [],
                "POST /v1/admin/acls",
                """{"rules":[{"user":"ann","actions":["consume"],"resource":"topic","name":"plans"}]}""",
                "/v1/admin/acls"
            },
            { ["""POST /v1/tenants {"name":"gone"}"""], "DELETE /v1/tenants/gone", null, "/v1/tenants" },
            {
                ["""POST /v1/topics {"name":"of-group","partitions":1}""", """POST /v1/groups/gone/poll {"topic":"of-group"}"""],
                "DELETE /v1/groups/gone",
                null,
                "/v1/groups"
            },
            {
                ["""POST /v1/transactions/begin {"transactionalId":"stuck"}"""],
                "POST /v1/transactions/stuck/abort",
                "{}",
                "/v1/transactions/stuck#state"
            },
            {
                [
                    """POST /v1/topics {"name":"reports","partitions":1}""",
                    """POST /v1/schedules {"topic":"reports","name":"daily","every":"1h","message":{"value":1}}""",
                ],
                "DELETE /v1/schedules/reports/daily",
                null,
                "/v1/schedules"
            },
            {
                ["""POST /v1/topics {"name":"settled","partitions":1}"""],
                "PATCH /v1/topics/settled",
                """{"settings":{"maxAttempts":9}}""",
                "/v1/topics/settled#settings"
            },
            {
                ["""POST /v1/topics {"name":"grown","partitions":1}"""],
                "POST /v1/topics/grown/partitions",
                """{"total":3}""",
                "/v1/topics/grown#partitions"
            },
            {
                ["""POST /v1/topics {"name":"emptied","partitions":1}""", """POST /v1/topics/emptied/publish {"value":1}"""],
                "DELETE /v1/topics/emptied/partitions/0/messages?before=latest",
                null,
                "/v1/topics/emptied/partitions/0/offsets#logStartOffset"
            },
            {
                ["""POST /v1/topics {"name":"of-halted","partitions":1}""", """POST /v1/groups/halted/poll {"topic":"of-halted"}"""],
                "POST /v1/groups/halted/pause",
                "{}",
                "/v1/groups/halted#state"
            },
            {
                [
                    """POST /v1/topics {"name":"later","partitions":1}""",
                    """POST /v1/topics/later/publish {"value":1,"delay":"1h","scheduleKey":"k"}""",
                ],
                "DELETE /v1/topics/later/delayed/k",
                null,
                "/v1/topics/later/delayed#count"
            },
            {
                [
                    """POST /v1/topics {"name":"sooner","partitions":1}""",
                    """POST /v1/topics/sooner/publish {"value":1,"delay":"1h","scheduleKey":"k"}""",
                ],
                "PATCH /v1/topics/sooner/delayed/k",
                """{"deliverAt":"2100-01-01T00:00:00Z"}""",
                "/v1/topics/sooner/delayed"
            },
            { [], "PATCH /v1/admin/reassignments", """{"bytesPerSecond":1048576}""", "/v1/admin/reassignments#bytesPerSecond" },
            { [], "PUT /schemas/config/plans-value", """{"compatibility":"FULL"}""", "/schemas/config/plans-value?defaultToGlobal=true" },
            {
                ["""POST /schemas/subjects/gone/versions {"schema":"\"int\""}"""],
                "DELETE /schemas/subjects/gone",
                null,
                "/schemas/subjects"
            },
        };

    [Theory]
    [MemberData(nameof(Acts))]
    public async Task An_act_is_shown_and_then_done_as_shown_or_not_at_all(string[] before, string act, string? body, string seenAt)
    {
        foreach (string call in before)
        {
            string[] parts = call.Split(' ', 3);
            RestAnswer made = await node.SendAsync(parts[0], parts[1], parts[2]);
            Assert.True((int)made.Status < 300, made.Json.ToString());
        }

        (string method, string path) = (act.Split(' ')[0], act.Split(' ')[1]);
        string was = await SeeAsync();
        path += path.Contains('?', StringComparison.Ordinal) ? '&' : '?';
        RestAnswer shown = await node.SendAsync(method, path + "dryRun=true", body);
        Assert.True(shown.Status == HttpStatusCode.OK, shown.Json.ToString());
        Assert.NotEmpty(shown.Json.GetProperty("changes").EnumerateArray());

        Assert.Equal(HttpStatusCode.PreconditionFailed, (await node.SendAsync(method, path + "plan=0123456789abcdef", body)).Status);
        Assert.Equal(was, await SeeAsync());

        RestAnswer done = await node.SendAsync(method, $"{path}plan={shown.Json.GetProperty("id").GetString()}", body);
        Assert.True((int)done.Status < 300, done.Json.ToString());
        Assert.NotEqual(was, await SeeAsync());

        async Task<string> SeeAsync()
        {
            string[] place = seenAt.Split('#');
            JsonElement answer = (await node.SendAsync("GET", place[0])).Json;
            return (place.Length == 1 ? answer : answer.GetProperty(place[1])).ToString();
        }
    }

    [Fact]
    public async Task Two_people_who_change_the_same_limit_do_not_overwrite_each_other_unseen()
    {
        const string Mine = """{"user":"bob","publishBytesPerSecond":1}""";
        string plan = (await node.SendAsync("PATCH", "/v1/quotas?dryRun=true", Mine)).Json.GetProperty("id").GetString()!;
        await node.SendAsync("PATCH", "/v1/quotas", """{"user":"bob","publishBytesPerSecond":2}""");

        (await node.SendAsync("PATCH", $"/v1/quotas?plan={plan}", Mine)).IsRefused(
            HttpStatusCode.PreconditionFailed,
            "PRECONDITION_FAILED"
        );

        JsonElement change = Assert.Single(
            (await node.SendAsync("PATCH", "/v1/quotas?dryRun=true", Mine)).Json.GetProperty("changes").EnumerateArray()
        );
        Assert.Equal(("2", "1"), (change.GetProperty("from").GetString(), change.GetProperty("to").GetString()));
    }

    [Fact]
    public async Task Limits_that_several_people_set_at_one_time_all_hold()
    {
        string[] limits = ["publishBytesPerSecond", "readBytesPerSecond", "requestsPerSecond"];
        await Task.WhenAll(limits.Select(limit => node.SendAsync("PATCH", "/v1/quotas", $$"""{"user":"cat","{{limit}}":9}""")));

        JsonElement cat = (await node.SendAsync("GET", "/v1/quotas"))
            .Json.GetProperty("quotas")
            .EnumerateArray()
            .Single(static quota => quota.GetProperty("user").GetString() == "cat");
        Assert.All(limits, limit => Assert.Equal(9, cat.GetProperty(limit).GetInt64()));
    }

    [Theory]
    [InlineData("dry-run=true")]
    [InlineData("dryrun=true")]
    [InlineData("dry_run=1")]
    [InlineData("dryRun=yes")]
    [InlineData("dryRun=true&plan=0123456789abcdef")]
    public async Task Whoever_wrote_a_dry_run_wrongly_does_not_get_the_act(string query)
    {
        await node.SendAsync("POST", "/v1/topics", """{"name":"careful","partitions":1}""");
        await node.SendAsync("POST", "/v1/groups/careful/poll", """{"topic":"careful"}""");
        (await node.SendAsync("DELETE", $"/v1/groups/careful?{query}")).IsRefused(HttpStatusCode.BadRequest, "INVALID_ARGUMENT");
        (await node.SendAsync("DELETE", $"/v1/topics/careful?{query}")).IsRefused(HttpStatusCode.BadRequest, "INVALID_ARGUMENT");
        Assert.Equal(HttpStatusCode.OK, (await node.SendAsync("GET", "/v1/groups/careful")).Status);
    }

    [Fact]
    public async Task What_is_shown_of_a_topic_names_each_setting_and_the_keys_that_move()
    {
        await node.SendAsync("POST", "/v1/topics", """{"name":"told","partitions":1}""");

        Assert.Equal(
            ["maxAttempts of told: 3 > 9", "priorityUnit of told: bytes > messages"],
            Told(
                await node.SendAsync(
                    "PATCH",
                    "/v1/topics/told?dryRun=true",
                    """{"settings":{"priorityUnit":"messages","maxAttempts":9,"visibilityMs":30000}}"""
                )
            )
        );
        Assert.Equal(
            [
                "key share of told/0: 100 % > 50 %",
                "replicas of told/1:  > node-1",
                "leader of told/1:  > node-1",
                "key share of told/1:  > 50 %",
            ],
            Told(await node.SendAsync("POST", "/v1/topics/told/partitions?dryRun=true", """{"total":2}"""))
        );
        (await node.SendAsync("POST", "/v1/topics/told/partitions?dryRun=true", """{"total":1}""")).IsRefused(
            HttpStatusCode.BadRequest,
            "INVALID_PARTITION_COUNT"
        );
        (await node.SendAsync("PATCH", "/v1/topics/told?dryRun=true", """{"settings":{"maxAttempts":0}}""")).IsRefused(
            HttpStatusCode.BadRequest,
            "INVALID_CONFIGURATION"
        );

        static IEnumerable<string> Told(RestAnswer plan) =>
            plan
                .Json.GetProperty("changes")
                .EnumerateArray()
                .Select(static change => $"{change.GetProperty("what")}: {Text(change, "from")} > {Text(change, "to")}");
        static string? Text(JsonElement change, string name) =>
            change.TryGetProperty(name, out JsonElement value) ? value.GetString() : null;
    }

    [Fact]
    public async Task Messages_that_came_after_the_look_are_not_deleted_with_those_that_were_shown()
    {
        const string Everything = "/v1/topics/busy/partitions/0/messages?before=latest&";
        await node.SendAsync("POST", "/v1/topics", """{"name":"busy","partitions":1}""");
        await node.SendAsync("POST", "/v1/topics/busy/publish", """{"value":1}""");
        string plan = (await node.SendAsync("DELETE", Everything + "dryRun=true")).Json.GetProperty("id").GetString()!;
        await node.SendAsync("POST", "/v1/topics/busy/publish", """{"value":2}""");

        (await node.SendAsync("DELETE", $"{Everything}plan={plan}")).IsRefused(HttpStatusCode.PreconditionFailed, "PRECONDITION_FAILED");

        JsonElement one = Assert.Single(
            (await node.SendAsync("DELETE", "/v1/topics/busy/partitions/0/messages?before=1&dryRun=true"))
                .Json.GetProperty("changes")
                .EnumerateArray()
        );
        Assert.Equal(
            ("messages of busy/0 before offset 1", "1"),
            (one.GetProperty("what").GetString(), one.GetProperty("from").GetString())
        );
        (await node.SendAsync("DELETE", "/v1/topics/busy/partitions/0/messages?before=9&dryRun=true")).IsRefused(
            HttpStatusCode.RequestedRangeNotSatisfiable,
            "OFFSET_OUT_OF_RANGE"
        );
    }

    [Theory]
    [InlineData("balance-leaders", "{}")]
    [InlineData("transfer-controller", """{"node":"node-1"}""")]
    [InlineData("brokers/node-1/undrain", "{}")]
    [InlineData("brokers/node-1/promote", "{}")]
    public async Task Where_everything_is_as_wanted_the_plan_is_empty(string act, string body)
    {
        RestAnswer plan = await node.SendAsync("POST", $"/v1/admin/{act}?dryRun=true", body);
        Assert.True(plan.Status == HttpStatusCode.OK, plan.Json.ToString());
        Assert.Empty(plan.Json.GetProperty("changes").EnumerateArray());
        (await node.SendAsync("POST", "/v1/admin/transfer-controller?dryRun=true", """{"node":"n9"}""")).IsRefused(
            HttpStatusCode.NotFound,
            "UNKNOWN_NODE"
        );
    }

    [Fact]
    public async Task A_key_that_somebody_has_rotated_is_not_rotated_again_by_an_old_plan()
    {
        string id = (await node.SendAsync("POST", "/v1/admin/keys", """{"user":"rob","roles":["viewer"]}"""))
            .Json.GetProperty("key")
            .GetProperty("id")
            .GetString()!;
        string plan = (await node.SendAsync("POST", $"/v1/admin/keys/{id}/rotate?dryRun=true", "{}")).Json.GetProperty("id").GetString()!;
        Assert.Equal(1, await CountAsync());

        Assert.Equal(HttpStatusCode.Created, (await node.SendAsync("POST", $"/v1/admin/keys/{id}/rotate?plan={plan}", "{}")).Status);
        (await node.SendAsync("POST", $"/v1/admin/keys/{id}/rotate?plan={plan}", "{}")).IsRefused(
            HttpStatusCode.PreconditionFailed,
            "PRECONDITION_FAILED"
        );
        Assert.Equal(2, await CountAsync());

        async Task<int> CountAsync() =>
            (await node.SendAsync("GET", "/v1/admin/keys"))
                .Json.GetProperty("keys")
                .EnumerateArray()
                .Count(static key => key.GetProperty("user").GetString() == "rob");
    }

    [Theory]
    [InlineData("POST /v1/topics?dryRun=true", """{"name":"unmade","partitions":1}""")]
    [InlineData("DELETE /v1/topics/kept?plan=0123456789abcdef", null)]
    public async Task A_call_without_a_dry_run_does_nothing_when_it_is_asked_for_one(string call, string? body)
    {
        await node.SendAsync("POST", "/v1/topics", """{"name":"kept","partitions":1}""");
        string was = (await node.SendAsync("GET", "/v1/topics")).Json.ToString();

        (await node.SendAsync(call.Split(' ')[0], call.Split(' ')[1], body)).IsRefused(HttpStatusCode.BadRequest, "INVALID_ARGUMENT");

        Assert.Equal(was, (await node.SendAsync("GET", "/v1/topics")).Json.ToString());
    }

    [Fact]
    public async Task A_topic_that_somebody_has_changed_is_not_deleted_as_it_was_looked_at()
    {
        await node.SendAsync("POST", "/v1/topics", """{"name":"changed","partitions":1}""");
        string version = (await node.SendAsync("DELETE", "/v1/topics/changed?dryRun=true")).Json.GetProperty("version").ToString();
        await node.SendAsync("PATCH", "/v1/topics/changed", """{"settings":{"maxAttempts":4}}""");

        (await node.SendAsync("DELETE", $"/v1/topics/changed?expectedVersion={version}")).IsRefused(
            HttpStatusCode.PreconditionFailed,
            "PRECONDITION_FAILED"
        );
        (await node.SendAsync("DELETE", "/v1/topics/changed", ifMatch: $"\"{version}\"")).IsRefused(
            HttpStatusCode.PreconditionFailed,
            "PRECONDITION_FAILED"
        );

        version = (await node.SendAsync("GET", "/v1/topics/changed")).Json.GetProperty("version").ToString();
        Assert.Equal(HttpStatusCode.NoContent, (await node.SendAsync("DELETE", "/v1/topics/changed", ifMatch: $"\"{version}\"")).Status);
    }

    [Fact]
    public async Task Over_grpc_it_is_the_same_plan()
    {
        using GrpcWireClient client = new(new Uri($"http://{node.Host.Addresses.Grpc}"));
        TenantsSetQuotaRequest request = new()
        {
            Quota = new Quota { User = "dan", PublishBytesPerSecond = 3 },
            DryRun = true,
        };
        TenantsSetQuotaResponse shown = TenantsSetQuotaResponse.Parser.ParseFrom(
            Assert.Single((await client.CallAsync("/goqueue.v1.Tenants/SetQuota", request)).Messages)
        );
        Assert.Equal((null, "3"), (shown.Quota, Assert.Single(shown.Plan.Changes).To));

        RestAnswer done = await node.SendAsync("PATCH", $"/v1/quotas?plan={shown.Plan.Id}", """{"user":"dan","publishBytesPerSecond":3}""");
        Assert.Equal((HttpStatusCode.OK, 3), (done.Status, done.Json.GetProperty("publishBytesPerSecond").GetInt32()));
        GrpcAnswer stale = await client.CallAsync(
            "/goqueue.v1.Tenants/SetQuota",
            new TenantsSetQuotaRequest { Quota = request.Quota, Plan = shown.Plan.Id }
        );
        Assert.Equal("PRECONDITION_FAILED", stale.ErrorName);
    }
}
