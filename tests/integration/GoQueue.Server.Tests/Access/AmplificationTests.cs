using System.Net;
using System.Text.Json;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Kafka.Records;
using GoQueue.Server.Security;
using GoQueue.Server.Security.Audit;
using GoQueue.Server.Tests.Access.Matrix;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace GoQueue.Server.Tests.Access;

/// <summary>Small inputs that would expand into a large response or log.</summary>
public sealed class AmplificationTests
{
    [Fact]
    public async Task Decoding_stops_at_its_size_limit()
    {
        await using SecureNode node = await StartAsync();
        string name = new('n', 1000);
        string schema = $$$"""{"type":"array","items":{"type":"record","name":"N","fields":[{"name":"{{{name}}}","type":"boolean"}]}}""";
        JsonElement registered = await new RestRequest(
            "POST",
            "/schemas/subjects/t-value/versions",
            JsonSerializer.Serialize(new { schema })
        ).RunAsync(node, node.AdminKey);
        byte[] value = [0, 0, 0, 0, registered.GetProperty("id").GetByte(), 0x80, 0x80, 0x02, .. new byte[(1 << 14) + 1]];
        await node.SendAsync(node.AdminKey, "POST", "/v1/topics/t/publish", JsonSerializer.Serialize(new { valueBase64 = value }));

        Assert.Equal(
            "MESSAGE_TOO_LARGE",
            (await new RestRequest("GET", "/v1/topics/t/partitions/0/messages/0/decoded").SendAsync(node, node.AdminKey)).Error
        );
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_compressed_batch_is_bounded_and_its_control_characters_are_read_as_base64()
    {
        await using SecureNode node = await StartAsync();
        string text = string.Concat(Enumerable.Repeat("é\"a\n", 100_000));

        Assert.Equal("MessageTooLarge", await ProduceAsync(new byte[17 << 20]));
        Assert.Null(await ProduceAsync(System.Text.Encoding.UTF8.GetBytes(text)));
        Assert.Null(await ProduceAsync(new byte[2 << 20]));

        Assert.Equal(text, (await ReadAsync(0)).GetProperty("value").GetString());
        Assert.Equal(2 << 20, (await ReadAsync(1)).GetProperty("valueBase64").GetBytesFromBase64().Length);

        async Task<JsonElement> ReadAsync(int offset) =>
            (await node.SendAsync(node.AdminKey, "GET", $"/v1/topics/t/partitions/0/messages?offset={offset}&limit=1")).Json.GetProperty(
                "messages"
            )[0];

        async Task<string?> ProduceAsync(byte[] value)
        {
            ProduceRequest request = new()
            {
                Acks = -1,
                Topics = [new() { Name = "t", Partitions = [new() { Records = new(Compressed(value)) }] }],
            };
            return (await KafkaCall.Of<ProduceRequest, ProduceResponse>(request, version: 11).SendAsync(node, node.AdminKey)).Error;
        }
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task The_denials_of_one_user_add_a_bounded_number_of_audit_lines()
    {
        await using SecureNode node = await StartAsync();
        AuditLog audit = node.Node.Host.Services.GetRequiredService<AuditLog>();
        for (int i = 0; i < 5 * DenialBudget.Burst; i++)
        {
            audit.RecordAggregated(new Caller { User = "loud" }, "describe", $"topic t{i}", "denied");
            if (i % 500 == 0) // the writer drops denials if it lags
            {
                await audit.RecordAsync(new Caller { User = "quiet" }, $"step {i};", new AuditTrail(), "ok");
                await Eventually.TrueAsync(() => Count($"step {i};") == 1, "the log is written");
            }
        }

        Assert.InRange(Count("\"loud\""), DenialBudget.Burst, 2 * DenialBudget.Burst);
        Assert.NotEqual(0, Count("(further resources)"));

        int Count(string text) => node.AuditLines().Count(line => line.Contains(text, StringComparison.Ordinal));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task The_count_of_repeated_denials_is_written_without_a_further_denial()
    {
        await using SecureNode node = await StartAsync();
        AuditLog audit = node.Node.Host.Services.GetRequiredService<AuditLog>();

        for (int i = 0; i < 25; i++)
        {
            audit.RecordAggregated(new Caller { User = "loud" }, "describe", "topic t", "denied");
        }

        await Eventually.TrueAsync(
            () => node.AuditLines().Where(static line => line.Contains("\"loud\"", StringComparison.Ordinal)).Sum(CountOf) == 25,
            "every denial is counted"
        );

        static int CountOf(string line) => (int?)System.Text.Json.Nodes.JsonNode.Parse(line)!["count"] ?? 1;
    }

    [Fact]
    public void Padding_hides_neither_a_resource_nor_the_body_from_the_audit_log()
    {
        AuditTrail trail = new();
        Microsoft.AspNetCore.Http.DefaultHttpContext http = new();
        http.Features.Set(trail);

        Enumerable.Range(0, 500).ToList().ForEach(i => trail.Add($"topic t{i}"));
        AuditTrail.RecordBody(http, System.Text.Encoding.UTF8.GetBytes("{" + new string(' ', 2 << 20) + """ "a\"  b":  1}"""));

        Assert.Equal("topic t499", trail.Resources[^1]);
        Assert.Equal("""{ "a\"  b": 1}""", trail.Request);
    }

    [Fact]
    public void A_user_or_tenant_that_fills_the_audit_log_must_wait_and_others_need_not()
    {
        AuditBudget budget = new(TimeProvider.System);

        budget.Charge(new Caller { Tenant = "acme", User = "ann" }, 2 * AuditBudget.BurstBytes);

        Assert.InRange(budget.DebtOf(new Caller { Tenant = "acme", User = "ann" }).TotalMinutes, 10, 18);
        Assert.Equal(TimeSpan.Zero, budget.DebtOf(new Caller { Tenant = "acme", User = "bob" }));

        budget.Charge(new Caller { Tenant = "acme", User = "eve" }, AuditBudget.UsersPerTenant * AuditBudget.BurstBytes);

        Assert.NotEqual(TimeSpan.Zero, budget.DebtOf(new Caller { Tenant = "acme", User = "bob" }));
        Assert.Equal(
            TimeSpan.Zero,
            budget.DebtOf(
                new Caller
                {
                    Tenant = "acme",
                    User = "ada",
                    Roles = ["admin"],
                }
            )
        );
        Assert.Equal(TimeSpan.Zero, budget.DebtOf(new Caller { User = "ann" }));
    }

    [Theory]
    [InlineData("""{"dryRun": true}""", 400)]
    [InlineData("""{"dry_run":"true"}""", 400)]
    [InlineData("""{"plan":"abc"}""", 400)]
    [InlineData("""{"validateOnly":true}""", 400)]
    [InlineData("""{"expectedVersion":1}""", 400)]
    [InlineData(null, 400, "?validateOnly=true")]
    [InlineData(null, 400, "?expected_version=1")]
    [InlineData(null, 400, "?dryRnu=true")]
    [InlineData(null, 400, "?dryRun%3Dtrue")]
    [InlineData(null, 400, "?preview=true")]
    [InlineData(null, 400, "?dry=true")]
    [InlineData(null, 400, "?now=true&check=true")]
    [InlineData(null, 400, "?now=true&amp;dryRun=true")]
    [InlineData(null, 400, "?expectedVersoin=1")]
    [InlineData(null, 204, "?_=1767225600")]
    [InlineData("""{"dryRun":false}""", 204)]
    [Trait("Speed", "Slow")]
    public async Task A_deletion_rejects_a_safeguard_that_it_would_ignore(string? body, int status, string query = "")
    {
        await using TestNode node = await TestNode.StartAsync();
        await node.CreateTopicAsync("orders");

        Assert.Equal(status, (int)(await node.SendAsync("DELETE", "/v1/topics/orders" + query, body)).Status);
        Assert.Equal(status == 400 ? 200 : 404, (int)(await node.SendAsync("GET", "/v1/topics/orders")).Status);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task An_error_does_not_repeat_an_API_key()
    {
        await using SecureNode node = await SecureNode.StartAsync();

        RestAnswer response = await node.SendAsync(node.AdminKey, "DELETE", $"/v1/admin/keys/{node.AdminKey}");

        Assert.Contains("gqk_***", response.Json.GetRawText(), StringComparison.Ordinal);
        Assert.DoesNotContain(node.AdminKey, response.Json.GetRawText(), StringComparison.Ordinal);
    }

    private static byte[] Compressed(byte[] value)
    {
        using RecordBatchBuilder builder = new();
        builder.Reset(codec: CompressionCodec.Gzip);
        Assert.True(builder.TryAppend(UnixMillis.From(TimeProvider.System), [], true, value, false, [], int.MaxValue));
        using SharedBuffer bytes = builder.Build();
        return bytes.Span.ToArray();
    }

    private static async Task<SecureNode> StartAsync()
    {
        SecureNode node = await SecureNode.StartAsync("kafka-port=0");
        Assert.Equal(
            HttpStatusCode.Created,
            (await node.SendAsync(node.AdminKey, "POST", "/v1/topics", """{"name":"t","partitions":1}""")).Status
        );
        return node;
    }
}
