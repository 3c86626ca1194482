using System.Text.Json;
using GoQueue.Cli.Tests.Running;
using GoQueue.Testing;

namespace GoQueue.Cli.Tests.Commands;

public sealed class TenantUserTests
{
    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Commands_need_only_the_permissions_on_the_resources_that_they_return()
    {
        using TempFolder folder = new();
        string admin = Path.Combine(folder.Path, "admin.key");
        string user = Path.Combine(folder.Path, "user.key");
        string snapshot = Path.Combine(folder.Path, "snapshot");
        string[] ports = ["--http-port", "0", "--grpc-port", "0", "--metrics-port", "0"];
        string[] settings = ["--set", "auth.enabled=true", "--set", $"auth.admin-key-file={admin}"];
        using GoQueueProcess dev = GoQueueProcess.Start(["dev", "--ephemeral", .. ports, "-o", "json", "--", .. settings]);
        await Eventually.TrueAsync(() => dev.OutputSoFar.Contains('\n', StringComparison.Ordinal), "the broker is ready");
        string server = JsonDocument.Parse(dev.OutputSoFar).RootElement.GetProperty("grpc").GetString()!;
        await RunAsync(admin, "tenant", "create", "acme");
        await RunAsync(admin, "key", "create", "ada", "--tenant", "acme", "--role", "admin", "--write", user);
        await RunAsync(user, "topic", "create", "orders");

        await RunAsync(user, "snapshot", "create", snapshot);
        await RunAsync(user, "snapshot", "restore", snapshot, "--prefix", "old-");
        await RunAsync(user, "topic", "describe", "old-orders");

        string viewer = Path.Combine(folder.Path, "viewer.key");
        using InProcess failed = new();
        string[] inUnknownTenant = ["key", "create", "bob", "--tenant", "missing", "--role", "viewer", "--write", viewer];
        Assert.NotEqual(0, (await failed.RunAsync(["--server", server, "--key-file", admin, .. inUnknownTenant])).Code);
        Assert.False(File.Exists(viewer));
        await RunAsync(admin, "key", "create", "bob", "--tenant", "acme", "--role", "viewer", "--write", viewer);
        await RunAsync(user, "schedule", "upsert", "orders", "daily", "--every", "24h", "-m", "secret");
        await RunAsync(user, "topic", "create", "orders.dlq");
        await RunAsync(user, "produce", "orders.dlq", "-m", "secret");
        string schedules = await RunAsync(viewer, "schedule", "list", "-o", "json");
        Assert.Contains("daily", schedules, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", schedules, StringComparison.Ordinal);
        Assert.Matches(@"orders\.dlq\s+1\s+hidden", await RunAsync(viewer, "dlq", "list", "-o", "table"));

        dev.Signal("TERM");
        await dev.EndAsync();

        async Task<string> RunAsync(string keyFile, params string[] arguments)
        {
            using InProcess cli = new();
            CommandOutcome outcome = await cli.RunAsync(["--server", server, "--key-file", keyFile, .. arguments]);
            Assert.True(outcome.Code == 0, outcome.Error);
            return outcome.Text;
        }
    }
}
