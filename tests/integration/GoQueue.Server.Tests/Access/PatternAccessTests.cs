using System.Text.Json;
using GoQueue.Server.Tests.Access.Matrix;
using GoQueue.Testing;

namespace GoQueue.Server.Tests.Access;

/// <summary>A pattern skips the topics that a deny ACL covers.</summary>
public sealed class PatternAccessTests
{
    [Theory]
    [InlineData("exclusive")]
    [InlineData("shared")]
    [Trait("Speed", "Slow")]
    public async Task A_member_is_not_assigned_denied_topics(string type)
    {
        await using SecureNode node = await SecureNode.StartAsync();
        string key = await StartAsync(node);
        JsonElement joined = await PostAsync(node, key, "groups/g/join", $$"""{"topics":["job-*"],"type":"{{type}}"}""");
        string member = $"\"member\":\"{joined.GetProperty("member")}\",\"epoch\":{joined.GetProperty("epoch")}";
        Assert.Equal("job-a", await AssignedAsync());

        await AddTopicAsync(node, "job-secret-later");
        await AddTopicAsync(node, "job-b");
        await Eventually.TrueAsync(async () => await AssignedAsync() == "job-a job-b job-secret-later", "the new topics are assigned");
        Assert.DoesNotContain(
            "secret",
            TopicsOf((await PostAsync(node, key, "groups/g/poll", $"{{{member},\"waitMs\":20000}}")).GetProperty("messages")),
            StringComparison.Ordinal
        );

        await PostAsync(node, key, "groups/g/heartbeat", $"{{{member}}}");
        await Eventually.TrueAsync(async () => await AssignedAsync() == "job-a job-b", "the denied topic is excluded");

        await PostAsync(node, node.AdminKey, "groups/g/join", $$"""{"topics":["job-s*"],"type":"{{type}}"}""");
        Assert.Equal(("job-a job-b", "job-secret job-secret-later"), (await AssignedAsync(), await AssignedAsync(1)));

        async Task<string> AssignedAsync(int index = 0) =>
            TopicsOf(
                (await node.SendAsync(node.AdminKey, "GET", "/v1/groups/g")).Json.GetProperty("members")[index].GetProperty("assignment")
            );
    }

    [Fact]
    public async Task A_poll_skips_denied_topics_unless_it_names_them()
    {
        await using SecureNode node = await SecureNode.StartAsync();
        string key = await StartAsync(node);

        JsonElement polled = await PostAsync(node, key, "groups/g/poll", """{"topics":["job-*"],"waitMs":20000}""");

        Assert.Equal("job-a", TopicsOf(polled.GetProperty("messages")));
        Assert.Equal("job-a", TopicsOf((await node.SendAsync(node.AdminKey, "GET", "/v1/groups/g")).Json.GetProperty("partitions")));
        foreach (string topics in (string[])["""["job-*","job-secret"]""", """["job-secret*"]"""])
        {
            Assert.Equal(
                Reply.Denied,
                (await new RestRequest("POST", "/v1/groups/g/poll", $$"""{"topics":{{topics}}}""").SendAsync(node, key)).Error
            );
        }
    }

    private static async Task<string> StartAsync(SecureNode node)
    {
        await node.AddRuleAsync("""{"user":"ann","deny":true,"actions":["consume"],"resource":"topic","name":"job-secret*"}""");
        await AddTopicAsync(node, "job-a");
        await AddTopicAsync(node, "job-secret");
        return await node.CreateKeyAsync("ann", "consumer");
    }

    private static async Task AddTopicAsync(SecureNode node, string name)
    {
        await PostAsync(node, node.AdminKey, "topics", $$"""{"name":"{{name}}","partitions":1}""");
        await PostAsync(node, node.AdminKey, $"topics/{name}/publish", """{"value":"a"}""");
    }

    private static Task<JsonElement> PostAsync(SecureNode node, string key, string path, string body) =>
        new RestRequest("POST", $"/v1/{path}", body).RunAsync(node, key);

    private static string TopicsOf(JsonElement list) =>
        string.Join(' ', list.EnumerateArray().Select(static one => one.GetProperty("topic").GetString()).Order(StringComparer.Ordinal));
}
