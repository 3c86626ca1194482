using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using DotNet.Testcontainers.Builders;
using DotNet.Testcontainers.Networks;

namespace GoQueue.ContainerJudge;

/// <summary>The cluster of <c>deploy/compose.yaml</c>.</summary>
internal static class ThreeNodes
{
    private static readonly string[] Names = ["n1", "n2", "n3"];

    /// <summary>Each node restarts in its turn while messages are published; none that was acknowledged is lost.</summary>
    public static async Task RestartInTurnAsync(string image)
    {
        await using INetwork network = new NetworkBuilder().Build();
        await network.CreateAsync();
        List<Node> nodes =
        [
            .. Names.Select(name => new Node(
                Node.Of(image)
                    .WithNetwork(network)
                    .WithNetworkAliases(name)
                    .WithHostname(name)
                    .WithEnvironment("GOQUEUE_NODE_ID", name)
                    .WithEnvironment("GOQUEUE_PEERS", string.Join(',', Names.Select(static peer => $"{peer}={peer}:7000")))
                    .Build()
            )),
        ];
        try
        {
            await Task.WhenAll(nodes.Select(static node => node.StartAsync()));
            await nodes[0].CreateTopicAsync("orders", replicas: 3);

            ConcurrentBag<string> stored = [];
            using CancellationTokenSource enough = new();
            Task publishing = PublishAsync(nodes, stored, enough.Token);
            foreach (Node node in nodes)
            {
                int before = stored.Count;
                await node.Container.StopAsync();
                await node.StartAsync();
                while (stored.Count < before + 50)
                {
                    await Task.Delay(TimeSpan.FromMilliseconds(50));
                }
            }

            await enough.CancelAsync();
            await publishing;
            HashSet<string> there = [.. await nodes[0].ReadAsync("orders")];
            Expect.That(
                stored.All(there.Contains),
                $"all of {stored.Count} acknowledged messages are there, not only {stored.Count(there.Contains)}"
            );
            Console.WriteLine($"three nodes restarted in turn: all of {stored.Count} acknowledged messages are there");
        }
        finally
        {
            foreach (Node node in nodes)
            {
                await node.DisposeAsync();
            }
        }
    }

    private static async Task PublishAsync(List<Node> nodes, ConcurrentBag<string> stored, CancellationToken enough)
    {
        for (int i = 0; !enough.IsCancellationRequested; i++)
        {
            string value = i.ToString(CultureInfo.InvariantCulture);
            try
            {
                if (await nodes[i % nodes.Count].PublishAsync("orders", value) == HttpStatusCode.OK)
                {
                    stored.Add(value);
                }
            }
            catch (Exception failed)
                when (failed
                        is HttpRequestException
                            or System.Net.Sockets.SocketException
                            or OperationCanceledException
                            or ObjectDisposedException
                )
            {
                // This node is the one that restarts.
            }
        }
    }
}
