using GoQueue.Kafka.Groups;
using GoQueue.Kafka.Protocol;
using GoQueue.Server.Tests.Access;
using GoQueue.Server.Tests.Fixtures;

namespace GoQueue.Server.Tests.Kafka;

public sealed class RegexSubscriptionTests
{
    [Fact]
    public async Task An_expression_selects_later_topics_and_changes_independently_of_the_named_topics()
    {
        await using TestNode node = await TestNode.StartAsync(["kafka-port=0"]);
        using KafkaWire client = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
        using KafkaWire reconnected = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
        await node.CreateTopicAsync("old-orders-eu", partitions: 1);
        ConsumerGroupHeartbeatResponse response = await client.SubscribeAsync("one", null, "orders-.*");
        Assert.Equal(0, response.CountPartitions());

        await node.CreateTopicAsync("orders-eu", partitions: 2);
        response = await reconnected.HeartbeatAsync(response);
        Assert.Equal(2, response.CountPartitions());

        response = await reconnected.SubscribeAsync("one", ["old-orders-eu"], epoch: response.Epoch);
        Assert.Equal(3, response.CountPartitions());
        Assert.Equal(response.Epoch, (await reconnected.HeartbeatAsync(response)).Epoch);
        ConsumerGroupDescribeResponse.Member member = Assert.Single((await client.DescribeConsumerGroupAsync()).Members);
        Assert.Equal(("orders-.*", "old-orders-eu"), (member.Pattern, Assert.Single(member.Topics)));

        response = await reconnected.SubscribeAsync("one", null, string.Empty, response.Epoch);
        Assert.Equal(1, response.CountPartitions());
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task An_invalid_or_unsupported_expression_is_rejected()
    {
        await using TestNode node = await TestNode.StartAsync(["kafka-port=0"]);
        using KafkaWire client = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
        string[] patterns = ["[", "a)(b", "(?!a).*", "[[:alpha:]]+", "(a{1000}){1000}", new string('a', 1025)];

        foreach (string pattern in patterns)
        {
            Assert.Equal(KafkaError.InvalidRegularExpression, (await client.SubscribeAsync("one", null, pattern)).Error);
        }
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_subscription_selects_only_permitted_topics()
    {
        await using SecureNode node = await SecureNode.StartAsync("kafka-port=0");
        await node.SendAsync(node.AdminKey, "POST", "/v1/topics", """{"name":"orders","partitions":1}""");
        await node.SendAsync(node.AdminKey, "POST", "/v1/topics", """{"name":"salaries","partitions":2}""");
        await node.AddRuleAsync("""{"user":"ada","actions":["consume"],"resource":"topic","name":"orders"}""");
        await node.AddRuleAsync("""{"user":"ada","actions":["consume"],"resource":"group","name":"billing"}""");
        using KafkaWire client = await node.ConnectKafkaAsync("PLAIN", await node.CreateKeyAsync("ada"));

        Assert.Equal(1, (await client.SubscribeAsync("one", null, ".*")).CountPartitions());
        Assert.Equal(KafkaError.TopicAuthorizationFailed, (await client.SubscribeAsync("two", ["missing"])).Error);
    }
}
