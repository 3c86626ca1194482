using GoQueue.Core;
using GoQueue.Kafka.Topics;
using GoQueue.Metadata.Brokers;

namespace GoQueue.Server.Tests.Kafka;

public sealed class NodeNumbersTests
{
    [Fact]
    public void A_node_has_the_number_at_the_end_of_its_name_and_every_node_another()
    {
        NodeNumbers numbers = new([.. new[] { "a-1", "b-1", "broker-12", "db", "eu.0", "x99999999999" }.Select(Broker)]);

        Assert.Equal((1, 12, 0), (numbers.Of(new NodeId("a-1")), numbers.Of(new NodeId("broker-12")), numbers.Of(new NodeId("eu.0"))));
        int[] others = [.. new[] { "b-1", "db", "x99999999999" }.Select(node => numbers.Of(new NodeId(node)))];
        Assert.All(others, static number => Assert.InRange(number, 1_000_000_000, int.MaxValue));
        Assert.Equal(3, others.Distinct().Count());
        Assert.Equal(-1, numbers.Of(new NodeId("gone-7")));
    }

    private static BrokerImage Broker(string node) =>
        new()
        {
            Node = new NodeId(node),
            Incarnation = Guid.Empty,
            Epoch = BrokerEpoch.None,
            Endpoints = new BrokerEndpoints(new Endpoint("a", 1), new Endpoint("a", 2), new Endpoint("a", 3)),
        };
}
