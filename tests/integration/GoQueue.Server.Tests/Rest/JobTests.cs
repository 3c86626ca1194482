using System.Net;
using System.Text.Json;
using GoQueue.Server.Tests.Fixtures;

namespace GoQueue.Server.Tests.Rest;

public sealed class JobTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private readonly TestNode node = fixture.Node;

    [Fact]
    public async Task A_worker_reports_progress_snoozes_and_learns_of_a_cancellation()
    {
        await DeclareAsync("mails");
        long offset = await node.PublishAsync("mails", """{"value":"a","messageId":"first","maxAttempts":7}""");
        string receipt = await PollAsync("mails");
        await node.SendAsync("POST", "/v1/groups/mails/snooze", $$"""{"receipts":["{{receipt}}"],"delayMs":604800000,"reason":"429"}""");

        JsonElement snoozed = await JobAsync();
        Assert.Equal("delayed 0 7 429", Fields(snoozed, "state", "attempts", "maxAttempts", "error"));
        Assert.Equal("delayed 0", Fields(await StateAsync(), "state", "attempt"));
        await node.SendAsync("POST", "/v1/groups/mails/jobs/retry", """{"topic":"mails","messageIds":["first"]}""");
        receipt = await PollAsync("mails");
        Assert.False((await RenewAsync()).TryGetProperty("cancelledOffsets", out _));
        Assert.Equal("running 1 <b>1 of 2", Fields(await JobAsync(), "state", "attempts", "progress"));

        await node.SendAsync("POST", "/v1/groups/mails/jobs/cancel", """{"topic":"mails","selection":{"state":"running"}}""");
        Assert.Equal($"[{offset}]", (await RenewAsync()).GetProperty("cancelledOffsets").GetRawText());
        await node.SendAsync("POST", "/v1/groups/mails/nack", $$"""{"receipts":["{{receipt}}"]}""");
        Assert.Equal("cancelled", Fields(await JobAsync(), "state"));
        Assert.Equal("done cancelled", Fields(await StateAsync(), "state", "outcome"));

        async Task<JsonElement> StateAsync() =>
            (await node.SendAsync("GET", $"/v1/topics/mails/partitions/0/messages/{offset}/state")).Json.GetProperty("groups")[0];

        async Task<JsonElement> JobAsync() => (await node.SendAsync("GET", "/v1/groups/mails/topics/mails/job?messageId=first")).Json;

        async Task<JsonElement> RenewAsync()
        {
            string body = $$"""{"receipts":["{{receipt}}"],"visibilityMs":600000,"progress":"<b>1 of 2"}""";
            return (await node.SendAsync("POST", "/v1/groups/mails/visibility", body)).Json.GetProperty("results")[0];
        }
    }

    [Fact]
    public async Task A_caller_waits_for_the_result_of_a_job_with_a_generated_id()
    {
        await DeclareAsync("exports");
        await node.PublishAsync("exports", """{"value":"before the history"}""");
        string receipt = await PollAsync("exports");
        Assert.Contains("jobHistoryMs", Fields(await AckAsync("1"), "detail"), StringComparison.Ordinal);
        await node.SendAsync("PATCH", "/v1/topics/exports", """{"jobHistoryMs":3600000}""");
        string id = Fields(await PublishAsync("""{"value":"a"}"""), "messageId");
        Task<JsonElement> waiting = WaitAsync(30_000);
        receipt = await PollAsync("exports");

        Assert.Contains("4098 bytes", Fields(await AckAsync($"\"{new string('é', 2049)}\""), "detail"), StringComparison.Ordinal);
        Assert.Equal("MALFORMED_REQUEST", Fields(await AckAsync("\"\\ud800\""), "code"));
        Assert.Equal("running", Fields(await WaitAsync(10), "state"));
        string unique = $$"""{"value":"b","messageId":"{{id}}","unique":true}""";
        Assert.Equal("True", Fields(await PublishAsync(unique), "duplicate"));
        await AckAsync("""{"url":"<b>"}""");

        Assert.Equal("""finished 1 {"url":"<b>"}""", Fields(await waiting, "state", "attempts", "result"));
        Assert.False((await PublishAsync(unique)).TryGetProperty("duplicate", out _));

        async Task<JsonElement> PublishAsync(string body) => (await node.SendAsync("POST", "/v1/topics/exports/publish", body)).Json;

        async Task<JsonElement> WaitAsync(int millis) =>
            (await node.SendAsync("GET", $"/v1/groups/exports/topics/exports/job?messageId={id}&waitMs={millis}")).Json;

        async Task<JsonElement> AckAsync(string result) =>
            (await node.SendAsync("POST", "/v1/groups/exports/ack", $$"""{"receipts":["{{receipt}}"],"result":{{result}} }""")).Json;
    }

    [Theory]
    [InlineData("jobs/cancel", """{"topic":"invalid"}""")]
    [InlineData("jobs/cancel", """{"topic":"invalid","selection":{}}""")]
    [InlineData("jobs/cancel", """{"topic":"invalid","positions":[{}]}""")]
    [InlineData("jobs/cancel", """{"topic":"invalid","positions":[{"partition":0,"offset":-1}]}""")]
    [InlineData("jobs/cancel", """{"topic":"invalid","messageIds":["a"],"selection":{"state":"waiting"}}""")]
    [InlineData("jobs/retry", """{"topic":"invalid","selection":{"state":"retrying","pageToken":"x"}}""")]
    [InlineData("jobs/retry", """{"topic":"invalid","selection":{"state":"retrying","pageSize":1001}}""")]
    [InlineData("snooze", """{"receipts":["a"]}""")]
    [InlineData("snooze", """{"receipts":["a"],"delayMs":-1}""")]
    [InlineData("snooze", """{"receipts":["a"],"delayMs":604800001}""")]
    public async Task An_invalid_request_is_rejected(string path, string body)
    {
        await node.SendAsync("POST", "/v1/topics", """{"name":"invalid","partitions":1}""");
        await node.SendAsync("PUT", "/v1/groups/invalid", """{"settings":{"topics":["invalid"]}}""");

        Assert.Equal(HttpStatusCode.BadRequest, (await node.SendAsync("POST", $"/v1/groups/invalid/{path}", body)).Status);
    }

    [Fact]
    public async Task A_burst_needs_its_rate_and_is_removed_with_it()
    {
        await DeclareAsync("bursts");

        Assert.Equal(
            HttpStatusCode.BadRequest,
            (await node.SendAsync("PATCH", "/v1/groups/bursts", """{"settings":{"burst":5}}""")).Status
        );
        Assert.Equal("10/s 5", await AlterAsync("""{"settings":{"rate":"10/s","burst":5}}"""));
        Assert.Equal("20/s 5", await AlterAsync("""{"settings":{"rate":"20/s"}}"""));
        Assert.Equal(
            HttpStatusCode.BadRequest,
            (await node.SendAsync("PATCH", "/v1/groups/bursts", """{"settings":{"burst":0}}""")).Status
        );
        Assert.Equal(" ", await AlterAsync("""{"unset":["rate"]}"""));

        async Task<string> AlterAsync(string body) =>
            Fields((await node.SendAsync("PATCH", "/v1/groups/bursts", body)).Json.GetProperty("settings"), "rate", "burst");
    }

    private static string Fields(JsonElement json, params string[] names) =>
        string.Join(' ', names.Select(name => json.GetProperty(name).ToString()));

    private async Task DeclareAsync(string name)
    {
        await node.CreateTopicAsync(name, partitions: 1);
        await node.SendAsync("PUT", $"/v1/groups/{name}", $$$"""{"settings":{"topics":["{{{name}}}"],"visibilityMs":600000}}""");
    }

    private async Task<string> PollAsync(string name) =>
        Fields(
            (await node.SendAsync("POST", $"/v1/groups/{name}/poll", $$"""{"topic":"{{name}}","waitMs":30000}""")).Json.GetProperty(
                "messages"
            )[0],
            "receipt"
        );
}
