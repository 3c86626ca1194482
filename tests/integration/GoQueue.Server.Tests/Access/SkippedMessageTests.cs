using System.Net;
using System.Text.Json;
using GoQueue.Server.Tests.Fixtures;

namespace GoQueue.Server.Tests.Access;

/// <summary>
/// The state of a message says whose reset moved a group past it. The topic has messages at the offsets 0 to 3, and records no lives.
/// </summary>
public sealed class SkippedMessageTests : IAsyncLifetime
{
    private SecureNode node = null!;
    private string ann = string.Empty;

    public async Task InitializeAsync()
    {
        node = await SecureNode.StartAsync();
        ann = await node.CreateKeyAsync("ann", "admin");
        await SendAsync("POST", "/v1/topics", """{"name":"orders","partitions":1}""");
        await SendAsync("POST", "/v1/topics/orders/batch", """{"messages":[{"value":"a"},{"value":"b"},{"value":"c"},{"value":"d"}]}""");
    }

    public async Task DisposeAsync() => await node.DisposeAsync();

    [Fact]
    public async Task Only_what_the_group_had_not_done_is_skipped()
    {
        await AckAsync(0, 2);

        await ResetAsync("latest");

        Assert.Equal("done, ann, done, ann", await StatesAsync());
        // a reset makes no lives of its offsets
        Assert.Empty((await SendAsync("GET", "/v1/traces")).GetProperty("messages").EnumerateArray());
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task What_is_read_after_a_reset_back_is_not_skipped_any_more()
    {
        await AckAsync(0);
        await ResetAsync("latest");
        await ResetAsync("2");
        Assert.Equal("done, ann, waiting, waiting", await StatesAsync());

        await AckAsync(2, 3);

        Assert.Equal("done, ann, done, done", await StatesAsync());
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_later_group_of_the_same_name_has_skipped_nothing()
    {
        await AckAsync(0);
        await ResetAsync("latest");
        await SendAsync("DELETE", "/v1/groups/billing");

        await AckAsync(0, 1, 2, 3);

        Assert.Equal("done, done, done, done", await StatesAsync());
    }

    private Task<JsonElement> ResetAsync(string to) =>
        SendAsync("POST", "/v1/groups/billing/reset-offsets", $$"""{"topic":"orders","to":"{{to}}"}""");

    /// <summary>Takes all that waits, and acknowledges some of it.</summary>
    private async Task AckAsync(params int[] offsets)
    {
        JsonElement polled = (await SendAsync("POST", "/v1/groups/billing/poll", """{"topic":"orders","waitMs":30000}""")).GetProperty(
            "messages"
        );
        string?[] receipts =
        [
            .. polled
                .EnumerateArray()
                .Where(message => offsets.Contains(message.GetProperty("offset").GetInt32()))
                .Select(static message => message.GetProperty("receipt").GetString()),
        ];
        Assert.Equal(offsets.Length, receipts.Length);
        await SendAsync("POST", "/v1/groups/billing/ack", JsonSerializer.Serialize(new { receipts }));
    }

    /// <summary>Of each message who skipped it, else its state.</summary>
    private async Task<string> StatesAsync()
    {
        List<string?> states = [];
        for (int offset = 0; offset < 4; offset++)
        {
            JsonElement group = (await SendAsync("GET", $"/v1/topics/orders/partitions/0/messages/{offset}/state")).GetProperty("groups")[
                0
            ];
            states.Add(group.GetProperty(group.TryGetProperty("skippedAt", out _) ? "skippedBy" : "state").GetString());
        }

        return string.Join(", ", states);
    }

    private async Task<JsonElement> SendAsync(string method, string path, string? body = null)
    {
        RestAnswer answer = await node.SendAsync(ann, method, path, body);
        Assert.True(answer.Status < HttpStatusCode.MultiStatus, $"{method} {path} answered {answer.Status}");
        return answer.Json;
    }
}
