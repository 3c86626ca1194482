using System.Net;
using System.Text.Json;
using GoQueue.Client;
using GoQueue.Contracts.V1;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Testing;
using ErrorCode = GoQueue.Core.ErrorCode;

namespace GoQueue.Server.Tests.Access;

/// <summary>Two teams on one node who know nothing of each other, and an admin who sees both.</summary>
public sealed class TenantTests
{
    [Fact]
    public async Task A_deleted_tenant_leaves_no_transactional_ids_or_traces_to_other_tenants()
    {
        await using SecureNode node = await SecureNode.StartAsync();
        await RunAsync("POST", "/v1/tenants", """{"name":"former"}""");
        await RunAsync("POST", "/v1/topics", """{"name":"former/orders","partitions":1,"tracing":"100%"}""");
        await RunAsync("POST", "/v1/topics/former%2Forders/publish", """{"key":"former-key","value":"a"}""");
        await RunAsync("POST", "/v1/producers/init", """{"transactionalId":"former/billing"}""");
        await GoQueue.Testing.Eventually.TrueAsync(() => ShowsKeyAsync(node.AdminKey), "the trace is written");
        await RunAsync("GET", "/v1/transactions/former%2Fbilling");

        await RunAsync("DELETE", "/v1/topics/former%2Forders");
        await RunAsync("DELETE", "/v1/tenants/former");

        Assert.False(await ShowsKeyAsync(await node.CreateKeyAsync("reader", "consumer")));
        Assert.Equal(HttpStatusCode.NotFound, (await node.SendAsync(node.AdminKey, "GET", "/v1/transactions/former%2Fbilling")).Status);

        Task RunAsync(string method, string path, string? body = null) =>
            new Matrix.RestRequest(method, path, body).RunAsync(node, node.AdminKey);

        async Task<bool> ShowsKeyAsync(string key) =>
            (await node.SendAsync(key, "GET", "/v1/traces/search?key=former-key"))
                .Json.GetRawText()
                .Contains("former-key", StringComparison.Ordinal);
    }

    [Fact]
    public async Task Two_tenants_have_topics_and_groups_of_the_same_names()
    {
        await using SecureNode node = await SecureNode.StartAsync();
        (string acme, string beta) = (await KeyAsync(node, "acme"), await KeyAsync(node, "beta"));
        await node.SendAsync(node.AdminKey, "POST", "/v1/topics", """{"name":"orders","partitions":1}""");

        foreach ((string key, string who) in new[] { (acme, "acme"), (beta, "beta"), (node.AdminKey, "default") })
        {
            if (who != "default")
            {
                RestAnswer created = await node.SendAsync(key, "POST", "/v1/topics", """{"name":"orders","partitions":1}""");
                Assert.Equal((HttpStatusCode.Created, "orders"), (created.Status, created.Json.GetProperty("name").GetString()));
            }

            RestAnswer published = await node.SendAsync(key, "POST", "/v1/topics/orders/publish", $$"""{"value":"{{who}}"}""");
            Assert.Equal((HttpStatusCode.OK, "orders"), (published.Status, published.Json.GetProperty("topic").GetString()));
        }

        foreach ((string key, string who) in new[] { (acme, "acme"), (beta, "beta"), (node.AdminKey, "default") })
        {
            JsonElement message = Assert.Single(
                (await node.SendAsync(key, "POST", "/v1/groups/billing/poll", """{"topic":"orders"}"""))
                    .Json.GetProperty("messages")
                    .EnumerateArray()
            );
            Assert.Equal(("orders", who), (message.GetProperty("topic").GetString(), message.GetProperty("value").GetString()));
            Assert.Equal(
                HttpStatusCode.OK,
                (
                    await node.SendAsync(
                        key,
                        "POST",
                        "/v1/groups/billing/ack",
                        $$"""{"receipts":["{{message.GetProperty("receipt").GetString()}}"]}"""
                    )
                ).Status
            );
        }

        Assert.Equal("""["orders"]""", Names(await node.SendAsync(acme, "GET", "/v1/topics"), "topics", "name"));
        Assert.Equal("""["billing"]""", Names(await node.SendAsync(beta, "GET", "/v1/groups"), "groups", "group"));
        Assert.Equal(
            """["acme/orders","beta/orders","orders"]""",
            Names(await node.SendAsync(node.AdminKey, "GET", "/v1/topics"), "topics", "name")
        );
        Assert.Equal(HttpStatusCode.OK, (await node.SendAsync(node.AdminKey, "GET", "/v1/topics/acme%2Forders")).Status);

        await node.SendAsync(acme, "DELETE", "/v1/topics/orders");
        Assert.Equal("""["orders"]""", Names(await node.SendAsync(acme, "GET", "/v1/deleted-topics"), "topics", "name"));
        Assert.Equal("[]", Names(await node.SendAsync(beta, "GET", "/v1/deleted-topics"), "topics", "name"));
        await node.SendAsync(acme, "POST", "/v1/deleted-topics/orders/restore", """{"newTopic":"old"}""");
        Assert.Equal(
            """["acme/old","beta/orders","orders"]""",
            Names(await node.SendAsync(node.AdminKey, "GET", "/v1/topics"), "topics", "name")
        );
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_tenant_gets_the_figures_of_its_own_topics_by_the_names_it_gave_them()
    {
        await using SecureNode node = await SecureNode.StartAsync();
        string acme = await KeyAsync(node, "acme");
        await node.SendAsync(node.AdminKey, "POST", "/v1/topics", """{"name":"orders-of-others","partitions":1}""");
        await node.SendAsync(acme, "POST", "/v1/topics", """{"name":"orders","partitions":1}""");
        await using GoQueueClient client = node.Connect(acme);

        ListTopicStatsResponse answer = await client.Admin.ListTopicStatsAsync(
            new ListTopicStatsRequest { Prefix = "orders", Order = TopicOrder.Idle }
        );

        Assert.Equal(("orders", 1), (Assert.Single(answer.Topics).Topic, answer.Total));
        Assert.Equal("""["orders"]""", Names(await node.SendAsync(acme, "GET", "/v1/topic/stats?sort=busy"), "topics", "name"));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Dead_letters_go_back_to_the_topic_of_their_tenant_and_others_see_nothing_of_it()
    {
        await using SecureNode node = await SecureNode.StartAsync();
        (string acme, string beta) = (await KeyAsync(node, "acme"), await KeyAsync(node, "beta"));
        await node.SendAsync(acme, "POST", "/v1/topics", """{"name":"orders","partitions":1}""");
        await node.SendAsync(acme, "POST", "/v1/topics/orders/publish", """{"value":"one"}""");
        JsonElement message = Assert.Single(
            (await node.SendAsync(acme, "POST", "/v1/groups/billing/poll", """{"topic":"orders","waitMs":5000}"""))
                .Json.GetProperty("messages")
                .EnumerateArray()
        );
        await node.SendAsync(
            acme,
            "POST",
            "/v1/groups/billing/reject",
            $$"""{"receipts":["{{message.GetProperty("receipt").GetString()}}"]}"""
        );

        JsonElement plan = default;
        await Eventually.TrueAsync(
            async () =>
                (
                    plan = (await node.SendAsync(acme, "POST", "/v1/redrives", """{"topic":"orders.dlq","givenUpBy":"billing"}""")).Json
                ).TryGetProperty("letters", out JsonElement letters)
                && letters.GetInt64() == 1,
            "the dead letter"
        );
        Assert.Equal("""[{"topic":"orders","letters":1}]""", plan.GetProperty("targets").GetRawText());
        string path = $"/v1/redrives/{plan.GetProperty("id")}";
        (await node.SendAsync(beta, "POST", path + "/start", "{}")).IsRefused(HttpStatusCode.NotFound, "UNKNOWN_JOB");
        Assert.Empty((await node.SendAsync(beta, "GET", "/v1/redrives")).Json.GetProperty("redrives").EnumerateArray());
        Assert.Equal(HttpStatusCode.Accepted, (await node.SendAsync(acme, "POST", path + "/start", "{}")).Status);
        await Eventually.TrueAsync(
            async () => (await node.SendAsync(acme, "GET", path)).Json.GetProperty("state").GetString() == "done",
            "it is sent again"
        );
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task The_client_needs_to_know_nothing_of_tenants()
    {
        await using SecureNode node = await SecureNode.StartAsync();
        await using GoQueueClient acme = node.Connect(await KeyAsync(node, "acme"));
        await using GoQueueClient beta = node.Connect(await KeyAsync(node, "beta"));
        foreach ((GoQueueClient client, string who) in new[] { (acme, "acme"), (beta, "beta") })
        {
            Assert.Equal("orders", (await client.Admin.CreateTopicAsync("orders", 1)).Name);
            await using GoQueueProducer producer = client.CreateProducer();
            await producer.SendAsync("orders", ProducerMessage.OfText("k", who));
        }

        await using GoQueueConsumer consumer = beta.CreateConsumer(new ConsumerOptions { Topic = "orders" });
        await foreach (ConsumedMessage message in consumer.ReadAsync())
        {
            Assert.Equal("beta", message.ValueText);
            break;
        }

        GoQueueException missing = await Assert.ThrowsAsync<GoQueueException>(() => beta.Admin.DescribeTopicAsync("invoices"));
        Assert.Equal((ErrorCode.UnknownTopic, "topic 'invoices' does not exist"), (missing.Code, missing.Detail));
    }

    /// <summary>Whatever rules and roles say, and whether or not the other thing exists.</summary>
    [Fact]
    public async Task Nobody_reaches_what_is_another_tenants()
    {
        await using SecureNode node = await SecureNode.StartAsync();
        string acme = await KeyAsync(node, "acme");
        string other = await node.CreateKeyAsync("guest", "producer", "consumer", "operator");
        await node.SendAsync(acme, "POST", "/v1/topics", """{"name":"orders","partitions":1}""");

        foreach (string topic in new[] { "acme%2Forders", "acme%2Fnothing" })
        {
            (await node.SendAsync(other, "GET", $"/v1/topics/{topic}")).IsRefused(HttpStatusCode.Forbidden, "PERMISSION_DENIED");
            (await node.SendAsync(other, "POST", $"/v1/topics/{topic}/publish", """{"value":"x"}""")).IsRefused(
                HttpStatusCode.Forbidden,
                "PERMISSION_DENIED"
            );
        }

        (await node.SendAsync(other, "POST", "/v1/groups/g/poll", """{"topic":"acme/orders"}""")).IsRefused(
            HttpStatusCode.Forbidden,
            "PERMISSION_DENIED"
        );
        Assert.DoesNotContain("acme", (await node.SendAsync(other, "GET", "/v1/topics")).Json.ToString(), StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.OK, (await node.SendAsync(other, "POST", "/v1/groups/all/poll", """{"topics":["*"]}""")).Status);

        // The cluster belongs to nobody's tenant, whatever role they have there.
        (await node.SendAsync(acme, "GET", "/v1/admin/cluster")).IsRefused(HttpStatusCode.Forbidden, "PERMISSION_DENIED");
        (await node.SendAsync(acme, "GET", "/v1/admin/keys")).IsRefused(HttpStatusCode.Forbidden, "PERMISSION_DENIED");
        (await node.SendAsync(acme, "GET", "/v1/tenants")).IsRefused(HttpStatusCode.Forbidden, "PERMISSION_DENIED");
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_tenant_goes_when_nothing_is_left_of_it()
    {
        await using SecureNode node = await SecureNode.StartAsync();
        (await node.SendAsync(node.AdminKey, "POST", "/v1/admin/keys", """{"user":"billing","tenant":"acme"}""")).IsRefused(
            HttpStatusCode.NotFound,
            "UNKNOWN_TENANT"
        );
        string acme = await KeyAsync(node, "acme");
        await node.SendAsync(acme, "POST", "/v1/topics", """{"name":"orders","partitions":2}""");
        await using GoQueueClient admin = node.Connect(node.AdminKey);

        Tenant described = (await admin.Tenants.ListAsync()).Single(static tenant => tenant.Name == "acme");
        Assert.Equal((1, 2, 1), (described.TopicCount, described.PartitionCount, described.KeyCount));
        RestAnswer refused = await node.SendAsync(node.AdminKey, "DELETE", "/v1/tenants/acme");
        refused.IsRefused(HttpStatusCode.PreconditionFailed, "PRECONDITION_FAILED");
        Assert.Contains("topic acme/orders", refused.Detail, StringComparison.Ordinal);

        await node.SendAsync(acme, "DELETE", "/v1/topics/orders");
        await node.SendAsync(node.AdminKey, "DELETE", $"/v1/admin/keys/{acme[4..16]}");
        Assert.Equal(HttpStatusCode.NoContent, (await node.SendAsync(node.AdminKey, "DELETE", "/v1/tenants/acme")).Status);
        (await node.SendAsync(node.AdminKey, "POST", "/v1/topics", """{"name":"acme/orders"}""")).IsRefused(
            HttpStatusCode.BadRequest,
            "INVALID_TOPIC_NAME"
        );
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Dead_letters_say_where_they_were_in_the_words_of_their_tenant()
    {
        await using SecureNode node = await SecureNode.StartAsync();
        string acme = await KeyAsync(node, "acme");
        await node.SendAsync(acme, "POST", "/v1/topics", """{"name":"orders","partitions":1}""");
        await node.SendAsync(acme, "POST", "/v1/topics/orders/publish", """{"value":"a"}""");
        JsonElement message = (await node.SendAsync(acme, "POST", "/v1/groups/billing/poll", """{"topic":"orders"}""")).Json.GetProperty(
            "messages"
        )[0];
        await node.SendAsync(
            acme,
            "POST",
            "/v1/groups/billing/reject",
            $$"""{"receipts":["{{message.GetProperty("receipt").GetString()}}"]}"""
        );

        string letters = string.Empty;
        await Eventually.TrueAsync(
            async () =>
                (
                    letters = (await node.SendAsync(acme, "GET", "/v1/topics/orders.dlq/partitions/0/messages?offset=0")).Json.ToString()
                ).Contains("goqueue-dlq-source", StringComparison.Ordinal),
            "there is a dead letter"
        );

        Assert.Contains("orders/0/0", letters, StringComparison.Ordinal);
        Assert.DoesNotContain("acme", letters, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Who_sends_more_than_a_quota_allows_waits_and_is_told_how_long()
    {
        await using SecureNode node = await SecureNode.StartAsync();
        string acme = await KeyAsync(node, "acme");
        await node.SendAsync(acme, "POST", "/v1/topics", """{"name":"orders","partitions":1}""");
        Assert.Equal(
            HttpStatusCode.OK,
            (await node.SendAsync(node.AdminKey, "PATCH", "/v1/quotas", """{"tenant":"acme","publishBytesPerSecond":100000}""")).Status
        );
        string message = $$"""{"value":"{{new string('x', 150_000)}}"}""";

        int sent = 1;
        Assert.Null(await WaitedAsync(acme));
        for (string? waited = null; waited is null; sent++)
        {
            waited = await WaitedAsync(acme); // each is more than a second's worth, so soon one has to wait
            Assert.True(waited is null ? sent < 100 : int.Parse(waited) is > 0 and < 10_000, $"after {sent}: {waited}");
        }

        (await node.SendAsync(node.AdminKey, "PATCH", "/v1/quotas", """{"user":"billing","publishBytesPerSecond":10}""")).Json.GetProperty(
            "user"
        );
        Assert.Equal(HttpStatusCode.OK, (await node.SendAsync(acme, "POST", "/v1/topics/orders/publish", message)).Status);
        RestAnswer refused = await node.SendAsync(acme, "POST", "/v1/topics/orders/publish", message);
        refused.IsRefused(HttpStatusCode.TooManyRequests, "OVERLOADED");
        Assert.Contains("user billing has exceeded its quota of 10 published bytes/s", refused.Detail, StringComparison.Ordinal);

        RestAnswer stored = await node.SendAsync(acme, "GET", "/v1/topics/orders/partitions/0/offsets");
        Assert.Equal(sent + 1, stored.Json.GetProperty("highWatermark").GetInt64());

        async Task<string?> WaitedAsync(string key)
        {
            using HttpRequestMessage request = new(HttpMethod.Post, "/v1/topics/orders/publish")
            {
                Content = new StringContent(message, System.Text.Encoding.UTF8, "application/json"),
            };
            request.Headers.Authorization = new("Bearer", key);
            using HttpResponseMessage answer = await node.Node.Http.SendAsync(request);
            Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
            return answer.Headers.TryGetValues("goqueue-throttle-ms", out IEnumerable<string>? waited) ? waited.Single() : null;
        }
    }

    /// <summary>Of a tenant that is made, with the role that may do everything in it.</summary>
    private static async Task<string> KeyAsync(SecureNode node, string tenant)
    {
        Assert.Equal(
            HttpStatusCode.Created,
            (await node.SendAsync(node.AdminKey, "POST", "/v1/tenants", $$"""{"name":"{{tenant}}"}""")).Status
        );
        RestAnswer made = await node.SendAsync(
            node.AdminKey,
            "POST",
            "/v1/admin/keys",
            $$"""{"user":"billing","roles":["admin"],"tenant":"{{tenant}}"}"""
        );
        return made.Json.GetProperty("secret").GetString()!;
    }

    private static string Names(RestAnswer answer, string list, string name) =>
        JsonSerializer.Serialize(answer.Json.GetProperty(list).EnumerateArray().Select(one => one.GetProperty(name).GetString()));
}
