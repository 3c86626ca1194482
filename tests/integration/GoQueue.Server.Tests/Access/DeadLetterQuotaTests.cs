using System.Net;
using System.Text.Json;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Testing;

namespace GoQueue.Server.Tests.Access;

/// <summary>Quotas exempt the broker's dead-lettering, but not client requests for topics that end in ".dlq".</summary>
[Trait("Speed", "Slow")]
public sealed class DeadLetterQuotaTests
{
    private const string Message = """{"value":"a"}""";

    [Theory]
    [InlineData("maxTopics")]
    [InlineData("maxPartitions")]
    public async Task Clients_cannot_create_or_restore_topics_beyond_the_quota(string quota)
    {
        await using SecureNode node = await SecureNode.StartAsync();
        string key = await CreateTenantAsync(node, "old");
        await node.SendAsync(key, "DELETE", "/v1/topics/old");
        await LimitToOneAsync(node, quota);

        RestAnswer[] responses = await Task.WhenAll(Enumerable.Range(0, 8).Select(i => CreateTopicAsync(node, key, $"t{i}.dlq")));

        Assert.Single(responses, static response => response.Status == HttpStatusCode.Created);
        Assert.All(responses.Where(static response => response.Status != HttpStatusCode.Created), AssertOverQuota);
        AssertOverQuota(await node.SendAsync(key, "POST", "/v1/deleted-topics/old/restore", """{"newTopic":"old.dlq"}"""));
    }

    [Fact]
    public async Task Clients_cannot_add_partitions_beyond_the_quota()
    {
        await using SecureNode node = await SecureNode.StartAsync();
        string key = await CreateTenantAsync(node, "own.dlq");
        await LimitToOneAsync(node, "maxPartitions");

        AssertOverQuota(await node.SendAsync(key, "POST", "/v1/topics/own.dlq/partitions", """{"total":2}"""));
        (await CreateTopicAsync(node, key, "own.dlq")).IsRefused(HttpStatusCode.Conflict, "TOPIC_ALREADY_EXISTS");
    }

    [Fact]
    public async Task Clients_cannot_delay_messages_beyond_the_quota()
    {
        await using SecureNode node = await SecureNode.StartAsync();
        string key = await CreateTenantAsync(node, "own.dlq");
        await LimitToOneAsync(node, "maxDelayedMessages");

        await PublishUntilOverQuotaAsync(node, key, "own.dlq", """{"value":"a","delayMs":3600000}""");
    }

    [Fact]
    public async Task Only_the_broker_stores_messages_beyond_the_quota()
    {
        await using SecureNode node = await SecureNode.StartAsync();
        string key = await CreateTenantAsync(node, "orders");
        await node.SendAsync(key, "POST", "/v1/topics/orders/batch", """{"messages":[{"value":"a"},{"value":"b"}]}""");
        RestAnswer poll = await node.SendAsync(key, "POST", "/v1/groups/billing/poll", """{"topic":"orders","waitMs":5000}""");
        await LimitToOneAsync(node, "maxTopics");
        await LimitToOneAsync(node, "maxPartitions");
        await LimitToOneAsync(node, "maxStoredBytes");

        await DeadLetterAsync(0);
        await PublishUntilOverQuotaAsync(node, key, "orders.dlq", Message);
        await DeadLetterAsync(1);

        JsonElement begun = (await node.SendAsync(key, "POST", "/v1/transactions/begin", """{"transactionalId":"t"}""")).Json;
        AssertOverQuota(
            await node.SendAsync(
                key,
                "POST",
                "/v1/transactions/publish",
                $$"""
                {"transactionalId":"t","producerId":{{begun.GetProperty("producerId")}},"epoch":{{begun.GetProperty("epoch")}},
                 "topic":"orders.dlq","value":"a"}
                """
            )
        );

        async Task DeadLetterAsync(int offset)
        {
            JsonElement receipt = poll.Json.GetProperty("messages")[offset].GetProperty("receipt");
            await node.SendAsync(key, "POST", "/v1/groups/billing/reject", $$"""{"receipts":["{{receipt}}"]}""");
            await Eventually.TrueAsync(
                async () =>
                    (await node.SendAsync(key, "GET", "/v1/topics/orders.dlq/partitions/0/messages?offset=0&limit=1000"))
                        .Json.ToString()
                        .Contains($"orders/0/{offset}", StringComparison.Ordinal),
                "the message is dead-lettered"
            );
        }
    }

    [Fact]
    public async Task Dead_letters_beyond_a_second_quota_wait_in_their_source()
    {
        await using SecureNode node = await SecureNode.StartAsync();
        string key = await CreateTenantAsync(node, "orders");
        await node.SendAsync(key, "POST", "/v1/topics/orders/publish", $$"""{"value":"{{new string('a', 900_000)}}"}""");
        await RejectAsync("first");
        await RejectAsync("second");
        await Eventually.TrueAsync(() => IsDeadLetteredAsync("second"), "the message is dead-lettered twice");
        await LimitToOneAsync(node, "maxStoredBytes");
        await PublishUntilOverQuotaAsync(node, key, "orders", Message);

        Assert.Contains("QUOTA_EXCEEDED", await RejectAsync("third"), StringComparison.Ordinal);

        Assert.False(await IsDeadLetteredAsync("third"));
        await node.SendAsync(node.AdminKey, "PATCH", "/v1/quotas", """{"tenant":"acme","maxStoredBytes":0}""");
        await Eventually.TrueAsync(
            async () => (await node.SendAsync(key, "POST", "/v1/topics/orders/publish", Message)).Status == HttpStatusCode.OK,
            "the quota is removed"
        );
        await Eventually.TrueAsync(
            async () =>
            {
                await RejectAsync("third");
                return await IsDeadLetteredAsync("third");
            },
            "the message is redelivered and dead-lettered"
        );

        async Task<string> RejectAsync(string group)
        {
            RestAnswer poll = await node.SendAsync(key, "POST", $"/v1/groups/{group}/poll", """{"topic":"orders","max":1,"waitMs":5000}""");
            JsonElement messages = poll.Json.GetProperty("messages");
            if (messages.GetArrayLength() == 0)
            {
                return string.Empty;
            }

            string body = $$"""{"receipts":["{{messages[0].GetProperty("receipt")}}"]}""";
            return (await node.SendAsync(key, "POST", $"/v1/groups/{group}/reject", body)).Json.ToString();
        }

        async Task<bool> IsDeadLetteredAsync(string group) =>
            (await node.SendAsync(key, "GET", "/v1/topics/orders.dlq/partitions/0/messages?offset=0&maxBytes=8000000&valueLimit=1"))
                .Json.ToString()
                .Contains($"\"{group}\"", StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_schedule_cannot_be_replaced_beyond_the_quota()
    {
        await using SecureNode node = await SecureNode.StartAsync();
        string key = await CreateTenantAsync(node, "orders");
        await ScheduleAsync("a");
        await LimitToOneAsync(node, "maxStoredBytes");
        await PublishUntilOverQuotaAsync(node, key, "orders", Message);

        AssertOverQuota(await ScheduleAsync("b"));
        Assert.Equal(HttpStatusCode.OK, (await ScheduleAsync("a")).Status);

        Task<RestAnswer> ScheduleAsync(string value) =>
            node.SendAsync(key, "PUT", "/v1/schedules/orders/tick", $$$"""{"every":"1h","message":{"value":"{{{value}}}"}}""");
    }

    [Theory]
    [InlineData("maxStoredBytes")]
    [InlineData("publishBytesPerSecond")]
    public async Task A_schedule_does_not_run_beyond_the_quota(string quota)
    {
        await using SecureNode node = await SecureNode.StartAsync();
        string key = await CreateTenantAsync(node, "orders");
        await CreateTopicAsync(node, node.AdminKey, "clock");
        await ScheduleAsync(key, "orders");
        await ScheduleAsync(node.AdminKey, "clock");
        await LimitToOneAsync(node, quota);
        await WaitForRunsAsync(3);
        int before = await RunsAsync("acme%2Forders");

        await WaitForRunsAsync(3);

        Assert.Equal(before, await RunsAsync("acme%2Forders"));
        await node.SendAsync(node.AdminKey, "PATCH", "/v1/quotas", $$"""{"tenant":"acme","{{quota}}":0}""");
        await Eventually.TrueAsync(async () => await RunsAsync("acme%2Forders") >= before + 3, "the missed runs are published");

        Task ScheduleAsync(string caller, string topic) =>
            node.SendAsync(caller, "PUT", $"/v1/schedules/{topic}/tick", """{"every":"1s","message":{"value":"a"}}""");

        async Task<int> RunsAsync(string topic) =>
            (await node.SendAsync(node.AdminKey, "GET", $"/v1/topics/{topic}/partitions/0/messages?limit=1000"))
                .Json.GetProperty("messages")
                .GetArrayLength();

        async Task WaitForRunsAsync(int runs)
        {
            int start = await RunsAsync("clock");
            await Eventually.TrueAsync(async () => await RunsAsync("clock") >= start + runs, "a schedule without a quota runs");
        }
    }

    [Fact]
    public async Task Deleted_topics_beyond_the_size_of_the_quota_count_until_they_are_removed()
    {
        await using SecureNode node = await SecureNode.StartAsync();
        string key = await CreateTenantAsync(node, "old");
        await node.SendAsync(key, "POST", "/v1/topics/old/publish", $$"""{"value":"{{new string('a', 900_000)}}"}""");
        await node.SendAsync(key, "DELETE", "/v1/topics/old");
        await CreateTopicAsync(node, key, "orders");
        await node.SendAsync(node.AdminKey, "PATCH", "/v1/quotas", """{"tenant":"acme","maxStoredBytes":400000}""");

        await PublishUntilOverQuotaAsync(node, key, "orders", Message);

        await node.SendAsync(key, "DELETE", "/v1/topics/old?now=true");
        await Eventually.TrueAsync(
            async () => (await node.SendAsync(key, "POST", "/v1/topics/orders/publish", Message)).Status == HttpStatusCode.OK,
            "the quota is free"
        );
    }

    private static void AssertOverQuota(RestAnswer response) => response.IsRefused(HttpStatusCode.Conflict, "QUOTA_EXCEEDED");

    private static async Task PublishUntilOverQuotaAsync(SecureNode node, string key, string topic, string message)
    {
        await Eventually.TrueAsync(async () => (await PublishAsync()).Status != HttpStatusCode.OK, "the quota takes effect");
        AssertOverQuota(await PublishAsync());

        Task<RestAnswer> PublishAsync() => node.SendAsync(key, "POST", $"/v1/topics/{topic}/publish", message);
    }

    /// <summary>Creates a tenant with one topic, and returns the API key of its admin.</summary>
    private static async Task<string> CreateTenantAsync(SecureNode node, string topic)
    {
        await node.SendAsync(node.AdminKey, "POST", "/v1/tenants", """{"name":"acme"}""");
        RestAnswer created = await node.SendAsync(
            node.AdminKey,
            "POST",
            "/v1/admin/keys",
            """{"user":"ada","roles":["admin"],"tenant":"acme"}"""
        );
        string key = created.Json.GetProperty("secret").GetString()!;
        Assert.Equal(HttpStatusCode.Created, (await CreateTopicAsync(node, key, topic)).Status);
        return key;
    }

    private static Task<RestAnswer> CreateTopicAsync(SecureNode node, string key, string name) =>
        node.SendAsync(key, "POST", "/v1/topics", $$"""{"name":"{{name}}","partitions":1}""");

    private static async Task LimitToOneAsync(SecureNode node, string quota) =>
        Assert.Equal(
            HttpStatusCode.OK,
            (await node.SendAsync(node.AdminKey, "PATCH", "/v1/quotas", $$"""{"tenant":"acme","{{quota}}":1}""")).Status
        );
}
