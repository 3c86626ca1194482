using System.Globalization;
using System.Net;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Topics;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Server.Tests.Kafka;
using GoQueue.Server.Tests.Sqs;
using GoQueue.Testing;
using static GoQueue.Server.Tests.Sns.SnsClient;

namespace GoQueue.Server.Tests.Sns;

/// <summary>The log that orders the messages of a FIFO topic, and that keeps the copies for a queue that cannot store them now.</summary>
public sealed class TopicLogTests(SqsNode node) : IClassFixture<SqsNode>
{
    private SnsClient Sns => new(node.Client);

    private SqsClient Sqs => node.Client;

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task All_queues_get_one_order_from_publishers_on_different_nodes()
    {
        await using TestCluster cluster = await TestCluster.StartAsync("sqs-port=0");
        SnsClient[] clients = [.. cluster.Nodes.Select(static one => new SnsClient(new SqsClient(one)))];
        string topic = await clients[0].CreateAsync("orders.fifo");
        string[] queues = ["a.fifo", "b.fifo", "c.fifo"];
        foreach (string queue in queues)
        {
            await clients[0].SubscribeAsync(topic, queue);
        }

        await Task.WhenAll(
            clients.Select((client, i) => client.PublishInOrderAsync(topic, [.. Enumerable.Range(0, 40).Select(n => $"{i}-{n}")]))
        );

        List<SqsMessage>[] received = await Task.WhenAll(queues.Select(queue => clients[0].ConsumeAsync(queue, 120)));
        Assert.Single(received.Select(static all => string.Join(' ', FieldOf(all, "Message"))).Distinct(StringComparer.Ordinal));
        Assert.All(received, static all =>
        {
            decimal[] numbers =
            [
                .. FieldOf(all, "SequenceNumber").Select(static text => decimal.Parse(text, CultureInfo.InvariantCulture)),
            ];
            Assert.Equal(numbers.Distinct().Order(), numbers);
            Assert.All(FieldOf(all, "SignatureVersion"), static version => Assert.Equal("1", version));
        });

        static IEnumerable<string> FieldOf(List<SqsMessage> messages, string name) =>
            messages.Select(message => (string)JsonNode.Parse(message.Body)![name]!);
    }

    [Theory]
    [InlineData("orders")]
    [InlineData("orders.fifo")]
    [Trait("Speed", "Slow")]
    public async Task An_unavailable_queue_neither_fails_a_publish_nor_loses_its_copies(string topic)
    {
        await using TestCluster cluster = await TestCluster.StartAsync("sqs-port=0");
        (string lone, string healthy) = ($"lone-{topic}", $"healthy-{topic}");
        await cluster.Nodes[0].SendAsync("POST", "/v1/topics", $$"""{"name":"{{lone}}","partitions":1,"replicationFactor":1}""");
        int down = cluster.LeaderOf(lone);
        SnsClient sns = new(new SqsClient(cluster.Nodes[(down + 1) % 3]));
        await sns.SubscribeAsync(await sns.CreateAsync(topic), lone, Raw);
        await sns.SubscribeAsync(topic, healthy, Raw);

        await cluster.WhileStoppedAsync(down, async () =>
        {
            await sns.PublishInOrderAsync(topic, "a", "b", "c");
            Assert.Equal("a b c", await ConsumeAsync(healthy));
        });

        Assert.Equal("a b c", await ConsumeAsync(lone));
        await sns.Sqs.WaitForCountsAsync(lone, "0/0/0");
        await sns.Sqs.WaitForCountsAsync(healthy, "0/0/0");

        async Task<string> ConsumeAsync(string queue) =>
            string.Join(' ', (await sns.ConsumeAsync(queue, 3)).Select(static one => one.Body));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_waiting_copy_becomes_a_dead_letter_before_the_log_fills_the_storage_quota()
    {
        await using TestCluster cluster = await TestCluster.StartAsync("sqs-port=0");
        await cluster.Nodes[0].SendAsync("POST", "/v1/topics", """{"name":"lone.fifo","partitions":1,"replicationFactor":1}""");
        int down = cluster.LeaderOf("lone.fifo");
        SnsClient sns = new(new SqsClient(cluster.Nodes[(down + 1) % 3]));
        string topic = await sns.CreateAsync("crowded.fifo");
        await sns.SubscribeAsync(
            topic,
            "lone.fifo",
            Raw,
            ("FilterPolicyScope", "MessageBody"),
            ("FilterPolicy", """{"a":[1]}"""),
            RedriveTo(await sns.Sqs.CreateAsync("dead.fifo"))
        );
        await sns.Sqs.Node.SendAsync("PATCH", "/v1/quotas", """{"tenant":"default","maxStoredBytes":4000000}""");

        await cluster.WhileStoppedAsync(down, async () =>
        {
            await sns.PublishInOrderAsync(topic, """{"a":1}""");
            await sns.PublishInOrderAsync(
                topic,
                [.. Enumerable.Range(0, 8).Select(static _ => RandomNumberGenerator.GetHexString(200_000))]
            );

            Assert.Equal("""{"a":1}""", Assert.Single(await sns.ConsumeAsync("dead.fifo", 1)).Body);
        });
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Relayed_messages_leave_the_log_and_stay_deduplicated()
    {
        string topic = await Sns.CreateAsync("trimmed.fifo");
        await Sns.SubscribeAsync(topic, topic, Raw);
        (string, string)[] fifo = [("MessageGroupId", "g"), ("MessageDeduplicationId", "1")];
        SnsResponse first = await Sns.TryPublishAsync(topic, "a", fifo);
        await Sns.ConsumeAsync(topic, 1);

        await Eventually.TrueAsync(
            async () =>
                (await Sqs.Node.SendAsync("GET", $"/v1/topics/{topic}.sns/partitions/0/messages?offset=earliest"))
                    .Json.GetProperty("messages")
                    .GetArrayLength() == 0,
            "the log is empty"
        );

        SnsResponse again = await Sns.TryPublishAsync(topic, "a", fifo);
        Assert.Equal(
            (first.All("MessageId")[0], first.All("SequenceNumber")[0]),
            (again.All("MessageId")[0], again.All("SequenceNumber")[0])
        );
        Assert.Equal("0/0/0", await Sqs.CountsAsync(topic));
    }

    [Theory]
    [InlineData("POST", "/publish", """{"value":"a"}""")]
    [InlineData("POST", "/publish", """{"value":"a","delayMs":1000}""")]
    [InlineData("POST", "/partitions", """{"total":2}""")]
    [InlineData("PATCH", "", """{"retentionMs":1000}""")]
    [InlineData("PATCH", "", """{"cleanupPolicy":"compact"}""")]
    public async Task Other_interfaces_cannot_write_or_endanger_the_log(string method, string path, string body)
    {
        await Sns.PublishInOrderAsync(await Sns.CreateAsync("guarded.fifo"), "a");

        RestAnswer answer = await Sqs.Node.SendAsync(method, $"/v1/topics/guarded.fifo.sns{path}", body);

        Assert.Equal(HttpStatusCode.BadRequest, answer.Status);
        Assert.Contains("log of an SNS topic", answer.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_topic_that_is_created_again_starts_with_an_empty_log()
    {
        for (int round = 0; round < 2; round++)
        {
            string topic = await Sns.CreateAsync("again.fifo");
            await Sns.SubscribeAsync(topic, $"again-{round}.fifo", Raw);
            await Sns.PublishInOrderAsync(topic, "a");
            Assert.Equal("a", await Sns.DrainAsync($"again-{round}.fifo"));

            await Sns.CallAsync("DeleteTopic", ("TopicArn", ArnOf(topic)));
            Assert.Equal(HttpStatusCode.NotFound, (await Sqs.Node.SendAsync("GET", $"/v1/topics/{topic}.sns")).Status);
        }
    }

    [Theory]
    [InlineData("taken.fifo", "taken.fifo.sns")]
    [InlineData("cased.fifo", "Cased.fifo.sns")]
    public async Task A_topic_keeps_working_if_an_ordinary_topic_has_the_name_of_its_log(string topic, string ordinary)
    {
        await Sqs.Node.CreateTopicAsync(ordinary);
        await Sns.SubscribeAsync(await Sns.CreateAsync(topic), topic, Raw);

        await Sns.PublishInOrderAsync(topic, "a", "a", "b");
        await Sns.CallAsync("DeleteTopic", ("TopicArn", ArnOf(topic)));

        Assert.Equal("a b", await Sns.DrainAsync(topic));
        Assert.Equal(HttpStatusCode.OK, (await Sqs.Node.SendAsync("GET", $"/v1/topics/{ordinary}")).Status);
    }

    [Fact]
    public async Task A_pattern_does_not_match_the_log()
    {
        await using TestNode own = await TestNode.StartAsync(["sqs-port=0", "kafka-port=0"]);
        SnsClient sns = new(new SqsClient(own));
        await own.CreateTopicAsync("orders");
        await own.SendAsync("PUT", "/v1/groups/audit", """{"settings":{"topics":["orders*"]}}""");
        await sns.PublishInOrderAsync(await sns.CreateAsync("orders.fifo"), "a");
        await own.PublishAsync("orders", """{"value":"native"}""");
        using KafkaWire kafka = await KafkaWire.ConnectAsync(own.Host.Addresses.Kafka!);

        RestAnswer polled = await own.SendAsync("POST", "/v1/groups/audit/poll", """{"topics":["orders*"],"max":10}""");
        MetadataResponse listed = await kafka.AskAsync<MetadataRequest, MetadataResponse>(ApiKey.Metadata, 12, new() { Topics = null });

        Assert.Equal("orders", Assert.Single(polled.Json.GetProperty("messages").EnumerateArray()).GetProperty("topic").GetString());
        Assert.DoesNotContain(".sns", $"{(await own.SendAsync("GET", "/v1/groups/audit")).Json}", StringComparison.Ordinal);
        Assert.Equal("orders", Assert.Single(listed.Topics).Name);
    }

    [Fact]
    public async Task The_log_needs_no_topic_quota()
    {
        await using TestNode own = await TestNode.StartAsync(["sqs-port=0"]);
        SnsClient sns = new(new SqsClient(own));
        await sns.SubscribeAsync(await sns.CreateAsync("only.fifo"), "only.fifo", Raw);
        await own.SendAsync("PATCH", "/v1/quotas", """{"tenant":"default","maxTopics":1}""");

        await sns.PublishInOrderAsync("only.fifo", "a");

        Assert.Equal("a", await sns.DrainAsync("only.fifo"));
    }
}
