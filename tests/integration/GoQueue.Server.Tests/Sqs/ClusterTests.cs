using GoQueue.Harness.Clusters;
using GoQueue.Server.Runtime;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace GoQueue.Server.Tests.Sqs;

/// <summary>Consecutive requests that reach different nodes, as they do through a load balancer.</summary>
public sealed class ClusterTests
{
    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Every_node_applies_a_changed_attribute_to_the_next_request()
    {
        int[] ports = LoopbackPorts.Take(3);
        string peers = string.Join(',', ports.Select(static (port, i) => $"n{i}=127.0.0.1:{port}"));
        TestNode[] nodes = await Task.WhenAll(
            ports.Select((port, i) => TestNode.StartAsync(["sqs-port=0", $"node-id=n{i}", $"peer-port={port}", $"peers={peers}"]))
        );
        await using TestNode first = nodes[0];
        await using TestNode second = nodes[1];
        await using TestNode third = nodes[2];
        BrokerPorts[] brokers = [.. nodes.Select(static node => node.Host.Services.GetRequiredService<BrokerPorts>())];
        await Eventually.TrueAsync(
            () => brokers.All(static broker => broker.Image.Brokers.Count(static one => one.MayLead) == 3),
            "all nodes have registered"
        );
        SqsClient[] clients = [.. nodes.Select(static node => new SqsClient(node))];
        string queue = await clients[0].CreateAsync("jobs");

        for (int size = 1024; size < 1324; size++)
        {
            await clients[size % 3]
                .CallAsync("SetQueueAttributes", new { QueueUrl = queue, Attributes = new { MaximumMessageSize = $"{size}" } });

            object tooLarge = new { QueueUrl = queue, MessageBody = new string('x', 2000) };
            SqsAnswer[] answers = await Task.WhenAll(clients.Select(client => client.TryAsync("SendMessage", tooLarge)));
            Assert.All(answers, answer => Assert.Contains($"shorter than {size} bytes", answer.Text, StringComparison.Ordinal));
        }
    }
}
