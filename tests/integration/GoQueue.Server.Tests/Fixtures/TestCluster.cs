using GoQueue.Harness.Clusters;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Runtime;
using GoQueue.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace GoQueue.Server.Tests.Fixtures;

/// <summary>Three nodes in this process that have all registered.</summary>
internal sealed class TestCluster(string[] settings) : IAsyncDisposable
{
    private readonly int[] ports = LoopbackPorts.Take(3);
    private readonly TempFolder[] folders = [new(), new(), new()];
    private TestNode[] nodes = [];

    public IReadOnlyList<TestNode> Nodes => nodes;

    public static async Task<TestCluster> StartAsync(params string[] settings)
    {
        TestCluster cluster = new(settings);
        cluster.nodes = await Task.WhenAll(Enumerable.Range(0, 3).Select(cluster.StartNodeAsync));
        BrokerPorts[] brokers = [.. cluster.nodes.Select(BrokerOf)];
        await Eventually.TrueAsync(
            () => brokers.All(static broker => broker.Image.Brokers.Count(static one => one.MayLead) == 3),
            "all nodes have registered"
        );
        return cluster;
    }

    /// <summary>Returns the index of the node that leads the first partition, according to the first node.</summary>
    public int LeaderOf(string topic)
    {
        Assert.True(BrokerOf(nodes[0]).Image.TryGetTopic(topic, out TopicImage? found));
        return $"{found.Partitions[0].Replicas[0]}"[^1] - '0';
    }

    public async Task WhileStoppedAsync(int index, Func<Task> action)
    {
        await nodes[index].DisposeAsync();
        try
        {
            await action();
        }
        finally
        {
            nodes[index] = await StartNodeAsync(index);
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (TestNode node in nodes)
        {
            await node.DisposeAsync();
        }

        Array.ForEach(folders, static folder => folder.Dispose());
    }

    private static BrokerPorts BrokerOf(TestNode node) => node.Host.Services.GetRequiredService<BrokerPorts>();

    private Task<TestNode> StartNodeAsync(int index)
    {
        string peers = string.Join(',', ports.Select(static (port, i) => $"n{i}=127.0.0.1:{port}"));
        return TestNode.StartAsync(
            [.. settings, $"node-id=n{index}", $"peer-port={ports[index]}", $"peers={peers}"],
            folder: folders[index].Path
        );
    }
}
