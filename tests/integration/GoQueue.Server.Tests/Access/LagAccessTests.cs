using System.Text.Json;
using GoQueue.Server.Tests.Access.Matrix;
using GoQueue.Testing;

namespace GoQueue.Server.Tests.Access;

/// <summary>The lag of a group reveals nothing about a topic that the caller may not read.</summary>
[Trait("Speed", "Slow")]
public sealed class LagAccessTests(TenantCluster cluster) : SceneTests(cluster), IClassFixture<TenantCluster>
{
    [Fact]
    public async Task An_operator_cannot_apply_a_filter_to_a_topic_that_it_may_not_read()
    {
        await using Scene scene = await Cluster.DefaultScene().WithAsync("topic", "newGroup");
        const string Filtered = """{"settings":{"filter":"key.startsWith('4')"}}""";
        const string Reset = """{"topic":"$topic","to":"earliest"}""";
        string key = Cluster.Keys[Roles.Operator];

        Assert.Equal(Reply.Denied, await ErrorAsync(key, scene, "PUT", "/v1/groups/$newGroup", Filtered));
        await RunAsync(scene, "PUT", "/v1/groups/$newGroup", Filtered);
        Assert.Equal(Reply.Denied, await ErrorAsync(key, scene, "POST", "/v1/groups/$newGroup/reset-offsets", Reset));
    }

    [Fact]
    public async Task The_consumers_of_a_group_cannot_apply_its_filter_to_a_topic_that_its_author_may_not_read()
    {
        await using Scene scene = await Cluster.DefaultScene().WithAsync("topic", "newTopic", "newGroup");
        string key = await DeniedKeyAsync(scene, scene["topic"], "operator", "consumer");
        await RunAsync(scene, "POST", "/v1/topics", """{"name":"$newTopic","partitions":1}""");
        Assert.Equal(Reply.Denied, await DeclareAsync("[]"));
        Assert.Null(await DeclareAsync("""["$newTopic"]"""));
        Assert.Equal(Reply.Denied, await DeclareAsync("[]"));

        foreach (
            (string call, string body) in (ValueTuple<string, string>[])
                [
                    ("poll", """{"topic":"$topic"}"""),
                    ("join", """{"topics":["$topic"],"type":"shared"}"""),
                    ("commit", """{"type":"shared","offsets":[{"topic":"$topic","partition":0,"offset":0}]}"""),
                    ("reset-offsets", """{"topic":"$topic","to":"earliest"}"""),
                ]
        )
        {
            Assert.Equal(
                (call, Reply.Denied),
                (call, await ErrorAsync(Node.AdminKey, scene, "POST", $"/v1/groups/$newGroup/{call}", body))
            );
        }

        Assert.Null(await ErrorAsync(key, scene, "POST", "/v1/groups/$newGroup/poll", """{"topic":"$newTopic"}"""));

        Task<string?> DeclareAsync(string topics) =>
            ErrorAsync(
                key,
                scene,
                "PUT",
                "/v1/groups/$newGroup",
                $$$"""{"type":"shared","settings":{"topics":{{{topics}}},"filter":"key == '4'"}}"""
            );
    }

    [Fact]
    public async Task A_later_deny_ACL_hides_the_lag_of_a_filtered_group()
    {
        await using Scene scene = await Cluster.DefaultScene().WithAsync("topic", "newGroup");
        string user = $"user-{scene.Number}";
        string key = await Node.CreateKeyAsync(user, "operator", "consumer");
        Assert.Null(
            await ErrorAsync(
                key,
                scene,
                "PUT",
                "/v1/groups/$newGroup",
                """{"type":"shared","settings":{"topics":["$topic"],"filter":"key == '4'"}}"""
            )
        );
        await RunAsync(scene, "POST", "/v1/groups/$newGroup/poll", """{"topic":"$topic"}""");
        await Eventually.TrueAsync(async () => await OutletsAsync() == 7, "every response has the lag");

        await Node.AddRuleAsync(
            $$"""{"user":"{{user}}","deny":true,"actions":["consume"],"resource":"topic","name":"{{scene["topic"]}}"}"""
        );

        Assert.Equal(0, await OutletsAsync());
        Assert.Equal(Reply.Denied, await ErrorAsync(key, scene, "POST", "/v1/groups/$newGroup/purge", """{"topic":"$topic"}"""));

        async Task<int> OutletsAsync()
        {
            (string Path, string Text)[] outlets =
            [
                ("groups/$newGroup", "\"lag\""),
                ("groups/$newGroup", "key =="),
                ("groups/$newGroup/consumers", "\"lag\""),
                ("groups/$newGroup/history", "\"points\""),
                ("group/stats?topic=$topic", scene["newGroup"]),
                ("priority/stats?topic=$topic", scene["newGroup"]),
                ("reliability/stats?topic=$topic", scene["newGroup"]),
            ];
            bool[] shown = await Task.WhenAll(
                outlets.Select(async one =>
                    (await SendAsync(key, scene, "GET", $"/v1/{one.Path}")).Text.Contains(one.Text, StringComparison.Ordinal)
                )
            );
            return shown.Count(static isShown => isShown);
        }
    }

    [Fact]
    public async Task The_statistics_of_a_group_exclude_a_denied_topic()
    {
        await using Scene scene = await Cluster.DefaultScene().WithAsync("topic", "newGroup");
        string user = $"user-{scene.Number}";
        string key = await Node.CreateKeyAsync(user, "operator");
        await RunAsync(scene, "PUT", "/v1/groups/$newGroup", """{"type":"shared","settings":{"topics":["$topic"]}}""");
        await RunAsync(scene, "POST", "/v1/topics/$topic/publish", """{"value":1}""");
        await Eventually.TrueAsync(async () => !await HasNoLagAsync(), "the group has lag");

        await Node.AddRuleAsync($$"""{"user":"{{user}}","deny":true,"actions":["all"],"resource":"topic","name":"{{scene["topic"]}}"}""");

        Assert.True(await HasNoLagAsync());

        async Task<bool> HasNoLagAsync() =>
            (await SendAsync(key, scene, "GET", "/v1/group/stats?search=$newGroup")).Text.Contains("\"lag\":0,", StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_consumers_the_history_and_the_metrics_exclude_a_denied_topic()
    {
        await using Scene scene = await Cluster.DefaultScene().WithAsync("topic", "newGroup");
        string denied = await DeniedKeyAsync(scene, scene["topic"], "viewer");
        await RunAsync(scene, "PUT", "/v1/groups/$newGroup", """{"type":"shared","settings":{"topics":["$topic"]}}""");
        await RunAsync(scene, "POST", "/v1/topics/$topic/publish", """{"value":1}""");
        await RunAsync(scene, "POST", "/v1/groups/$newGroup/poll", """{"topic":"$topic","max":1,"waitMs":5000,"visibilityMs":600000}""");

        await Eventually.TrueAsync(
            async () => await OutletsAsync(Cluster.Keys[Roles.Viewer]) == (true, true, true),
            "a viewer sees the topic"
        );
        Assert.Equal((false, false, false), await OutletsAsync(denied));

        async Task<(bool Consumers, bool History, bool Metrics)> OutletsAsync(string key)
        {
            JsonElement consumers = await Build(scene, "GET", "/v1/groups/$newGroup/consumers", null).RunAsync(Node, key);
            JsonElement history = await Build(scene, "GET", "/v1/groups/$newGroup/history", null).RunAsync(Node, key);
            using HttpClient http = new() { DefaultRequestHeaders = { Authorization = new("Bearer", key) } };
            string metrics = await http.GetStringAsync(new Uri($"http://{Node.Node.Host.Addresses.Metrics}/metrics"));
            Assert.Contains("\ngoqueue_", metrics, StringComparison.Ordinal);
            return (
                consumers.GetProperty("consumers").GetArrayLength() > 0,
                history.GetProperty("points").EnumerateArray().Any(static point => point.GetProperty("lag").GetInt64() > 0),
                metrics.Contains($"\"{scene["topic"]}\"", StringComparison.Ordinal)
            );
        }
    }

    [Fact]
    public async Task A_filtered_group_hides_its_lag_in_a_dead_letter_topic_that_gains_an_unreadable_source()
    {
        await using Scene scene = await Cluster.DefaultScene().WithAsync("topic", "newTopic", "newGroup");
        string user = $"user-{scene.Number}";
        string key = await Node.CreateKeyAsync(user, "operator");
        await Node.AddRuleAsync($$"""{"user":"{{user}}","actions":["consume"],"resource":"topic","name":"{{scene["newTopic"]}}*"}""");
        await RunAsync(scene, "POST", "/v1/topics", """{"name":"$newTopic.dlq","partitions":1}""");
        Assert.Null(
            await ErrorAsync(
                key,
                scene,
                "PUT",
                "/v1/groups/$newGroup",
                """{"settings":{"topics":["$newTopic.dlq"],"filter":"key == '4'"}}"""
            )
        );
        Assert.Equal(1, await PartitionsAsync());

        await RunAsync(scene, "PUT", "/v1/groups/$newGroup-b", """{"settings":{"topics":["$topic"],"deadLetterTopic":"$newTopic.dlq"}}""");

        Assert.Equal(0, await PartitionsAsync());

        async Task<int> PartitionsAsync() =>
            (await Build(scene, "GET", "/v1/groups/$newGroup", null).RunAsync(Node, key)).GetProperty("partitions").GetArrayLength();
    }

    [Theory]
    [InlineData("PUT", "$newGroup", """{"settings":{"topics":["$topic"],"filter":"key.startsWith('4')"}}""")]
    [InlineData("PATCH", "$group", """{"settings":{"topics":["$topic"],"filter":"key.startsWith('4')"}}""")]
    public async Task A_filter_needs_the_consume_permission_because_the_lag_reveals_its_matches(string method, string group, string body)
    {
        await using Scene scene = await Cluster.DefaultScene().WithAsync("group", "newGroup");
        string user = $"user-{scene.Number}";
        string key = await Node.CreateKeyAsync(user, "operator");
        await Node.AddRuleAsync($$"""{"user":"{{user}}","actions":["consume"],"resource":"group","name":"{{scene["group"]}}"}""");

        Assert.Equal(Reply.Denied, await ErrorAsync(key, scene, method, $"/v1/groups/{group}", body));
        await Node.AddRuleAsync($$"""{"user":"{{user}}","actions":["consume"],"resource":"topic","name":"{{scene["topic"]}}"}""");
        Assert.Null(await ErrorAsync(key, scene, method, $"/v1/groups/{group}", body));
        Assert.Null(
            await ErrorAsync(Cluster.Keys[Roles.Operator], scene, "PATCH", $"/v1/groups/{group}", """{"settings":{"maxAttempts":4}}""")
        );
    }
}
