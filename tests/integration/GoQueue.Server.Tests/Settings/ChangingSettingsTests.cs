using System.Net;
using System.Text;
using System.Text.Json;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Testing;

namespace GoQueue.Server.Tests.Settings;

/// <summary>Settings changed over REST, and what a caller of the same node then meets.</summary>
public sealed class ChangingSettingsTests
{
    [Fact]
    public async Task A_change_is_in_force_at_once_and_after_the_next_start_until_it_is_taken_back()
    {
        using TempFolder folder = new();
        await using (TestNode node = await TestNode.StartAsync(["http.max-batch-messages=5"], folder: folder.Path))
        {
            Assert.Equal(
                HttpStatusCode.Created,
                (await SendAsync(node, HttpMethod.Post, "/v1/topics", """{"name":"orders","partitions":1}""")).Status
            );
            Assert.Equal(HttpStatusCode.OK, await PublishTwoAsync(node));

            (HttpStatusCode status, JsonElement answer) = await SendAsync(
                node,
                HttpMethod.Patch,
                "/v1/admin/config",
                """{"set":[{"key":"http.max-batch-messages","value":"1"},{"key":"topics.default-retention","value":"1h"}]}"""
            );

            Assert.Equal(HttpStatusCode.OK, status);
            Assert.Equal(
                ["cluster", "cluster"],
                answer.GetProperty("settings").EnumerateArray().Select(setting => setting.GetProperty("source").GetString()!)
            );
            Assert.NotEqual(HttpStatusCode.OK, await PublishTwoAsync(node));
            JsonElement topic = (await SendAsync(node, HttpMethod.Post, "/v1/topics", """{"name":"short"}""")).Body;
            Assert.Equal(3_600_000, topic.GetProperty("settings").GetProperty("retentionMs").GetInt64());
        }

        await using (TestNode node = await TestNode.StartAsync(["http.max-batch-messages=5"], folder: folder.Path))
        {
            Assert.NotEqual(HttpStatusCode.OK, await PublishTwoAsync(node));
            JsonElement setting = (await SendAsync(node, HttpMethod.Get, "/v1/admin/config?key=http.max-batch-messages")).Body.GetProperty(
                "settings"
            )[0];
            Assert.Equal(
                ["default 10000", "flag 5", "cluster 1"],
                setting.GetProperty("given").EnumerateArray().Select(given => $"{given.GetProperty("source")} {given.GetProperty("value")}")
            );

            Assert.Equal(
                HttpStatusCode.OK,
                (await SendAsync(node, HttpMethod.Patch, "/v1/admin/config", """{"unset":["http.max-batch-messages"]}""")).Status
            );
            Assert.Equal(HttpStatusCode.OK, await PublishTwoAsync(node));
        }
    }

    [Fact]
    public async Task The_bound_on_moving_replicas_is_the_one_of_reassignments()
    {
        await using TestNode node = await TestNode.StartAsync();

        Assert.Equal(
            HttpStatusCode.OK,
            (
                await SendAsync(
                    node,
                    HttpMethod.Patch,
                    "/v1/admin/config",
                    """{"set":[{"key":"replication.reassignment-rate","value":"20MiB"}]}"""
                )
            ).Status
        );
        Assert.Equal(
            20 << 20,
            (await SendAsync(node, HttpMethod.Get, "/v1/admin/reassignments")).Body.GetProperty("bytesPerSecond").GetInt64()
        );

        Assert.Equal(
            HttpStatusCode.OK,
            (await SendAsync(node, HttpMethod.Patch, "/v1/admin/reassignments", """{"bytesPerSecond":1048576}""")).Status
        );
        JsonElement setting = (
            await SendAsync(node, HttpMethod.Get, "/v1/admin/config?key=replication.reassignment-rate")
        ).Body.GetProperty("settings")[0];
        Assert.Equal(("1048576", "cluster"), (setting.GetProperty("value").GetString(), setting.GetProperty("source").GetString()));
    }

    [Theory]
    [InlineData("""{"set":[{"key":"http-port","value":"1"}]}""", "requires a restart")]
    [InlineData("""{"set":[{"key":"log-levle","value":"debug"}]}""", "did you mean log-level?")]
    [InlineData("""{"set":[{"key":"log-level","value":"loud"}]}""", "expected trace, debug")]
    [InlineData(
        """{"set":[{"key":"log-level","value":"debug"},{"key":"http.max-connections","value":"0"}]}""",
        "http.max-connections = '0'"
    )]
    [InlineData("""{"set":[{"key":"log-level","value":"debug"}],"unset":["log-level"]}""", "specified twice")]
    [InlineData("""{"set":[{"key":"http.max-body-bytes","value":"256MiB"}]}""", "http.body-memory")]
    [InlineData("""{"node":"node-1","set":[{"key":"replication.reassignment-rate","value":"1MiB"}]}""", "without specifying a node")]
    [InlineData("""{"node":"n9","set":[{"key":"log-level","value":"debug"}]}""", "n9")]
    [InlineData("""{"node":"no node","set":[{"key":"log-level","value":"debug"}]}""", "node id")]
    [InlineData("{}", "no setting to set or unset")]
    [Trait("Speed", "Slow")]
    public async Task What_cannot_be_is_refused_whole_and_says_why(string body, string why)
    {
        await using TestNode node = await TestNode.StartAsync();

        (HttpStatusCode status, JsonElement problem) = await SendAsync(node, HttpMethod.Patch, "/v1/admin/config", body);

        Assert.Contains(status, (HttpStatusCode[])[HttpStatusCode.BadRequest, HttpStatusCode.NotFound]);
        Assert.Contains(why, problem.GetProperty("detail").GetString(), StringComparison.Ordinal);
        JsonElement settings = (await SendAsync(node, HttpMethod.Get, "/v1/admin/config")).Body.GetProperty("settings");
        Assert.DoesNotContain(settings.EnumerateArray(), setting => setting.GetProperty("source").GetString() is "cluster" or "node");
    }

    private static async Task<HttpStatusCode> PublishTwoAsync(TestNode node) =>
        (await SendAsync(node, HttpMethod.Post, "/v1/topics/orders/batch", """{"messages":[{"value":"a"},{"value":"b"}]}""")).Status;

    private static async Task<(HttpStatusCode Status, JsonElement Body)> SendAsync(
        TestNode node,
        HttpMethod method,
        string path,
        string? body = null
    )
    {
        using HttpRequestMessage request = new(method, path)
        {
            Content = body is null ? null : new StringContent(body, Encoding.UTF8, "application/json"),
        };
        using HttpResponseMessage answer = await node.Http.SendAsync(request);
        return (answer.StatusCode, JsonDocument.Parse(await answer.Content.ReadAsStringAsync()).RootElement);
    }
}
