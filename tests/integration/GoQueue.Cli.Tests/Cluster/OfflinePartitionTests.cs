using GoQueue.Cli.Tests.Running;
using GoQueue.Testing;

namespace GoQueue.Cli.Tests.Cluster;

public sealed class OfflinePartitionTests
{
    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Commands_serve_the_other_partitions_and_name_the_offline_one()
    {
        using TempFolder folder = new();
        using InProcess cli = new();
        await using Harness.Clusters.Cluster cluster = await Harness.Clusters.Cluster.StartAsync(
            AppContext.BaseDirectory,
            folder.Path,
            3,
            ["--set", "forwarding.leader-wait=2s"],
            null,
            CancellationToken.None
        );
        Assert.Equal(0, (await RunAsync("topic create orders --partitions 3 --replication-factor 1 --job-history 1h")).Code);
        Assert.Equal(0, (await RunAsync("topic create orders.dlq --partitions 3 --replication-factor 1")).Code);
        await cluster.Nodes[2].StopAsync();
        await Eventually.TrueAsync(async () => (await RunAsync("offsets orders")).Code == 4, "a partition is offline");

        for (int i = 0; i < 10; i++)
        {
            Assert.Equal(0, (await RunAsync($"produce orders -m message-{i}")).Code);
        }

        Assert.Equal(10, (await RunAsync("consume orders")).Text.Split("message-").Length - 1);
        await Assert.AllAsync<string>(
            [
                "offsets orders",
                "consume orders",
                "delayed list orders",
                "delayed stats orders",
                "schedule list",
                "dlq redrive orders",
                "dlq discard orders",
            ],
            async line =>
            {
                CommandOutcome outcome = await RunAsync(line);
                Assert.Equal(4, outcome.Code);
                Assert.Contains("omits unavailable partitions of topic orders", outcome.Error, StringComparison.Ordinal);
            }
        );

        Task<CommandOutcome> RunAsync(string line) => cli.RunAsync([.. line.Split(' '), "--server", cluster.Endpoints[0]]);
    }
}
