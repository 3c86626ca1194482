using System.Security.Cryptography;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Server.Tests.Sqs;
using GoQueue.Testing;
using static GoQueue.Server.Tests.Sns.SnsClient;

namespace GoQueue.Server.Tests.Sns;

/// <summary>An SNS topic whose tenant has a storage quota of 2 MB, and a queue that is at the quota of its creator.</summary>
[Trait("Speed", "Slow")]
public sealed class StorageQuotaTests : IAsyncLifetime
{
    private const string Topic = "events.fifo";
    private const string Full = "full.fifo";

    private TestNode node = null!;
    private SnsClient sns = null!;

    public async Task InitializeAsync()
    {
        node = await TestNode.StartAsync(["sqs-port=0"]);
        sns = new(new SqsClient(node));
        await sns.CreateAsync(Topic);
        node.Http.DefaultRequestHeaders.Add("goqueue-client-id", "owner");
        await node.SendAsync("POST", "/v1/topics", $$"""{"name":"{{Full}}","partitions":1}""");
        node.Http.DefaultRequestHeaders.Remove("goqueue-client-id");
        await node.SendAsync("PATCH", "/v1/quotas", """{"tenant":"default","maxStoredBytes":2000000}""");
        await node.SendAsync("PATCH", "/v1/quotas", """{"client":"owner","maxStoredBytes":1}""");
        await Eventually.TrueAsync(
            async () => (int)(await node.SendAsync("POST", $"/v1/topics/{Full}/publish", """{"value":"filler"}""")).Status == 409,
            "the queue is full"
        );
    }

    public async Task DisposeAsync() => await node.DisposeAsync();

    [Fact]
    public async Task A_few_waiting_copies_become_dead_letters_so_that_the_log_can_shrink()
    {
        await sns.SubscribeAsync(Topic, Full, Raw, ("FilterPolicyScope", "MessageBody"), ("FilterPolicy", """{"a":[1,2]}"""));

        foreach (int count in (int[])[1, 2])
        {
            await sns.PublishInOrderAsync(Topic, [$$"""{"a":{{count}}}""", .. Large(4)]);
            await Eventually.TrueAsync(async () => await CountAsync($"{Full}.dlq") == count, "the copy is a dead letter");
        }

        await Eventually.TrueAsync(async () => await CountAsync($"{Topic}.sns") == 0, "the log is empty");
    }

    [Fact]
    public async Task A_full_log_rejects_publishes_without_stopping_a_queue_and_drains_in_order()
    {
        await sns.SubscribeAsync(Topic, Full, Raw);
        List<string> accepted = [];
        await Eventually.TrueAsync(
            async () =>
            {
                string body = Large(1)[0];
                string? error = (
                    await sns.TryPublishAsync(Topic, body, ("MessageGroupId", "g"), ("MessageDeduplicationId", body[..9]))
                ).Error;
                accepted.AddRange(error is null ? [body] : []);
                await Task.Delay(200);
                return error == "OverLimit";
            },
            "the log is full"
        );
        await sns.Sqs.SendAsync(await sns.Sqs.CreateAsync("other"), "a");
        await Task.Delay(TimeSpan.FromSeconds(12)); // longer than a blocked queue keeps sparse copies
        Assert.Equal(0, await CountAsync($"{Full}.dlq"));

        await node.SendAsync("PATCH", "/v1/quotas", """{"client":"owner","maxStoredBytes":0}""");

        Assert.Equal(accepted, (await sns.ConsumeAsync(Full, accepted.Count)).Select(static one => one.Body), StringComparer.Ordinal);
        await node.SendAsync("POST", $"/v1/topics/{Full}/purge", "{}"); // a quota frees only the topics that CreateQueue has created
        await Eventually.TrueAsync(
            async () => (await sns.TryPublishAsync(Topic, "a", ("MessageGroupId", "g"), ("MessageDeduplicationId", "a"))).Error is null,
            "the log has space again"
        );
    }

    private static string[] Large(int count) =>
        [.. Enumerable.Range(0, count).Select(static _ => RandomNumberGenerator.GetHexString(200_000))];

    private async Task<int> CountAsync(string topic) =>
        (await node.SendAsync("GET", $"/v1/topics/{topic}/partitions/0/messages?offset=earliest")).Json.TryGetProperty(
            "messages",
            out System.Text.Json.JsonElement messages
        )
            ? messages.GetArrayLength()
            : 0;
}
