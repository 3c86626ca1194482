using Confluent.Kafka;
using Confluent.Kafka.Admin;
using GoQueue.Cli.Tests.Running;

namespace GoQueue.Cli.Tests.Commands;

/// <summary>Topic and broker configs as a Kafka client sees them, and their interaction with the native interfaces.</summary>
[Trait("Speed", "Slow")]
public sealed class KafkaConfigTests(RunningBroker broker) : IClassFixture<RunningBroker>, IDisposable
{
    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("goqueue-configs-");
    private readonly IAdminClient kafka = new AdminClientBuilder(new AdminClientConfig { BootstrapServers = broker.Kafka }).Build();

    public void Dispose()
    {
        folder.Delete(recursive: true);
        kafka.Dispose();
    }

    [Theory]
    [InlineData("cleanup.policy=delete,compact delete.retention.ms=9223372036854775807 min.cleanable.dirty.ratio=1.0")]
    [InlineData("max.compaction.lag.ms=7 message.timestamp.after.max.ms=0 min.compaction.lag.ms=7 segment.ms=9223372036854775807")]
    [InlineData("max.message.bytes=0 retention.bytes=0 retention.ms=0 segment.bytes=2147483647 segment.ms=1")]
    [InlineData("cleanup.policy= max.message.bytes=2000000 segment.bytes=1048576")]
    [InlineData("compression.type=zstd compression.zstd.level=-5 flush.ms=0 leader.replication.throttled.replicas=0:1,1:2")]
    public async Task Configs_survive_a_native_change_and_a_restore_until_they_are_reset(string configs)
    {
        string topic = await CreateAsync(configs);
        Assert.Equal(configs, await OverridesAsync(topic));

        await RunAsync("topic", "alter", topic, "--max-attempts", "5");
        string copy = await CopyAsync(topic);
        Assert.Equal(configs, await OverridesAsync(copy));

        await kafka.AlterConfigsAsync(new() { [Resource(copy)] = [] });
        Assert.Empty(await OverridesAsync(copy));
    }

    [Theory]
    [InlineData("no.such.config=1")]
    [InlineData("cleanup.policy=compact,archive")]
    [InlineData("compression.gzip.level=0")]
    [InlineData("delete.retention.ms=-1")]
    [InlineData("flush.messages=0")]
    [InlineData("leader.replication.throttled.replicas=0:1;preallocate")]
    [InlineData("max.compaction.lag.ms=0")]
    [InlineData("max.compaction.lag.ms=5 min.compaction.lag.ms=6")]
    [InlineData("min.cleanable.dirty.ratio=NaN")]
    [InlineData("remote.storage.enable=true")]
    [InlineData("retention.ms=-2")]
    [InlineData("segment.ms=0")]
    public async Task An_invalid_config_is_rejected(string configs)
    {
        CreateTopicsException failure = await Assert.ThrowsAsync<CreateTopicsException>(() => CreateAsync(configs));

        Assert.Equal(ErrorCode.InvalidConfig, failure.Results[0].Error.Code);
    }

    [Fact]
    public async Task The_native_interfaces_keep_their_bounds_and_enforce_a_small_message_limit()
    {
        string topic = await CreateAsync("retention.ms=100 max.message.bytes=0");

        Assert.Contains(
            "at least 1000",
            (await broker.RunAsync("topic", "alter", topic, "--retention=200ms")).Error,
            StringComparison.Ordinal
        );
        Assert.Contains("MESSAGE_TOO_LARGE", (await broker.RunAsync("produce", topic, "-m", "a")).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_restore_keeps_messages_that_predate_a_timestamp_limit()
    {
        string topic = await broker.CreateTopicAsync("--partitions", "1");
        await RunAsync("produce", topic, "-m", "stored");
        await RunAsync("topic", "alter", topic, "--timestamp-before-max", "0");

        string copy = await CopyAsync(topic);

        Assert.Equal("stored\n", await RunAsync("consume", copy));
        Assert.Equal("message.timestamp.before.max.ms=0", await OverridesAsync(copy));
    }

    [Fact]
    public async Task An_incremental_change_affects_only_its_config()
    {
        string topic = await CreateAsync("flush.ms=5 preallocate=true");

        await AlterAsync(AlterConfigOpType.Append, "cleanup.policy", "compact");
        Assert.Equal("cleanup.policy=delete,compact flush.ms=5 preallocate=true", await OverridesAsync(topic));
        await AlterAsync(AlterConfigOpType.Subtract, "cleanup.policy", "delete");
        await AlterAsync(AlterConfigOpType.Delete, "preallocate", null);
        await kafka.AlterConfigsAsync(new() { [Resource(topic)] = [] }, new AlterConfigsOptions { ValidateOnly = true });
        await Assert.ThrowsAnyAsync<KafkaException>(() => AlterAsync(AlterConfigOpType.Append, "flush.ms", "5"));
        Assert.Equal("cleanup.policy=compact flush.ms=5", await OverridesAsync(topic));

        Task AlterAsync(AlterConfigOpType operation, string name, string? value) =>
            kafka.IncrementalAlterConfigsAsync(
                new()
                {
                    [Resource(topic)] =
                    [
                        new()
                        {
                            Name = name,
                            Value = value,
                            IncrementalOperation = operation,
                        },
                    ],
                }
            );
    }

    [Fact]
    public async Task The_broker_describes_its_identity_and_the_topic_defaults()
    {
        string id = $"{(await kafka.DescribeClusterAsync()).Nodes[0].Id}";
        string topic = await CreateAsync("segment.ms=5");

        Dictionary<string, ConfigEntryResult> configs = await DescribeAsync(new ConfigResource { Type = ResourceType.Broker, Name = id });

        Assert.Equal(id, configs["broker.id"].Value);
        Assert.Equal("1048576", configs["message.max.bytes"].Value);
        Assert.Equal(
            ["segment.ms=5", "log.roll.ms=604800000"],
            (await DescribeAsync(Resource(topic)))["segment.ms"].Synonyms.Select(static one => $"{one.Name}={one.Value}")
        );
    }

    private static ConfigResource Resource(string topic) => new() { Type = ResourceType.Topic, Name = topic };

    private async Task<string> CreateAsync(string configs)
    {
        TopicSpecification topic = new()
        {
            Name = broker.NewTopicName(),
            NumPartitions = 1,
            Configs = configs
                .Split(' ')
                .Select(static pair => pair.Split('='))
                .ToDictionary(static pair => pair[0], static pair => pair[1], StringComparer.Ordinal),
        };
        await kafka.CreateTopicsAsync([topic]);
        return topic.Name;
    }

    private async Task<string> CopyAsync(string topic)
    {
        await RunAsync("snapshot", "create", folder.FullName, "--topic", topic);
        await RunAsync("snapshot", "restore", folder.FullName, "--prefix", "copy-");
        return "copy-" + topic;
    }

    private async Task<Dictionary<string, ConfigEntryResult>> DescribeAsync(ConfigResource resource) =>
        (await kafka.DescribeConfigsAsync([resource]))[0].Entries;

    private async Task<string> OverridesAsync(string topic) =>
        string.Join(
            ' ',
            (await DescribeAsync(Resource(topic)))
                .Values.Where(static one => !one.IsDefault)
                .Select(static one => $"{one.Name}={one.Value}")
                .Order(StringComparer.Ordinal)
        );

    private async Task<string> RunAsync(params string[] command)
    {
        CommandOutcome outcome = await broker.RunAsync(command);
        Assert.True(outcome.Code == 0, outcome.Error);
        return outcome.Text;
    }
}
