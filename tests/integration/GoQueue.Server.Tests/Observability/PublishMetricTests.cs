using System.Globalization;
using System.Net;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Records;
using GoQueue.Server.Tests.Access;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Server.Tests.Grpc;
using GoQueue.Server.Tests.Kafka;
using GoQueue.Server.Tests.Sqs;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Tests.Observability;

public sealed class PublishMetricTests
{
    [Fact]
    public async Task Each_protocol_counts_a_success_and_each_rejection_once()
    {
        await using TestNode node = await TestNode.StartAsync(["kafka-port=0", "sqs-port=0"]);
        await node.SendAsync("POST", "/v1/topics", """{"name":"orders","partitions":1,"settings":{"maxMessageBytes":1024}}""");
        await node.ReadAsync("orders"); // waits until the partition has a leader
        SqsClient sqs = new(node);
        await sqs.CreateAsync("mail", ("MaximumMessageSize", "1024"));
        using GrpcWireClient grpc = new(new Uri($"http://{node.Host.Addresses.Grpc}"));
        using KafkaWire kafka = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);

        foreach ((string suffix, int size) in new[] { ("", 1), ("", 2000), ("-missing", 1) })
        {
            string value = new('x', size);
            await node.SendAsync("POST", $"/v1/topics/orders{suffix}/publish", $$"""{"value":"{{value}}"}""");
            V1.Message message = new() { Value = Google.Protobuf.ByteString.CopyFromUtf8(value) };
            await grpc.CallAsync(
                "/goqueue.v1.GoQueue/Publish",
                new V1.PublishRequest { Topic = $"orders{suffix}", Messages = { message } }
            );
            await ProduceAsync(kafka, $"orders{suffix}", size);
            await sqs.TryAsync("SendMessage", new { QueueUrl = $"mail{suffix}", MessageBody = value });
        }

        Dictionary<string, double> series = await ScrapeAsync(node);
        Assert.All(["rest", "grpc", "kafka", "sqs"], one =>
            Assert.Equal(1, series[$"producer_publish_duration_seconds_count{{protocol={one}}}"])
        );
        Assert.Equal((3, 1), (series["messages_produced_total{topic=orders}"], series["messages_produced_total{topic=mail}"]));
        Assert.Equal(3, series["produce_errors_total{topic=orders,error_type=MESSAGE_TOO_LARGE}"]);
        Assert.Equal(1, series["produce_errors_total{topic=mail,error_type=INVALID_ARGUMENT}"]);
        Assert.Equal(4, series["producer_refusals_total{code=UNKNOWN_TOPIC}"]);
        Assert.Equal(4, series["producer_messages_total"]);

        await node.SendAsync("DELETE", "/v1/topics/orders");
        Assert.DoesNotContain((await ScrapeAsync(node)).Keys, static name => name.Contains("topic=orders", StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_throttle_time_of_a_Kafka_producer_is_counted()
    {
        await using TestNode node = await TestNode.StartAsync(["kafka-port=0"]);
        await node.CreateTopicAsync("orders", partitions: 1);
        using KafkaWire kafka = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
        await node.SendAsync("PATCH", "/v1/quotas", """{"tenant":"default","publishBytesPerSecond":1000}""");

        await ProduceAsync(kafka, "orders", 5000);

        Dictionary<string, double> series = await ScrapeAsync(node);
        Assert.InRange(series["quotas_wait_time_seconds_total{quota=publish}"], 1, 60);
        Assert.InRange(series["quotas_throttle_time_seconds_total{quota=publish,subject=tenant default}"], 1, 60);
    }

    [Fact]
    public async Task A_denial_names_the_user_and_the_topic()
    {
        await using SecureNode node = await SecureNode.StartAsync("auth.open-metrics=true");
        await node.SendAsync(node.AdminKey, "POST", "/v1/topics", """{"name":"orders"}""");
        string key = await node.CreateKeyAsync("ann", "viewer");

        Assert.Equal(HttpStatusCode.Forbidden, (await node.SendAsync(key, "POST", "/v1/topics/orders/publish", """{"value":1}""")).Status);

        Dictionary<string, double> series = await ScrapeAsync(node.Node);
        Assert.Equal(1, series["produce_errors_total{topic=orders,error_type=PERMISSION_DENIED}"]);
        Assert.Equal(1, series["auth_denied_requests_total{tenant=default,user=ann,topic=orders,group=}"]);
    }

    private static async Task ProduceAsync(KafkaWire kafka, string topic, int size)
    {
        using RecordBatchBuilder builder = new();
        Assert.True(builder.TryAppend(UnixMillis.From(TimeProvider.System), [], new byte[size], int.MaxValue));
        using SharedBuffer batch = builder.Build();
        ProduceRequest request = new()
        {
            Acks = -1,
            Topics = [new() { Name = topic, Partitions = [new() { Records = new(batch.Memory) }] }],
        };
        await kafka.AskAsync<ProduceRequest, ProduceResponse>(ApiKey.Produce, 9, request);
    }

    /// <summary>The names lack the prefix and the quotes.</summary>
    private static async Task<Dictionary<string, double>> ScrapeAsync(TestNode node)
    {
        using HttpClient client = new();
        string text = await client.GetStringAsync(new Uri($"http://{node.Host.Addresses.Metrics}/metrics"));
        return text.Replace("\"", "", StringComparison.Ordinal)
            .Split('\n')
            .Where(static line => line.StartsWith("goqueue_", StringComparison.Ordinal))
            .ToDictionary(
                static line => line["goqueue_".Length..line.LastIndexOf(' ')],
                static line => double.Parse(line[line.LastIndexOf(' ')..], CultureInfo.InvariantCulture)
            );
    }
}
