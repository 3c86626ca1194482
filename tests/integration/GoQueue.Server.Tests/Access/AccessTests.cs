using System.Net;
using System.Text;
using System.Text.Json;
using GoQueue.Client;
using GoQueue.Metadata.Access;
using GoQueue.Server.Protocols.OpenApi;
using GoQueue.Server.Security;
using GoQueue.Server.Security.Authentication;
using GoQueue.Server.Tests.Fixtures;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using ErrorCode = GoQueue.Core.ErrorCode;

namespace GoQueue.Server.Tests.Access;

/// <summary>Who gets into a node that asks, and what they may do there, from outside.</summary>
public sealed class AccessTests
{
    [Fact]
    public async Task Nobody_gets_in_without_a_credential_that_counts()
    {
        await using SecureNode node = await SecureNode.StartAsync();
        string stranger = ApiKey.Generate().Reveal();

        (await node.SendAsync(null, "GET", "/v1/topics")).IsRefused(HttpStatusCode.Unauthorized, "UNAUTHENTICATED");
        (await node.SendAsync(stranger, "GET", "/v1/topics")).IsRefused(HttpStatusCode.Unauthorized, "UNAUTHENTICATED");
        (await node.SendAsync("gqk_short", "GET", "/v1/topics")).IsRefused(HttpStatusCode.Unauthorized, "UNAUTHENTICATED");
        Assert.Equal(HttpStatusCode.OK, (await node.SendAsync(null, "GET", "/health")).Status);
        Assert.Equal(HttpStatusCode.OK, (await node.SendAsync(node.AdminKey, "GET", "/v1/topics")).Status);

        using HttpClient metrics = new() { BaseAddress = new Uri($"http://{node.Node.Host.Addresses.Metrics}") };
        Assert.Equal(HttpStatusCode.Unauthorized, (await metrics.GetAsync(new Uri("/metrics", UriKind.Relative))).StatusCode);
        metrics.DefaultRequestHeaders.Authorization = new(
            "Basic",
            Convert.ToBase64String(Encoding.UTF8.GetBytes("prometheus:" + node.AdminKey))
        );
        Assert.Contains(
            "goqueue_auth_failures_total 4",
            await metrics.GetStringAsync(new Uri("/metrics", UriKind.Relative)),
            StringComparison.Ordinal
        );

        await using GoQueueClient client = node.Connect(stranger);
        Assert.Equal(ErrorCode.Unauthenticated, (await Assert.ThrowsAsync<GoQueueException>(() => client.Admin.ListTopicsAsync())).Code);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task The_audit_log_has_before_and_after_of_plans_that_were_done_and_of_resets()
    {
        await using SecureNode node = await SecureNode.StartAsync();
        await using GoQueueClient client = node.Connect(node.AdminKey);
        await node.SendAsync(node.AdminKey, "POST", "/v1/topics", """{"name":"orders","partitions":1}""");
        await node.SendAsync(node.AdminKey, "POST", "/v1/topics/orders/publish", """{"value":"a"}""");
        await node.SendAsync(
            node.AdminKey,
            "POST",
            "/v1/groups/billing/commit",
            """{"offsets":[{"topic":"orders","partition":0,"offset":1}]}"""
        );

        const string Five = """{"settings":{"maxAttempts":5}}""";
        string plan = (await node.SendAsync(node.AdminKey, "PATCH", "/v1/topics/orders?dryRun=true", Five))
            .Json.GetProperty("id")
            .GetString()!;
        await node.SendAsync(node.AdminKey, "PATCH", $"/v1/topics/orders?plan={plan}", Five);
        (await node.SendAsync(node.AdminKey, "PATCH", $"/v1/topics/orders?plan={plan}", """{"settings":{"maxAttempts":6}}""")).IsRefused(
            HttpStatusCode.PreconditionFailed,
            "PRECONDITION_FAILED"
        );
        TopicConfiguration seven = new() { MaxAttempts = 7 };
        await client.Admin.AlterTopicAsync(await client.Admin.PlanTopicAlterationAsync("orders", seven), "orders", seven);
        await node.SendAsync(node.AdminKey, "POST", "/v1/groups/billing/reset-offsets", """{"topic":"orders","to":"earliest"}""");

        await Testing.Eventually.TrueAsync(
            () => node.AuditLines() is [.., var last] && last.Contains("reset-offsets", StringComparison.Ordinal) && last.EndsWith('}'),
            "the last request is logged"
        );
        IEnumerable<JsonElement> changes = node.AuditLines()
            .SelectMany(static line =>
                JsonSerializer.Deserialize<JsonElement>(line).TryGetProperty("changes", out JsonElement some)
                    ? some.EnumerateArray().ToArray()
                    : []
            );
        Assert.Equal(
            ["1 to 0", "3 to 5", "5 to 7"],
            changes.Select(static change => $"{change.GetProperty("from")} to {change.GetProperty("to")}").Order(StringComparer.Ordinal)
        );
    }

    [Fact]
    public async Task A_key_may_do_what_its_role_and_rules_say_until_it_is_revoked()
    {
        await using SecureNode node = await SecureNode.StartAsync();
        string key = await node.CreateKeyAsync("billing", "producer");
        await node.SendAsync(node.AdminKey, "POST", "/v1/topics", """{"name":"orders","partitions":1}""");

        Assert.Equal(HttpStatusCode.OK, (await node.SendAsync(key, "POST", "/v1/topics/orders/publish", """{"value":"a"}""")).Status);
        RestAnswer there = await node.SendAsync(key, "GET", "/v1/topics/orders/partitions/0/messages");
        RestAnswer notThere = await node.SendAsync(key, "GET", "/v1/topics/nowhere/partitions/0/messages");
        there.IsRefused(HttpStatusCode.Forbidden, "PERMISSION_DENIED");
        Assert.Equal(
            (there.Status, there.Detail),
            (notThere.Status, notThere.Detail.Replace("nowhere", "orders", StringComparison.Ordinal))
        );

        long rule = await node.AddRuleAsync("""{"user":"billing","actions":["consume"],"resource":"topic","name":"ord*"}""");
        Assert.Equal(HttpStatusCode.OK, (await node.SendAsync(key, "GET", "/v1/topics/orders/partitions/0/messages")).Status);
        RestAnswer test = await node.SendAsync(
            node.AdminKey,
            "POST",
            "/v1/admin/acls/test",
            """{"user":"billing","action":"consume","resource":"topic","name":"orders"}"""
        );
        Assert.Equal(
            (true, rule),
            (test.Json.GetProperty("allowed").GetBoolean(), test.Json.GetProperty("rule").GetProperty("id").GetInt64())
        );

        RestAnswer rotated = await node.SendAsync(
            node.AdminKey,
            "POST",
            $"/v1/admin/keys/{key[4..16]}/rotate",
            """{"overlapMs":3600000}"""
        );
        string next = rotated.Json.GetProperty("secret").GetString()!;
        Assert.Equal(
            [HttpStatusCode.OK, HttpStatusCode.OK],
            [(await node.SendAsync(key, "GET", "/v1/topics")).Status, (await node.SendAsync(next, "GET", "/v1/topics")).Status]
        );
        Assert.Equal(HttpStatusCode.NoContent, (await node.SendAsync(node.AdminKey, "DELETE", $"/v1/admin/keys/{key[4..16]}")).Status);
        (await node.SendAsync(key, "GET", "/v1/topics")).IsRefused(HttpStatusCode.Unauthorized, "UNAUTHENTICATED");
    }

    [Fact]
    public async Task An_open_stream_loses_its_right_with_the_rule()
    {
        await using SecureNode node = await SecureNode.StartAsync();
        string key = await node.CreateKeyAsync("billing");
        long rule = await node.AddRuleAsync("""{"user":"billing","actions":["publish"],"resource":"topic","name":"orders"}""");
        await node.SendAsync(node.AdminKey, "POST", "/v1/topics", """{"name":"orders","partitions":1}""");
        await using GoQueueClient client = node.Connect(key);
        await using GoQueueProducer producer = client.CreateProducer();
        await producer.SendAsync("orders", ProducerMessage.OfText(null, "a"));

        await node.SendAsync(node.AdminKey, "DELETE", $"/v1/admin/acls/{rule}");

        GoQueueException refused = await Assert.ThrowsAsync<GoQueueException>(async () =>
            await producer.SendAsync("orders", ProducerMessage.OfText(null, "b"))
        );
        Assert.Equal(ErrorCode.PermissionDenied, refused.Code);
    }

    [Fact]
    public async Task An_open_stream_ends_with_its_key()
    {
        await using SecureNode node = await SecureNode.StartAsync();
        string key = await node.CreateKeyAsync("billing", "producer");
        await node.SendAsync(node.AdminKey, "POST", "/v1/topics", """{"name":"orders","partitions":1}""");
        await using GoQueueClient client = node.Connect(key);
        await using GoQueueProducer producer = client.CreateProducer();
        await producer.SendAsync("orders", ProducerMessage.OfText(null, "a"));

        await node.SendAsync(node.AdminKey, "DELETE", $"/v1/admin/keys/{key[4..16]}");

        GoQueueException refused = await Assert.ThrowsAsync<GoQueueException>(async () =>
            await producer.SendAsync("orders", ProducerMessage.OfText(null, "b"))
        );
        Assert.Equal(ErrorCode.Unauthenticated, refused.Code);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Names_that_a_caller_may_not_see_are_in_no_list()
    {
        await using SecureNode node = await SecureNode.StartAsync();
        string key = await node.CreateKeyAsync("billing");
        await node.AddRuleAsync("""{"user":"billing","actions":["consume"],"resource":"topic","name":"open"}""");
        await node.AddRuleAsync("""{"user":"billing","actions":["consume"],"resource":"group","name":"mixed"}""");
        foreach (string topic in new[] { "open", "secret" })
        {
            await node.SendAsync(node.AdminKey, "POST", "/v1/topics", $$"""{"name":"{{topic}}","partitions":1}""");
            await node.SendAsync(node.AdminKey, "POST", $"/v1/topics/{topic}/publish", """{"value":"a","delayMs":3600000}""");
        }

        Assert.Equal(
            HttpStatusCode.OK,
            (await node.SendAsync(node.AdminKey, "POST", "/v1/groups/mixed/poll", """{"topics":["open","secret"]}""")).Status
        );
        Assert.Equal(
            HttpStatusCode.OK,
            (await node.SendAsync(node.AdminKey, "POST", "/v1/groups/secret-group/poll", """{"topic":"secret"}""")).Status
        );

        foreach (
            string list in new[]
            {
                "/v1/topics",
                "/v1/groups",
                "/v1/groups/mixed",
                "/v1/delay/stats",
                "/v1/reliability/stats",
                "/v1/priority/stats",
                "/v1/schedules",
                "/v1/transactions",
            }
        )
        {
            RestAnswer answer = await node.SendAsync(key, "GET", list);
            Assert.True(answer.Status == HttpStatusCode.OK, $"{list}: {answer.Json}");
            Assert.DoesNotContain("secret", answer.Json.ToString(), StringComparison.Ordinal);
        }

        Assert.Contains("open", (await node.SendAsync(key, "GET", "/v1/topics")).Json.ToString(), StringComparison.Ordinal);
        await using GoQueueClient client = node.Connect(key);
        Assert.Equal(["open"], (await client.Admin.ListTopicsAsync()).Select(static topic => topic.Name));
    }

    /// <summary>Each with the example of its own description, so that a route whose handler forgets to ask is found here.</summary>
    [Fact]
    public async Task Every_route_that_needs_a_right_refuses_who_has_none()
    {
        await using SecureNode node = await SecureNode.StartAsync();
        string key = await node.CreateKeyAsync("nobody");
        List<string> open = [];
        int asked = 0;
        foreach (
            RouteEndpoint endpoint in node.Node.Host.Services.GetRequiredService<EndpointDataSource>().Endpoints.OfType<RouteEndpoint>()
        )
        {
            if (
                endpoint.Metadata.GetMetadata<EndpointDoc>() is not { } doc
                || (endpoint.Metadata.GetMetadata<NeedsAttribute>() is null && endpoint.Metadata.GetMetadata<NeedsAdminAttribute>() is null)
            )
            {
                continue;
            }

            string method = endpoint.Metadata.GetRequiredMetadata<HttpMethodMetadata>().HttpMethods[0];
            string path = string.Concat(
                endpoint.RoutePattern.PathSegments.Select(static segment =>
                    "/"
                    + string.Concat(
                        segment.Parts.Select(static part =>
                            part is Microsoft.AspNetCore.Routing.Patterns.RoutePatternLiteralPart literal ? literal.Content : "1"
                        )
                    )
                )
            );
            RestAnswer answer = await node.SendAsync(key, method, path, method is "GET" or "DELETE" ? null : doc.Body?.Example ?? "{}");
            asked++;
            if (answer.Status != HttpStatusCode.Forbidden)
            {
                open.Add($"{method} {endpoint.RoutePattern.RawText}: {answer.Status} {answer.Json}");
            }
        }

        Assert.True(asked > 50, $"only {asked} routes were asked");
        Assert.Empty(open);
    }

    /// <summary>Who may delete a topic may restore it, and under another name who may create that one.</summary>
    [Fact]
    public async Task A_topic_is_restored_by_who_may_delete_it()
    {
        await using SecureNode node = await SecureNode.StartAsync();
        string key = await node.CreateKeyAsync("ann");
        await node.SendAsync(node.AdminKey, "POST", "/v1/topics", """{"name":"orders","partitions":1}""");
        await node.SendAsync(node.AdminKey, "DELETE", "/v1/topics/orders");
        await using GoQueueClient client = node.Connect(key);
        Assert.Empty(await client.Admin.ListDeletedTopicsAsync());
        Assert.Equal(
            ErrorCode.PermissionDenied,
            (await Assert.ThrowsAsync<GoQueueException>(() => client.Admin.RestoreTopicAsync("orders"))).Code
        );

        await node.AddRuleAsync("""{"user":"ann","actions":["describe","delete"],"resource":"topic","name":"orders"}""");
        Assert.Equal("orders", Assert.Single(await client.Admin.ListDeletedTopicsAsync()).Name);
        Assert.Equal(
            ErrorCode.PermissionDenied,
            (await Assert.ThrowsAsync<GoQueueException>(() => client.Admin.RestoreTopicAsync("orders", "mine"))).Code
        );
        Assert.Equal("orders", (await client.Admin.RestoreTopicAsync("orders")).Name);
        await client.Admin.EraseTopicAsync("orders");
        Assert.Empty(await client.Admin.ListDeletedTopicsAsync());
    }

    [Fact]
    public async Task Acts_and_refusals_are_in_the_audit_log()
    {
        await using (SecureNode node = await SecureNode.StartAsync())
        {
            string key = await node.CreateKeyAsync("bob\u00e9");
            await node.SendAsync(node.AdminKey, "POST", "/v1/topics", """{"name":"orders","partitions":1}""");
            for (int i = 0; i < 20; i++)
            {
                await node.SendAsync(key, "DELETE", "/v1/topics/orders");
            }

            await node.SendAsync(node.AdminKey, "DELETE", "/v1/topics/nowhere");
            await using GoQueueClient client = node.Connect(node.AdminKey);
            await client.Nodes.AlterSettingsAsync(
                new Contracts.V1.AlterSettingsRequest
                {
                    Set =
                    {
                        new Contracts.V1.SettingValue { Key = "replication.max-lag", Value = "11s" },
                    },
                }
            );
            await client.Admin.DeleteTopicAsync("orders");

            string[] lines = [];
            await Testing.Eventually.SoonAsync(
                () =>
                    (lines = node.AuditLines()).Length >= 5
                    && Array.Exists(lines, static line => line.Contains("DeleteTopic", StringComparison.Ordinal)),
                "the deletion is audited"
            );
            JsonElement[] entries = [.. lines.Select(static line => JsonSerializer.Deserialize<JsonElement>(line))];

            Assert.Contains(entries, static entry => Is(entry, "admin-key-file", "POST /v1/topics", "topic orders", "ok"));
            Assert.Contains(entries, static entry =>
                Is(entry, "admin-key-file", "DELETE /v1/topics/{topic}", "topic nowhere", "refused: 404")
            );
            Assert.Contains(entries, static entry => Is(entry, "admin-key-file", "/goqueue.v1.GoQueue/DeleteTopic", "topic orders", "ok"));
            Assert.Contains(
                "\"replication.max-lag\", \"value\": \"11s\"",
                entries
                    .Single(static entry => Is(entry, "admin-key-file", "/goqueue.v1.Nodes/AlterSettings", "cluster", "ok"))
                    .GetProperty("request")
                    .GetString(),
                StringComparison.Ordinal
            );
            Assert.Contains(
                "\"bob",
                entries
                    .Single(static entry => entry.GetProperty("act").GetString() == "POST /v1/admin/keys")
                    .GetProperty("request")
                    .GetString(),
                StringComparison.Ordinal
            );
            Assert.InRange(entries.Count(static entry => Is(entry, "bob\u00e9", "delete", "topic orders", "denied")), 1, 15);
            Assert.All(entries, static entry => Assert.Equal("127.0.0.1", entry.GetProperty("address").GetString()));
        }
    }

    private static bool Is(JsonElement entry, string user, string act, string on, string result) =>
        (entry.GetProperty("user").GetString(), entry.GetProperty("act").GetString(), entry.GetProperty("result").GetString())
            == (user, act, result)
        && entry.GetProperty("on").EnumerateArray().Any(one => one.GetString() == on);
}
