using System.Text.Json;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Kafka.Groups;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Records;
using GoQueue.Kafka.Security;
using GoQueue.Kafka.Topics;
using GoQueue.Server.Tests.Access.Matrix;
using GoQueue.Testing;

namespace GoQueue.Server.Tests.Access;

/// <summary>Requests whose effect reaches a resource that they do not name, and marks that only the broker may write.</summary>
[Trait("Speed", "Slow")]
public sealed class EffectTests(TenantCluster cluster) : SceneTests(cluster), IClassFixture<TenantCluster>
{
    [Fact]
    public async Task A_consumer_repeats_its_declaration_but_needs_the_alter_permission_to_change_it()
    {
        await using Scene scene = await Cluster.DefaultScene().WithAsync("topic", "newGroup");
        const string Declared = """{"settings":{"topics":["$topic"],"maxAttempts":3}}""";
        const string Changed = """{"settings":{"topics":["$topic"],"maxAttempts":4}}""";

        Assert.Null(await ErrorAsync(Cluster.Keys[Roles.Consumer], scene, "PUT", "/v1/groups/$newGroup", Declared));
        Assert.Null(await ErrorAsync(Cluster.Keys[Roles.Consumer], scene, "PUT", "/v1/groups/$newGroup", Declared));
        Assert.Equal(Reply.Denied, await ErrorAsync(Cluster.Keys[Roles.Consumer], scene, "PUT", "/v1/groups/$newGroup", Changed));
        Assert.Null(await ErrorAsync(Cluster.Keys[Roles.Operator], scene, "PUT", "/v1/groups/$newGroup", Changed));
    }

    [Theory]
    [InlineData("PUT")]
    [InlineData("PATCH")]
    public async Task The_settings_of_an_undeclared_group_need_rights_on_the_topics_that_it_has_read(string method)
    {
        await using Scene scene = await Cluster.DefaultScene().WithAsync("group");
        string key = await DeniedKeyAsync(scene, scene["topic"], "operator", "consumer");

        Reply reply = await SendAsync(key, scene, method, "/v1/groups/$group", """{"settings":{"filter":"false"}}""");

        Assert.Equal(Reply.Denied, reply.Error);
        Assert.DoesNotContain(scene["topic"], reply.Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("reset-offsets", """{"topic":"$topic","to":"latest"}""")]
    [InlineData("purge", """{"topic":"$topic"}""")]
    public async Task The_describe_permission_on_a_topic_does_not_allow_moving_offsets_in_it(string call, string body)
    {
        await using Scene scene = await Cluster.DefaultScene().WithAsync("topic", "idleGroup");
        string user = $"user-{scene.Number}";
        string key = await Node.CreateKeyAsync(user, "viewer");
        await Node.AddRuleAsync($$"""{"user":"{{user}}","actions":["alter"],"resource":"group","name":"{{scene["idleGroup"]}}"}""");

        Assert.Equal(Reply.Denied, await ErrorAsync(key, scene, "POST", $"/v1/groups/$idleGroup/{call}", body));
        await Node.AddRuleAsync($$"""{"user":"{{user}}","actions":["consume"],"resource":"topic","name":"{{scene["topic"]}}"}""");
        Assert.Null(await ErrorAsync(key, scene, "POST", $"/v1/groups/$idleGroup/{call}", body));
    }

    [Fact]
    public async Task The_create_permission_does_not_allow_naming_the_dead_letter_topic_of_another_topic()
    {
        await using Scene scene = await Cluster.DefaultScene().WithAsync("topic", "newTopic", "newGroup");
        string user = $"user-{scene.Number}";
        string key = await Node.CreateKeyAsync(user, "viewer");
        await RunAsync(scene, "POST", "/v1/topics", """{"name":"$newTopic","partitions":1}""");
        await Node.AddRuleAsync($$"""{"user":"{{user}}","actions":["all"],"resource":"group","name":"{{scene["newGroup"]}}"}""");
        await Node.AddRuleAsync($$"""{"user":"{{user}}","actions":["all"],"resource":"topic","name":"{{scene["newTopic"]}}"}""");
        await Node.AddRuleAsync($$"""{"user":"{{user}}","actions":["create"],"resource":"topic","name":"*"}""");

        Assert.Equal(Reply.Denied, await DeclareAsync("$topic.dlq"));
        Assert.Null(await DeclareAsync("unused-$topic.dlq"));

        Task<string?> DeclareAsync(string target) =>
            ErrorAsync(
                key,
                scene,
                "PUT",
                "/v1/groups/$newGroup",
                $$$"""{"settings":{"topics":["$newTopic"],"deadLetterTopic":"{{{target}}}"}}"""
            );
    }

    [Fact]
    public async Task An_operator_cannot_route_dead_letters_or_restore_a_topic_to_a_name_that_it_may_read()
    {
        await using Scene scene = await Cluster.DefaultScene().WithAsync("group", "deletedTopic");
        string key = await Node.CreateKeyAsync("curious", "operator");
        await Node.AddRuleAsync("""{"user":"curious","actions":["consume"],"resource":"topic","name":"curious-*"}""");

        Assert.Equal(
            Reply.Denied,
            await ErrorAsync(key, scene, "PATCH", "/v1/groups/$group", """{"settings":{"deadLetterTopic":"curious-a.dlq"}}""")
        );
        Assert.Equal(
            Reply.Denied,
            await ErrorAsync(key, scene, "POST", "/v1/deleted-topics/$deletedTopic/restore", """{"newTopic":"curious-b"}""")
        );
        Assert.Null(await ErrorAsync(key, scene, "PATCH", "/v1/groups/$group", """{"settings":{"deadLetterTopic":"other.dlq"}}"""));
    }

    [Fact]
    public async Task A_poll_of_an_undeclared_topic_locks_the_owner_out_of_a_group_only_under_a_deny_ACL()
    {
        await using Scene scene = await Cluster.DefaultScene().WithAsync("topic", "newTopic", "newGroup");
        const string Change = """{"settings":{"maxAttempts":5}}""";
        string user = $"user-{scene.Number}";
        string key = await Node.CreateKeyAsync(user);
        await Node.AddRuleAsync($$"""{"user":"{{user}}","actions":["all"],"resource":"topic","name":"{{scene["newTopic"]}}"}""");
        await Node.AddRuleAsync($$"""{"user":"{{user}}","actions":["all"],"resource":"group","name":"{{scene["newGroup"]}}"}""");
        await RunAsync(scene, "POST", "/v1/topics", """{"name":"$newTopic","partitions":1}""");
        Assert.Null(await ErrorAsync(key, scene, "PUT", "/v1/groups/$newGroup", """{"settings":{"topics":["$newTopic"]}}"""));
        await RunAsync(scene, "POST", "/v1/topics/$topic/publish", """{"value":"a"}""");
        JsonElement polled = await RunAsync(scene, "POST", "/v1/groups/$newGroup/poll", """{"topic":"$topic","max":1,"waitMs":20000}""");
        JsonElement receipt = polled.GetProperty("messages")[0].GetProperty("receipt");
        await RunAsync(scene, "POST", "/v1/groups/$newGroup/ack", $$"""{"receipts":["{{receipt}}"]}""");

        Assert.Null(await ErrorAsync(key, scene, "PATCH", "/v1/groups/$newGroup", Change));
        Assert.Null(await ErrorAsync(key, scene, "POST", "/v1/groups/$newGroup/pause", "{}"));
        Reply plan = await SendAsync(key, scene, "DELETE", "/v1/groups/$newGroup?dryRun=true");
        Assert.Null(plan.Error);
        Assert.DoesNotContain($" {scene["topic"]}", plan.Text, StringComparison.Ordinal);
        Assert.Equal(Reply.Denied, await ErrorAsync(key, scene, "PATCH", "/v1/groups/$newGroup", """{"settings":{"filter":"false"}}"""));
        await DeniedKeyAsync(scene, scene["topic"]);
        Assert.Equal(Reply.Denied, await ErrorAsync(key, scene, "DELETE", "/v1/groups/$newGroup"));
    }

    [Fact]
    public async Task A_poll_of_an_undeclared_topic_adds_no_source_to_the_dead_letter_topic_of_a_group()
    {
        await using Scene scene = await Cluster.DefaultScene().WithAsync("topic", "newTopic", "newGroup");
        string user = $"user-{scene.Number}";
        string key = await Node.CreateKeyAsync(user, "operator");
        await Node.AddRuleAsync($$"""{"user":"{{user}}","actions":["consume"],"resource":"topic","name":"{{scene["newTopic"]}}*"}""");
        await RunAsync(scene, "POST", "/v1/topics", """{"name":"$newTopic","partitions":1}""");
        Assert.Equal(Reply.Denied, await DeclareAsync("[]"));
        Assert.Null(await DeclareAsync("""["$newTopic"]"""));
        Assert.Equal(Reply.Denied, await DeclareAsync("[]"));

        await RunAsync(scene, "POST", "/v1/topics/$topic/publish", $$"""{"value":"{{Scene.Secret}}"}""");
        JsonElement polled = await RunAsync(scene, "POST", "/v1/groups/$newGroup/poll", """{"topic":"$topic","max":1,"waitMs":20000}""");
        JsonElement receipt = polled.GetProperty("messages")[0].GetProperty("receipt");
        await RunAsync(scene, "POST", "/v1/groups/$newGroup/reject", $$"""{"receipts":["{{receipt}}"]}""");

        await Eventually.TrueAsync(() => HasSecretAsync("$topic.dlq"), "the message is in the default dead-letter topic");
        Assert.False(await HasSecretAsync("$newTopic-own.dlq"));

        Task<string?> DeclareAsync(string topics) =>
            ErrorAsync(
                key,
                scene,
                "PUT",
                "/v1/groups/$newGroup",
                $$$"""{"settings":{"topics":{{{topics}}},"deadLetterTopic":"$newTopic-own.dlq"}}"""
            );

        async Task<bool> HasSecretAsync(string topic) =>
            (await SendAsync(Node.AdminKey, scene, "GET", $"/v1/topics/{topic}/partitions/0/messages")).Text.Contains(
                Scene.Secret,
                StringComparison.Ordinal
            );
    }

    [Fact]
    public async Task A_trace_omits_a_group_on_which_the_caller_has_no_permission()
    {
        await using Scene scene = await Cluster.DefaultScene().WithAsync("newTopic", "newGroup");
        string user = $"user-{scene.Number}";
        string key = await Node.CreateKeyAsync(user);
        await Node.AddRuleAsync($$"""{"user":"{{user}}","actions":["consume"],"resource":"topic","name":"{{scene["newTopic"]}}"}""");
        await RunAsync(scene, "POST", "/v1/topics", """{"name":"$newTopic","partitions":1,"tracing":"100%"}""");
        await RunAsync(scene, "POST", "/v1/topics/$newTopic/publish", """{"key":"traced-key","value":"a"}""");
        await RunAsync(scene, "POST", "/v1/groups/$newGroup/poll", """{"topic":"$newTopic","waitMs":20000}""");
        await Eventually.TrueAsync(() => ShowsAsync(Cluster.Keys[Roles.Consumer], scene["newGroup"]), "the lease is traced");

        Assert.Equal((true, false), (await ShowsAsync(key, "traced-key"), await ShowsAsync(key, scene["newGroup"])));

        async Task<bool> ShowsAsync(string caller, string text) =>
            (await SendAsync(caller, scene, "GET", "/v1/traces/search?topic=$newTopic")).Text.Contains(text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_new_dead_letter_topic_does_not_show_the_redrives_of_a_deleted_namesake()
    {
        await using Scene scene = await Cluster.DefaultScene().WithAsync("deadLetters");
        string path = $"/v1/redrives/{(await RunAsync(scene, "POST", "/v1/redrives", """{"topic":"$deadLetters"}""")).GetProperty("id")}";
        Assert.Null(await ErrorAsync(Cluster.Keys[Roles.Consumer], scene, "GET", path));

        await RunAsync(scene, "DELETE", "/v1/topics/$deadLetters?now=true");
        await RunAsync(scene, "POST", "/v1/topics", """{"name":"$deadLetters","partitions":1}""");

        Assert.Equal("UNKNOWN_JOB", await ErrorAsync(Cluster.Keys[Roles.Consumer], scene, "GET", path));
        Assert.Null(await ErrorAsync(Node.AdminKey, scene, "GET", path));
    }

    [Fact]
    public async Task Cluster_health_lists_a_deny_ACL_for_a_tenant_that_does_not_exist()
    {
        await using Scene scene = Cluster.DefaultScene();
        long id = await Node.AddRuleAsync("""{"user":"unused","deny":true,"actions":["consume"],"resource":"topic","name":"acm/orders"}""");

        Assert.Contains(
            $"{id} deny nothing",
            (await SendAsync(Node.AdminKey, scene, "GET", "/v1/admin/health")).Text,
            StringComparison.Ordinal
        );
        await RunAsync(scene, "DELETE", $"/v1/admin/acls/{id}");
    }

    [Fact]
    public async Task A_new_topic_does_not_show_the_traces_of_a_deleted_namesake()
    {
        await using Scene scene = await Cluster.DefaultScene().WithAsync("newTopic");
        const string Create = """{"name":"$newTopic","partitions":1,"tracing":"100%"}""";
        await RunAsync(scene, "POST", "/v1/topics", Create);
        await RunAsync(scene, "POST", "/v1/topics/$newTopic/publish", """{"key":"former-key","value":"a"}""");
        await Eventually.TrueAsync(ShowsKeyAsync, "the trace is written");

        await RunAsync(scene, "DELETE", "/v1/topics/$newTopic?now=true");
        await RunAsync(scene, "POST", "/v1/topics", Create);

        Assert.False(await ShowsKeyAsync());

        async Task<bool> ShowsKeyAsync() =>
            (await SendAsync(Cluster.Keys[Roles.Consumer], scene, "GET", "/v1/traces/search?topic=$newTopic")).Text.Contains(
                "former-key",
                StringComparison.Ordinal
            );
    }

    [Fact]
    public async Task A_user_of_the_default_tenant_cannot_have_the_name_of_another_tenant_s_user()
    {
        await using Scene scene = Cluster.DefaultScene();
        string key = await Node.CreateKeyAsync($"ci{scene.Number}/job", "viewer");
        Assert.Null(await ErrorAsync(key, scene, "GET", "/v1/topics"));

        await RunAsync(scene, "POST", "/v1/tenants", $$"""{"name":"ci{{scene.Number}}"}""");

        Assert.Equal("UNAUTHENTICATED", await ErrorAsync(key, scene, "GET", "/v1/topics"));
        Assert.Equal(
            "INVALID_ARGUMENT",
            await ErrorAsync(Node.AdminKey, scene, "POST", "/v1/admin/keys", $$"""{"user":"ci{{scene.Number}}/other"}""")
        );
    }

    [Theory]
    [InlineData("PATCH", "/v1/topics/$topic", """{"unset":[null]}""", "INVALID_CONFIGURATION")]
    [InlineData("POST", "/v1/groups/$group/reset-offsets", """{"topic":"$topic","planned":[null]}""", "INVALID_ARGUMENT")]
    public async Task A_null_in_a_list_is_rejected(string method, string path, string body, string error)
    {
        await using Scene scene = await Cluster.DefaultScene().WithAsync("group");
        Assert.Equal(error, await ErrorAsync(Node.AdminKey, scene, method, path, body));
    }

    [Fact]
    public async Task A_deny_ACL_follows_messages_into_a_named_dead_letter_topic_and_outlives_the_group()
    {
        await using Scene scene = await Cluster.DefaultScene().WithAsync("receipt", "newTopic");
        await RunAsync(scene, "PATCH", "/v1/groups/$group", """{"settings":{"deadLetterTopic":"$newTopic.dlq"}}""");
        await RunAsync(scene, "POST", "/v1/groups/$group/reject", """{"receipts":["$receipt"]}""");
        const string Read = "/v1/topics/$newTopic.dlq/partitions/0/messages";
        await Eventually.TrueAsync(
            async () => (await SendAsync(Node.AdminKey, scene, "GET", Read)).Text.Contains(Scene.Secret, StringComparison.Ordinal),
            "the message is dead-lettered"
        );
        await RunAsync(scene, "DELETE", "/v1/groups/$group");

        Assert.Equal(Reply.Denied, await ErrorAsync(await DeniedKeyAsync(scene, scene["topic"], "consumer"), scene, "GET", Read));
        Assert.Null(await ErrorAsync(Cluster.Keys[Roles.Consumer], scene, "GET", Read));
        JsonElement plan = await RunAsync(scene, "POST", "/v1/redrives", """{"topic":"$newTopic.dlq"}""");
        Assert.Equal(scene["topic"], plan.GetProperty("targets")[0].GetProperty("topic").GetString());
    }

    [Fact]
    public async Task A_redrive_or_restore_to_another_topic_needs_the_same_deny_ACLs_there()
    {
        await using Scene scene = await Cluster.DefaultScene().WithAsync("deadLetters", "deletedTopic", "newTopic");
        await DeniedKeyAsync(scene, scene["topic"]);
        await DeniedKeyAsync(scene, scene["deletedTopic"]);
        (string Path, string Body)[] copies =
        [
            ("/v1/deleted-topics/$deletedTopic/restore", """{"newTopic":"$newTopic"}"""),
            ("/v1/redrives", """{"topic":"$deadLetters","targetTopic":"$newTopic"}"""),
        ];

        foreach ((string path, string body) in copies)
        {
            Assert.Equal(Reply.Denied, await ErrorAsync(Node.AdminKey, scene, "POST", path, body));
        }

        await DeniedKeyAsync(scene, scene["newTopic"]);
        foreach ((string path, string body) in copies)
        {
            Assert.Null(await ErrorAsync(Node.AdminKey, scene, "POST", path, body));
        }
    }

    [Fact]
    public async Task A_running_redrive_to_another_topic_fails_when_a_deny_ACL_is_added_to_its_source()
    {
        await using Scene scene = await Cluster.DefaultScene().WithAsync("deadLetters", "newTopic");
        await RunAsync(scene, "POST", "/v1/topics", """{"name":"$newTopic","partitions":1}""");
        JsonElement plan = await RunAsync(
            scene,
            "POST",
            "/v1/redrives",
            """{"topic":"$deadLetters","targetTopic":"$newTopic","rate":0.02}"""
        );
        string path = $"/v1/redrives/{plan.GetProperty("id")}";
        await RunAsync(scene, "POST", $"{path}/start", "{}");

        await DeniedKeyAsync(scene, scene["topic"]);

        await Eventually.TrueAsync(
            async () => (await RunAsync(scene, "GET", path)).GetProperty("state").GetString() == "failed",
            "the redrive fails"
        );
        Assert.Contains("deny ACL", (await RunAsync(scene, "GET", path)).GetProperty("error").GetString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_user_cannot_remove_a_member_that_consumes_a_denied_topic()
    {
        await using Scene scene = await Cluster.DefaultScene().WithAsync("member");
        string key = await DeniedKeyAsync(scene, scene["topic"], "operator", "consumer");
        const string Leave = """{"member":"$member"}""";

        Assert.Equal(Reply.Denied, await ErrorAsync(key, scene, "POST", "/v1/groups/$memberGroup/leave", Leave));
        Assert.Null(await ErrorAsync(Cluster.Outsider, scene, "POST", "/v1/groups/$memberGroup/leave", Leave));
    }

    [Fact]
    public async Task A_producer_reads_the_message_of_a_schedule_only_if_it_wrote_the_message()
    {
        await using Scene scene = await Cluster.DefaultScene().WithAsync("topic", "schedule");
        string producer = await Node.CreateKeyAsync($"user-{scene.Number}", "producer");
        string reader = await Node.CreateKeyAsync($"reader-{scene.Number}", "producer", "consumer");
        const string Route = "/v1/schedules/$topic/$schedule";
        await using GoQueue.Client.GoQueueClient client = Node.Connect(producer);

        Assert.Null((await client.Schedules.GetAsync(scene["topic"], scene["schedule"])).Message);
        Assert.DoesNotContain(Scene.Secret, (await SendAsync(producer, scene, "GET", Route)).Text, StringComparison.Ordinal);
        Assert.Contains(Scene.Secret, (await SendAsync(reader, scene, "GET", Route)).Text, StringComparison.Ordinal);

        Assert.Null(await ErrorAsync(producer, scene, "PUT", Route, """{"every":"1d","message":{"value":"replaced"}}"""));
        Assert.Contains("replaced", (await SendAsync(producer, scene, "GET", Route)).Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("default", "orders", "ada")]
    [InlineData("acme", "acme/orders", "ada")]
    [InlineData("default", "acme/orders", "default/ada")]
    public void The_author_of_a_schedule_differs_from_a_namesake_in_another_tenant(string tenant, string topic, string author) =>
        Assert.Equal(author, GoQueue.Server.Api.Schedules.ScheduleAccess.AuthorOf(new() { User = "ada", Tenant = tenant }, topic));

    [Fact]
    public async Task A_user_cannot_replace_a_member_that_consumes_a_denied_topic()
    {
        await using Scene scene = await Cluster.DefaultScene().WithAsync("topic", "newTopic", "newGroup");
        string key = await DeniedKeyAsync(scene, scene["topic"], "consumer");
        const string Join = "/v1/groups/$newGroup/join";
        await RunAsync(scene, "POST", "/v1/topics", """{"name":"$newTopic","partitions":1}""");
        await RunAsync(scene, "POST", Join, """{"topics":["$topic"],"instanceId":"one","joinId":"first"}""");
        Request[] requests =
        [
            Build(scene, "POST", Join, """{"topics":["$newTopic"],"instanceId":"one"}"""),
            Build(scene, "POST", Join, """{"topics":["$newTopic"],"joinId":"first"}"""),
            KafkaCall.Of<ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse>(
                new()
                {
                    Group = scene["newGroup"],
                    MemberId = "first",
                    Epoch = -1,
                }
            ),
            KafkaCall.Of<JoinGroupRequest, JoinGroupResponse>(
                new()
                {
                    Group = scene["newGroup"],
                    MemberId = "",
                    InstanceId = "one",
                    SessionMillis = 30_000,
                    ProtocolType = "consumer",
                    Offers = [new() { Name = "range", Metadata = ResponseWriter.Pack(new Subscription { Topics = [scene["newTopic"]] }) }],
                }
            ),
        ];

        foreach (Request request in requests)
        {
            Assert.Equal(Reply.Denied, (await request.SendAsync(Node, key)).Error);
        }
    }

    [Fact]
    public async Task A_Kafka_client_that_is_denied_only_consume_cannot_remove_a_member_and_is_audited()
    {
        await using Scene scene = await Cluster.DefaultScene().WithAsync("topic", "newGroup");
        string user = $"user-{scene.Number}";
        string topic = scene["topic"];
        await Node.AddRuleAsync($$"""{"user":"{{user}}","deny":true,"actions":["consume"],"resource":"topic","name":"{{topic}}"}""");
        string key = await Node.CreateKeyAsync(user, "operator", "consumer");
        await RunAsync(scene, "POST", "/v1/groups/$newGroup/join", """{"topics":["$topic"],"joinId":"first"}""");
        ConsumerGroupHeartbeatRequest leave = new()
        {
            Group = scene["newGroup"],
            MemberId = "first",
            Epoch = -1,
        };

        Reply reply = await KafkaCall.Of<ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse>(leave).SendAsync(Node, key);

        Assert.Equal(Reply.Denied, reply.Error);
        await Eventually.TrueAsync(
            () => Node.AuditLines().Any(line => line.Contains($"{topic}\"],\"result\":\"denied\"", StringComparison.Ordinal)),
            "the denial is audited"
        );
    }

    [Fact]
    public async Task A_redrive_follows_a_copied_source_header_only_to_a_real_or_named_source()
    {
        await using Scene scene = await Cluster.DefaultScene().WithAsync("deadLetters", "newTopic");
        await RunAsync(scene, "POST", "/v1/topics", """{"name":"$newTopic","partitions":1}""");
        await RunAsync(
            scene,
            "POST",
            "/v1/topics/$deadLetters/publish",
            """{"value":"a","headers":{"goqueue-dlq-source":"$newTopic/0/0"}}"""
        );
        await RunAsync(scene, "POST", "/v1/topics/$deadLetters/publish", """{"value":"a","headers":{"goqueue-dlq-source":"$topic/0/0"}}""");

        JsonElement all = await RunAsync(scene, "POST", "/v1/redrives", """{"topic":"$deadLetters"}""");
        JsonElement named = await RunAsync(scene, "POST", "/v1/redrives", """{"topic":"$deadLetters","source":"$newTopic"}""");

        Assert.Equal((scene["topic"], 5), TargetOf(all));
        Assert.Equal((scene["newTopic"], 1), TargetOf(named));

        static (string?, int) TargetOf(JsonElement plan) =>
            (
                Assert.Single(plan.GetProperty("targets").EnumerateArray()).GetProperty("topic").GetString(),
                plan.GetProperty("letters").GetInt32()
            );
    }

    [Fact]
    public async Task A_result_needs_the_consume_permission_on_its_group()
    {
        await using Scene scene = await Cluster.DefaultScene().WithAsync("newTopic", "newGroup");
        await RunAsync(scene, "POST", "/v1/topics", """{"name":"$newTopic","partitions":1,"jobHistoryMs":3600000}""");
        await RunAsync(scene, "POST", "/v1/topics/$newTopic/publish", """{"value":"a","messageId":"a"}""");
        JsonElement polled = await RunAsync(scene, "POST", "/v1/groups/$newGroup/poll", """{"topic":"$newTopic","waitMs":30000}""");
        string? receipt = polled.GetProperty("messages")[0].GetProperty("receipt").GetString();
        await RunAsync(scene, "POST", "/v1/groups/$newGroup/ack", $$"""{"receipts":["{{receipt}}"],"result":"classified"}""");
        string user = $"user-{scene.Number}";
        await Node.AddRuleAsync(
            $$"""{"user":"{{user}}","deny":true,"actions":["consume"],"resource":"group","name":"{{scene["newGroup"]}}"}"""
        );
        string key = await Node.CreateKeyAsync(user, ["consumer"]);

        foreach (
            string path in (string[])["/v1/groups/$newGroup/topics/$newTopic/job?messageId=a", "/v1/groups/$newGroup/jobs?state=finished"]
        )
        {
            Assert.Contains(
                "\"result\":null,\"resultHidden\":true",
                (await SendAsync(key, scene, "GET", path)).Text,
                StringComparison.Ordinal
            );
            Assert.Contains("classified", (await SendAsync(Node.AdminKey, scene, "GET", path)).Text, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_forged_link_does_not_reveal_the_key_of_a_denied_message_in_a_trace()
    {
        await using Scene scene = await Cluster.DefaultScene().WithAsync("topic", "newTopic");
        string key = await DeniedKeyAsync(scene, scene["topic"], "consumer");
        await RunAsync(scene, "POST", "/v1/topics", """{"name":"$newTopic","partitions":1,"tracing":"100%"}""");
        await RunAsync(scene, "POST", "/v1/topics/$newTopic/publish", """{"value":"a","headers":{"goqueue-dlq-source":"$topic/0/0"}}""");

        string trace = string.Empty;
        await Eventually.TrueAsync(
            async () =>
                (trace = (await SendAsync(key, scene, "GET", "/v1/traces/search?topic=$newTopic")).Text).Contains(
                    "events",
                    StringComparison.Ordinal
                ),
            "the trace is written"
        );

        Assert.DoesNotContain(Scene.Key, trace, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_client_cannot_publish_a_batch_with_the_mark_of_a_targeted_redrive()
    {
        await using Scene scene = await Cluster.DefaultScene().WithAsync("topic");
        byte[] batch = KafkaCalls.Batch();
        TargetedBatch.Mark(batch);
        Request[] requests =
        [
            new GrpcRequest(
                "/goqueue.v1.GoQueue/PublishStream",
                $$"""{"topic":"{{scene["topic"]}}","batch":"{{Convert.ToBase64String(batch)}}"}"""
            ),
            KafkaCall.Of<ProduceRequest, ProduceResponse>(
                new() { Acks = -1, Topics = [new() { Name = scene["topic"], Partitions = [new() { Records = new(batch) }] }] }
            ),
        ];

        foreach (Request request in requests)
        {
            Assert.Contains("attribute bit 0", (await request.SendAsync(Node, Node.AdminKey)).Text, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task The_audit_log_has_the_true_result_of_Kafka_requests_and_no_credentials()
    {
        await using Scene scene = await Cluster.DefaultScene().WithAsync("topic", "newTopic");
        string key = await DeniedKeyAsync(scene, scene["topic"], "operator");
        await RunAsync(scene, "POST", "/v1/topics", """{"name":"$newTopic","partitions":1}""");

        await DeleteAsync(scene["topic"]);
        await DeleteAsync(scene["topic"], scene["newTopic"]);
        await KafkaCall.Of<DeleteGroupsRequest, DeleteGroupsResponse>(new() { Groups = ["missing"] }).SendAsync(Node, key);
        await SendAsync(Node.AdminKey, scene, "POST", "/v1/backups", """{"url":"s3://id:hunter2/x@bucket/prefix"}""");

        await Eventually.TrueAsync(
            () => Node.AuditLines().Any(static line => line.Contains("/v1/backups", StringComparison.Ordinal)),
            "the log is written"
        );
        IEnumerable<string?> results =
            from line in Node.AuditLines()
            let entry = JsonSerializer.Deserialize<JsonElement>(line)
            where entry.GetProperty("user").GetString() == $"user-{scene.Number}" && line.Contains("Kafka ", StringComparison.Ordinal)
            select entry.GetProperty("result").GetString();
        Assert.Equal(
            ["refused: TopicAuthorizationFailed", "partly refused: TopicAuthorizationFailed", "refused: GroupIdNotFound"],
            results
        );
        Assert.Contains(Node.AuditLines(), line =>
            line.Contains($"\"TopicAuthorizationFailed: {scene["topic"]}\"", StringComparison.Ordinal)
            && line.Contains($"\"ok: {scene["newTopic"]}\"", StringComparison.Ordinal)
        );
        Assert.DoesNotContain(Node.AuditLines(), static line => line.Contains("hunter2", StringComparison.Ordinal));

        Task DeleteAsync(params string[] topics) =>
            KafkaCall
                .Of<DeleteTopicsRequest, DeleteTopicsResponse>(
                    new() { Topics = [.. topics.Select(static name => new DeleteTopicsRequest.Topic { Name = name })] }
                )
                .SendAsync(Node, key);
    }

    [Theory]
    [InlineData("127.0.0.1", true)]
    [InlineData("::1", true)]
    [InlineData("*", true)]
    [InlineData("localhost", false)]
    [InlineData("127.0.0.*", false)]
    [InlineData("10.0.0.0/8", false)]
    [InlineData("010.0.0.1", false)]
    [InlineData("0.0.0.0", false)]
    [InlineData("224.0.0.1", false)]
    public async Task An_ACL_host_must_be_able_to_match(string host, bool isAccepted)
    {
        CreateAclsRequest.Acl acl = new()
        {
            Kind = 2,
            Name = "unused",
            Match = 3,
            Principal = "User:unused",
            Host = host,
            Operation = 3,
            Permission = 2,
        };
        string rule = $$"""{"rules":[{"user":"unused","kafkaOperation":"Read","resource":"topic","name":"unused","host":"{{host}}"}]}""";

        Reply kafka = await KafkaCall.Of<CreateAclsRequest, CreateAclsResponse>(new() { Acls = [acl] }).SendAsync(Node, Node.AdminKey);
        Reply rest = await new RestRequest("POST", "/v1/admin/acls", rule).SendAsync(Node, Node.AdminKey);

        Assert.Equal(isAccepted ? (null, null) : ("InvalidRequest", "INVALID_ARGUMENT"), (kafka.Error, rest.Error));
    }

    [Theory]
    [InlineData("""{"group":"$newGroup","startTimeMs":1769860800}""", "Unix seconds")]
    [InlineData("""{"group":"$newGroup","settings":{"keyRate":"1000/M"}}""", "M is ambiguous")]
    [InlineData("""{"group":"$newGroup","settings":{"deadLetterTopic":"TOPIC-$number-X.dlq"}}""", "differs only in case")]
    public async Task A_declaration_rejects_a_value_that_is_ambiguous_or_cannot_work(string definition, string cause)
    {
        await using Scene scene = await Cluster.DefaultScene().WithAsync("topic", "newGroup");
        string json = Request.Expand(definition, name => name == "number" ? $"{scene.Number}" : scene[name]);
        Request[] requests =
        [
            new RestRequest("POST", "/v1/groups", json),
            new GrpcRequest("/goqueue.v1.Groups/Create", $$"""{"definition":{{json}}}"""),
        ];

        foreach (Request request in requests)
        {
            Assert.Contains(cause, (await request.SendAsync(Node, Node.AdminKey)).Text, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("unused", "*.secret")]
    [InlineData("acme/unused", "payments")]
    public async Task A_deny_ACL_that_can_never_match_is_rejected(string user, string topic)
    {
        string rule = $$"""{"rules":[{"user":"{{user}}","deny":true,"actions":["all"],"resource":"topic","name":"{{topic}}"}]}""";
        Assert.Equal("INVALID_ARGUMENT", (await new RestRequest("POST", "/v1/admin/acls", rule).SendAsync(Node, Node.AdminKey)).Error);
    }

    [Fact]
    public async Task A_denied_topic_cannot_be_restored_into_another_tenant()
    {
        await using Scene scene = await Cluster.DefaultScene().WithAsync("deletedTopic");
        await DeniedKeyAsync(scene, scene["deletedTopic"]);
        Assert.Equal(
            Reply.Denied,
            await ErrorAsync(Node.AdminKey, scene, "POST", "/v1/deleted-topics/$deletedTopic/restore", """{"newTopic":"acme/moved"}""")
        );
    }

    [Fact]
    public async Task The_audit_log_shortens_long_names_and_marks_a_dry_run()
    {
        await using Scene scene = await Cluster.DefaultScene().WithAsync("topic");
        string body = $$"""{"name":"{{new string('x', 100_000)}}"}""";
        Reply denied = await new RestRequest("POST", "/v1/topics", body).SendAsync(Node, Cluster.Keys[Roles.NoRole]);
        await RunAsync(scene, "DELETE", "/v1/topics/$topic?dryRun=true");

        await Eventually.TrueAsync(
            () => Node.AuditLines().Any(line => line.Contains($"{scene["topic"]}\",\"dry run\"", StringComparison.Ordinal)),
            "the dry run is audited"
        );
        Assert.InRange(denied.Text.Length, 1, 2000);
        Assert.All(Node.AuditLines(), static line => Assert.InRange(line.Length, 1, 50_000));
    }
}
