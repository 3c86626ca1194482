using GoQueue.Harness.Clusters;
using GoQueue.Server.Runtime;
using GoQueue.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace GoQueue.Server.Tests.Fixtures;

/// <summary>Three nodes in this process that have all registered.</summary>
internal sealed class TestCluster(TestNode[] nodes) : IAsyncDisposable
{
    public IReadOnlyList<TestNode> Nodes => nodes;

    public static async Task<TestCluster> StartAsync(params string[] settings)
    {
        int[] ports = LoopbackPorts.Take(3);
        string peers = string.Join(',', ports.Select(static (port, i) => $"n{i}=127.0.0.1:{port}"));
        TestNode[] nodes = await Task.WhenAll(
            ports.Select((port, i) => TestNode.StartAsync([.. settings, $"node-id=n{i}", $"peer-port={port}", $"peers={peers}"]))
        );
        BrokerPorts[] brokers = [.. nodes.Select(static node => node.Host.Services.GetRequiredService<BrokerPorts>())];
        await Eventually.TrueAsync(
            () => brokers.All(static broker => broker.Image.Brokers.Count(static one => one.MayLead) == 3),
            "all nodes have registered"
        );
        return new(nodes);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (TestNode node in nodes)
        {
            await node.DisposeAsync();
        }
    }
}
