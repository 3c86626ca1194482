using System.Text.Json.Nodes;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using GoQueue.Cli.Import;
using GoQueue.Cli.Tests.Commands;
using GoQueue.Cli.Tests.Running;
using GoQueue.Client;

namespace GoQueue.Cli.Tests.Migration;

/// <summary>The target of an import, and a second broker in the role of Kafka.</summary>
public sealed class TwoBrokers : IAsyncLifetime
{
    private IProducer<string?, string?> producer = null!;

    public RunningBroker Source { get; } = new();

    public RunningBroker Target { get; } = new();

    public IAdminClient Kafka { get; private set; } = null!;

    public GoQueueClient Here { get; private set; } = null!;

    public GoQueueClient There { get; private set; } = null!;

    public async Task InitializeAsync()
    {
        await Task.WhenAll(Source.InitializeAsync(), Target.InitializeAsync());
        producer = new ProducerBuilder<string?, string?>(
            new ProducerConfig
            {
                BootstrapServers = Source.Kafka,
                CompressionType = CompressionType.Gzip,
                EnableIdempotence = true,
            }
        ).Build();
        Kafka = new DependentAdminClientBuilder(producer.Handle).Build();
        (Here, There) = (GoQueueClient.Connect(Target.Grpc), GoQueueClient.Connect(Source.Grpc));
    }

    public async Task DisposeAsync()
    {
        Kafka.Dispose();
        producer.Dispose();
        await Here.DisposeAsync();
        await There.DisposeAsync();
        await Task.WhenAll(Source.DisposeAsync(), Target.DisposeAsync());
    }

    /// <summary>Creates a source topic with the messages 0, 1 and 2, and returns its name.</summary>
    internal async Task<string> CreateAsync(params string[] configs)
    {
        string name = Source.NewTopicName() + "-in";
        await Kafka.CreateTopicsAsync([
            new TopicSpecification
            {
                Name = name,
                NumPartitions = 1,
                Configs = configs.Select(static one => one.Split('=')).ToDictionary(static one => one[0], static one => one[1]),
            },
        ]);
        await ProduceAsync(name, "0", "1", "2");
        return name;
    }

    internal Task ProduceAsync(string topic, params IEnumerable<string?> values) =>
        Task.WhenAll(
            values.Select(value =>
                producer.ProduceAsync(
                    new TopicPartition(topic, 0),
                    new()
                    {
                        Key = "k",
                        Value = value,
                        Headers = new()
                        {
                            { "h", [1] },
                            { "h", null },
                            { "h", [] },
                        },
                    }
                )
            )
        );

    internal string[] Arguments(string topics, params string[] options) =>
        ["import", "kafka", Source.Kafka, "--source", "old", "--topics", topics, "-o", "json", .. options];

    internal async Task<JsonNode> ImportAsync(string topic, params string[] options)
    {
        CommandOutcome outcome = await Target.RunAsync(Arguments(topic, options));
        Assert.True(outcome.Code == 0, outcome.Error);
        return JsonNode.Parse(outcome.Text)!;
    }

    internal async Task AssertFailsAsync(string topic, int code, string reason)
    {
        CommandOutcome outcome = await Target.RunAsync(Arguments(topic));
        Assert.True(outcome.Code == code && outcome.Error.Contains(reason, StringComparison.Ordinal), $"{outcome.Code}: {outcome.Error}");
    }

    internal async Task<TopicConfiguration> SettingsAsync(string topic) => (await Here.Admin.DescribeTopicAsync(topic)).Configuration;

    internal static ValueTask<List<ConsumedMessage>> ReadAsync(GoQueueClient cluster, string topic) =>
        TargetReader.ReadAsync(cluster, new TopicPartition(topic, 0), 0, Isolation.Uncommitted).ToListAsync();
}
