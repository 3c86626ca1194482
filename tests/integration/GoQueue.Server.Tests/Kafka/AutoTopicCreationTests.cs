using System.Net;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Topics;
using GoQueue.Metadata;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Runtime;
using GoQueue.Server.Tests.Access;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace GoQueue.Server.Tests.Kafka;

public sealed class AutoTopicCreationTests
{
    [Fact]
    public async Task Metadata_creates_a_valid_topic_if_the_request_allows_it()
    {
        await using TestNode node = await TestNode.StartAsync(["kafka-port=0", "topics.default-partitions=2"]);
        using KafkaWire client = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
        using KafkaWire other = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);

        Assert.Equal(KafkaError.UnknownTopicOrPartition, await RequestAsync(client, "orders", mayCreate: false));
        KafkaError[] concurrent = await Task.WhenAll(RequestAsync(client, "orders"), RequestAsync(other, "orders"));
        Assert.Equal([KafkaError.None, KafkaError.None], concurrent);
        foreach (string invalid in new[] { "Orders", "two words", "no-tenant/orders", "__consumer_offsets", "__transaction_state" })
        {
            Assert.Equal(KafkaError.InvalidTopic, await RequestAsync(client, invalid));
        }

        Assert.Equal(HttpStatusCode.BadRequest, (await node.SendAsync("POST", "/v1/topics", """{"name":"__consumer_offsets"}""")).Status);
        TopicImage topic = Assert.Single(ImageOf(node).Topics);
        Assert.Equal(("orders", 2, Partitioner.Murmur2), (topic.Name, topic.Partitions.Count, topic.Settings.Partitioner));

        await Eventually.TrueAsync(
            async () =>
            {
                await client.AskAsync((short)ApiKey.Metadata, 1, static body =>
                {
                    KafkaWire.Int32(body, 1);
                    KafkaWire.Text(body, "legacy");
                });
                return ImageOf(node).TryGetTopic("legacy", out _);
            },
            "a request version without the flag creates the topic"
        );
    }

    [Fact]
    public async Task The_option_disables_creation()
    {
        await using TestNode node = await TestNode.StartAsync(["kafka-port=0", "topics.auto-create=false"]);
        using KafkaWire client = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);

        Assert.Equal(KafkaError.UnknownTopicOrPartition, await RequestAsync(client, "orders"));
        Assert.Empty(ImageOf(node).Topics);
    }

    [Fact]
    public async Task A_dead_letter_topic_fits_the_messages_of_its_source()
    {
        await using TestNode node = await TestNode.StartAsync(["kafka-port=0"]);
        using KafkaWire client = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
        await node.CreateTopicAsync("orders", partitions: 1, """{"maxMessageBytes":4000000}""");

        Assert.Equal(KafkaError.None, await RequestAsync(client, "orders.dlq"));

        Assert.True(ImageOf(node).TryGetTopic("orders.dlq", out TopicImage? topic));
        Assert.Single(topic.Partitions);
        Assert.True(topic.Settings.MaxMessageBytes > 4_000_000);
    }

    [Fact]
    public async Task Creation_requires_the_create_permission_and_is_audited()
    {
        await using SecureNode node = await SecureNode.StartAsync("kafka-port=0");
        using KafkaWire client = await node.ConnectKafkaAsync("PLAIN", await node.CreateKeyAsync("ada", "producer"));

        Assert.Equal(KafkaError.TopicAuthorizationFailed, await RequestAsync(client, "orders"));
        Assert.Empty(ImageOf(node.Node).Topics);

        await node.AddRuleAsync("""{"user":"ada","actions":["create"],"resource":"topic","name":"orders"}""");
        Assert.Equal(KafkaError.None, await RequestAsync(client, "orders"));
        string[] expected = ["Kafka AutoCreateTopic", "topic orders", "ada"];
        await Eventually.TrueAsync(
            () => node.AuditLines().Any(line => expected.All(part => line.Contains(part, StringComparison.Ordinal))),
            "the creation is in the audit log"
        );
    }

    [Fact]
    public async Task A_topic_belongs_to_the_tenant_and_counts_toward_its_quota()
    {
        await using SecureNode node = await SecureNode.StartAsync("kafka-port=0");
        await node.SendAsync(node.AdminKey, "POST", "/v1/tenants", """{"name":"acme"}""");
        RestAnswer quota = await node.SendAsync(node.AdminKey, "PATCH", "/v1/quotas", """{"tenant":"acme","maxTopics":1}""");
        Assert.Equal(HttpStatusCode.OK, quota.Status);
        RestAnswer key = await node.SendAsync(
            node.AdminKey,
            "POST",
            "/v1/admin/keys",
            """{"user":"ada","roles":["admin"],"tenant":"acme"}"""
        );
        using KafkaWire client = await node.ConnectKafkaAsync("PLAIN", key.Json.GetProperty("secret").GetString()!);
        using KafkaWire outsider = await node.ConnectKafkaAsync("PLAIN", await node.CreateKeyAsync("bob", "operator"));

        Assert.Equal(KafkaError.TopicAuthorizationFailed, await RequestAsync(outsider, "acme/orders"));
        Assert.Equal(KafkaError.None, await RequestAsync(client, "orders"));
        Assert.Equal(KafkaError.PolicyViolation, await RequestAsync(client, "invoices"));
        Assert.Equal(KafkaError.PolicyViolation, await RequestAsync(client, "orders.dlq"));

        Assert.Equal("acme/orders", Assert.Single(ImageOf(node.Node).Topics).Name);
    }

    private static MetadataImage ImageOf(TestNode node) => node.Host.Services.GetRequiredService<BrokerPorts>().Image;

    /// <summary>Requests a topic's metadata until its creation is no longer pending, as a client does.</summary>
    private static async Task<KafkaError> RequestAsync(KafkaWire client, string name, bool mayCreate = true)
    {
        MetadataRequest request = new() { Topics = [new() { Name = name }], MayCreate = mayCreate };
        MetadataResponse.Topic topic = new();
        await Eventually.TrueAsync(
            async () =>
            {
                topic = Assert.Single((await client.AskAsync<MetadataRequest, MetadataResponse>(ApiKey.Metadata, 12, request)).Topics);
                return topic.Error != KafkaError.LeaderNotAvailable;
            },
            "the creation has finished"
        );
        Assert.Equal(name, topic.Name);
        return topic.Error;
    }
}
