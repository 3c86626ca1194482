using GoQueue.Client;
using GoQueue.Testing;

namespace GoQueue.Server.Tests.Access;

[Trait("Speed", "Slow")]
public sealed class DryRunAuditTests
{
    [Fact]
    public async Task A_password_in_a_query_string_is_masked()
    {
        await using SecureNode node = await SecureNode.StartAsync();

        await node.SendAsync(node.AdminKey, "DELETE", "/v1/topics/orders?u=https%3A%2F%2Fme%3Ahunter2@127.0.0.1%2F");

        await Eventually.TrueAsync(() => node.AuditLines() is [var line] && line.EndsWith('}'), "the log is written");
        Assert.Contains("https://***@127.0.0.1", node.AuditLines()[0], StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_dry_run_in_a_body_or_a_gRPC_message_is_marked()
    {
        await using SecureNode node = await SecureNode.StartAsync();
        await node.SendAsync(node.AdminKey, "POST", "/v1/topics", """{"name":"orders","partitions":1}""");
        await node.SendAsync(node.AdminKey, "POST", "/v1/topics/orders/purge", """{"dryRun":true}""");
        await node.SendAsync(node.AdminKey, "POST", "/v1/topics/orders/purge", "{}");
        await using GoQueueClient client = node.Connect(node.AdminKey);
        await client.Nodes.AlterSettingsAsync(
            new()
            {
                DryRun = true,
                Set =
                {
                    new Contracts.V1.SettingValue { Key = "replication.max-lag", Value = "11s" },
                },
            }
        );

        await Eventually.TrueAsync(() => node.AuditLines() is [_, _, _, var last] && last.EndsWith('}'), "the log is written");
        Assert.Equal(
            [false, true, false, true],
            node.AuditLines().Select(static line => line.Contains("dry run", StringComparison.Ordinal))
        );
    }

    [Fact]
    public async Task An_action_on_jobs_is_recorded_and_a_list_is_not()
    {
        await using SecureNode node = await SecureNode.StartAsync();
        await node.SendAsync(node.AdminKey, "POST", "/v1/topics", """{"name":"orders","partitions":1}""");
        await node.SendAsync(node.AdminKey, "PUT", "/v1/groups/billing", """{"settings":{"topics":["orders"]}}""");
        await node.SendAsync(node.AdminKey, "POST", "/v1/topics/orders/publish", """{"value":"a"}""");

        await node.SendAsync(node.AdminKey, "GET", "/v1/groups/billing/jobs?state=waiting");
        await using GoQueueClient client = node.Connect(node.AdminKey);
        await client.Jobs.CancelAsync(JobTarget.At("billing", "orders", (0, 1)) with { IsDryRun = true });
        await node.SendAsync(
            node.AdminKey,
            "POST",
            "/v1/groups/billing/jobs/cancel",
            """{"topic":"orders","selection":{"state":"waiting"}}"""
        );

        await Eventually.TrueAsync(() => node.AuditLines() is [_, _, _, var last] && last.EndsWith('}'), "the log is written");
        Assert.Equal([true, false], node.AuditLines().Skip(2).Select(static line => line.Contains("dry run", StringComparison.Ordinal)));
        Assert.Contains("job orders/0/", node.AuditLines()[^1], StringComparison.Ordinal);
    }
}
