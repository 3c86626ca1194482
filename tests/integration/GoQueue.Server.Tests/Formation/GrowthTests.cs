using GoQueue.Harness.Clusters;
using GoQueue.Server.Runtime;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace GoQueue.Server.Tests.Formation;

public sealed class GrowthTests
{
    [Theory]
    [InlineData("builtin")]
    [InlineData("dotnext")]
    [Trait("Speed", "Slow")]
    public async Task The_only_initial_voter_rejoins_with_an_empty_disk(string engine)
    {
        int[] ports = LoopbackPorts.Take(3);
        TestNode first = await StartAsync(0, 0);
        await using TestNode second = await StartAsync(1, 0);
        await using TestNode third = await StartAsync(2, 0);
        await first.CreateTopicAsync("orders");
        await Eventually.TrueAsync(
            async () => $"{(await first.SendAsync("GET", "/v1/admin/quorum")).Json}".Split("\"voter\"").Length == 4,
            "all nodes vote"
        );
        await first.DisposeAsync();

        await using TestNode replaced = await StartAsync(0, 0, 1, 2).WaitAsync(TimeSpan.FromMinutes(1));

        await Eventually.TrueAsync(
            async () => (await replaced.SendAsync("GET", "/v1/topics/orders")).Status == System.Net.HttpStatusCode.OK,
            "the node has the metadata"
        );

        Task<TestNode> StartAsync(int i, params int[] peers) =>
            TestNode.StartAsync([
                $"metadata.engine={engine}",
                $"node-id=n{i}",
                $"peer-port={ports[i]}",
                $"peers={string.Join(',', peers.Select(peer => $"n{peer}=127.0.0.1:{ports[peer]}"))}",
            ]);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_default_replication_factor_follows_the_cluster_and_health_names_a_single_copy()
    {
        int[] ports = LoopbackPorts.Take(3);
        await using TestNode first = await StartAsync(0);
        await first.CreateTopicAsync("orders", 3);
        await first.CreateTopicAsync("scratch", 1, """{"replicationFactor":1}""");
        Assert.DoesNotContain("only one replica", await HealthAsync(), StringComparison.Ordinal);

        await using TestNode second = await StartAsync(1);
        await using TestNode third = await StartAsync(2);

        await AwaitCopiesAsync("orders");
        Assert.Contains("topic scratch has only one replica", await HealthAsync(), StringComparison.Ordinal);
        await first.SendAsync("PATCH", "/v1/topics/scratch", """{"replicationFactor":3}""");
        await AwaitCopiesAsync("scratch");
        Assert.DoesNotContain("only one replica", await HealthAsync(), StringComparison.Ordinal);

        Task<TestNode> StartAsync(int i) =>
            TestNode.StartAsync([$"node-id=n{i}", $"peer-port={ports[i]}", $"peers=n0=127.0.0.1:{ports[0]}"]);

        async Task<string> HealthAsync() => (await first.SendAsync("GET", "/v1/admin/health")).Json.ToString();

        Task AwaitCopiesAsync(string name) =>
            Eventually.TrueAsync(
                () =>
                    first.Host.Services.GetRequiredService<BrokerPorts>().Image.Topics.Single(topic => topic.Name == name) is var topic
                    && topic.Settings.ReplicationFactor == 3
                    && topic.Partitions.All(static one => one.InSync.Count == 3),
                $"{name} has three in-sync replicas"
            );
    }
}
