using GoQueue.Server.Tests.Fixtures;

namespace GoQueue.Server.Tests.Sqs;

/// <summary>Consecutive requests that reach different nodes, as they do through a load balancer.</summary>
public sealed class ClusterTests
{
    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Every_node_applies_a_changed_attribute_to_the_next_request()
    {
        await using TestCluster cluster = await TestCluster.StartAsync("sqs-port=0");
        SqsClient[] clients = [.. cluster.Nodes.Select(static node => new SqsClient(node))];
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
