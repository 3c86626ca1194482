using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using GoQueue.Cli.Tests.Running;
using GoQueue.Cli.Topics;

namespace GoQueue.Cli.Tests.Commands;

/// <summary>
/// Sets each topic setting on its own through each interface, and reads all settings back through the others. The CLI uses the .NET
/// client, so it also covers that client and gRPC.
/// </summary>
[Collection(nameof(SharedBroker))]
public sealed class TopicSettingRoundTripTests(RunningBroker broker) : IDisposable
{
    /// <summary>A value other than the default for every setting.</summary>
    private static readonly Sample[] Samples =
    [
        new("jobHistoryMs", 3_600_000, "--job-history=1h"),
        new("jobHistoryMs", 0, "--job-history=0"), // A history excludes compaction.
        new("tiered", true, "--tiered", "remote.storage.enable"),
        new("localRetentionMs", 3_600_000, "--local-retention=1h", "local.retention.ms"),
        new("localRetentionBytes", 2 << 20, "--local-retention-bytes=2MiB", "local.retention.bytes"),
        new("retentionMs", 7_200_000, "--retention=2h", "retention.ms"),
        new("retentionBytes", 3 << 20, "--retention-bytes=3MiB", "retention.bytes"),
        new("segmentBytes", 2 << 20, "--segment-bytes=2MiB", "segment.bytes"),
        new("segmentMs", 60_000, "--segment-age=1m", "segment.ms"),
        new("cleanupPolicy", "compact", "--cleanup-policy=Compact", "cleanup.policy"),
        new("maxMessageBytes", 4096, "--max-message-bytes=4KiB", "max.message.bytes"),
        new("flushMode", "interval", "--flush-mode=Interval"),
        new("flushIntervalMs", 250, "--flush-interval=250ms"),
        new("replicationFactor", 2, "--replication-factor=2"),
        new("minInSyncReplicas", 2, "--min-in-sync-replicas=2", "min.insync.replicas"),
        new("uncleanLeaderElection", true, "--unclean-leader-election=True", "unclean.leader.election.enable"),
        new("maxAttempts", 7, "--max-attempts=7"),
        new("visibilityMs", 45_000, "--visibility=45s"),
        new("retryBackoffMs", 0, "--retry-backoff=0"),
        new("retryBackoffType", "linear", "--retry-backoff-type=Linear"),
        new("deadLetter", false, "--dead-letter=false"),
        new("deadLetterExpired", true, "--dead-letter-expired=true"),
        new("timestampType", "append", "--timestamps=Append", "message.timestamp.type", "LogAppendTime"),
        new("timestampDifferenceMs", 5000, "--timestamp-difference=5s"),
        new("deduplicationWindowMs", 120_000, "--deduplication-window=2m"),
        new("priorityWeights", "strict", "--priority-weights=Strict"),
        new("priorityUnit", "messages", "--priority-unit=Messages"),
        new(
            "schemaSubject",
            "record-name",
            "--schema-subject=Record-Name",
            "confluent.value.subject.name.strategy",
            "io.confluent.kafka.serializers.subject.RecordNameStrategy"
        ),
        new("schemaValidation", "enforce", "--schema-validation=Enforce", "confluent.value.schema.validation", "true"),
        new("partitioner", "murmur2", "--partitioner=Murmur2"),
        new("tracing", "flagged+1%", "--tracing=Flagged+1%"),
        new("cleanupPolicy", "compact-delete", "--cleanup-policy=Compact,Delete", "cleanup.policy", "compact,delete"),
        new("deleteRetentionMs", 0, "--delete-retention=0", "delete.retention.ms"),
        new("minCompactionLagMs", 1000, "--min-compaction-lag=1s", "min.compaction.lag.ms"),
        new("maxCompactionLagMs", 2000, "--max-compaction-lag=2s", "max.compaction.lag.ms"),
        new("timestampBeforeMaxMs", 3000, "--timestamp-before-max=3s", "message.timestamp.before.max.ms"),
        new("timestampAfterMaxMs", 4000, "--timestamp-after-max=4s", "message.timestamp.after.max.ms"),
        new("minCleanableDirtyRatio", 0.1, "--min-cleanable-dirty-ratio=0.1", "min.cleanable.dirty.ratio"),
        new("kafkaHints", "compression.type=lz4", "--kafka-hints=Compression.Type = LZ4;", "compression.type", "lz4"),
        new("keepUnsettled", true, "--keep-unsettled"),
        new("deleteSettledAfterMs", 3_600_000, "--delete-settled-after=1h"),
        new("releaseSettled", "never", "--release-settled=never"),
    ];

    private readonly HttpClient http = new() { BaseAddress = new Uri($"http://{broker.Http}/v1/topics/") };
    private readonly IAdminClient kafka = new AdminClientBuilder(new AdminClientConfig { BootstrapServers = broker.Kafka }).Build();

    public void Dispose()
    {
        http.Dispose();
        kafka.Dispose();
    }

    [Fact]
    public void Every_setting_has_a_sample_and_an_entry_in_the_cli()
    {
        HashSet<string> keys = [.. Contracts.V1.TopicSettings.Descriptor.Fields.InDeclarationOrder().Select(static one => one.JsonName)];

        Assert.Equal(keys, [.. Samples.Select(static sample => sample.Key)]);
        Assert.Equal(keys, [.. TopicSettingTable.All.Select(static setting => setting.Key)]);
    }

    [Theory]
    [InlineData("rest")]
    [InlineData("option")]
    [InlineData("config")]
    [InlineData("kafka")]
    [Trait("Speed", "Slow")]
    public async Task A_setting_changed_through_one_interface_is_read_back_through_all(string via)
    {
        string topic = await broker.CreateTopicAsync("--partitions", "1");
        JsonObject defaults = await ReadRestAsync(topic);
        await RunAsync("topic", "alter", topic, "--replication-factor", "3"); // the upper bound of minInSyncReplicas
        JsonObject expected = await ReadRestAsync(topic);

        foreach (Sample sample in Samples.Where(sample => via != "kafka" || sample.KafkaName is not null))
        {
            Assert.NotEqual(sample.Value.ToString(), expected[sample.Key]!.ToString());
            if (sample.Key is "minInSyncReplicas" or "tiered")
            {
                // A single node without a store allows only the default. The error shows that the value reached the right setting.
                Exception rejected = await Assert.ThrowsAnyAsync<Exception>(() => SetAsync(via, topic, sample));
                Assert.Contains(
                    sample.Key == "tiered" ? "set tiering.url" : "the 2 that must be in sync",
                    rejected.Message,
                    StringComparison.Ordinal
                );
                continue;
            }

            await SetAsync(via, topic, sample);
            expected[sample.Key] = sample.Value.DeepClone();

            Assert.Equal(expected.ToJsonString(), (await ReadRestAsync(topic)).ToJsonString());
            JsonNode described = JsonNode.Parse(await RunAsync("topic", "describe", topic, "-o", "json"))!;
            Assert.Equal(expected.ToJsonString(), described["settings"]!.ToJsonString());
            if (sample.KafkaName is { } name)
            {
                Assert.Equal(sample.KafkaText, (await kafka.DescribeConfigsAsync([Resource(topic)]))[0].Entries[name].Value);
            }
        }

        string[] keys = [.. Samples.Select(static sample => sample.Key)];
        await (via == "rest" ? PatchAsync(topic, new { unset = keys }) : RunAsync(["config", "unset", "--topic", topic, .. keys]));
        Assert.Equal(defaults.ToJsonString(), (await ReadRestAsync(topic)).ToJsonString());
    }

    private static ConfigResource Resource(string topic) => new() { Type = ResourceType.Topic, Name = topic };

    /// <summary>The native interfaces get words in upper or mixed case.</summary>
    private Task SetAsync(string via, string topic, Sample sample) =>
        via switch
        {
            "rest" => PatchAsync(
                topic,
                new JsonObject
                {
                    [sample.Key] = sample.Value.AsValue().TryGetValue(out string? text)
                        ? text.ToUpperInvariant()
                        : sample.Value.DeepClone(),
                }
            ),
            "option" => RunAsync("topic", "alter", topic, sample.Option),
            "config" => RunAsync("config", "set", "--topic", topic, $"{sample.Key}={sample.Value.ToString().ToUpperInvariant()}"),
            _ => kafka.IncrementalAlterConfigsAsync(
                new Dictionary<ConfigResource, List<ConfigEntry>>
                {
                    [Resource(topic)] =
                    [
                        new()
                        {
                            Name = sample.KafkaName,
                            Value = sample.KafkaText,
                            IncrementalOperation = AlterConfigOpType.Set,
                        },
                    ],
                }
            ),
        };

    private async Task<string> RunAsync(params string[] command)
    {
        CommandOutcome outcome = await broker.RunAsync(command);
        Assert.True(outcome.Code == 0, outcome.Error);
        return outcome.Text;
    }

    private async Task PatchAsync(string topic, object body)
    {
        using HttpResponseMessage response = await http.PatchAsJsonAsync(topic, body);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
    }

    /// <summary>Omits the two fields that repeat another setting in a different unit.</summary>
    private async Task<JsonObject> ReadRestAsync(string topic)
    {
        JsonObject settings = (await http.GetFromJsonAsync<JsonObject>(topic))!["settings"]!.AsObject();
        Assert.True(settings.Remove("retentionHours") && settings.Remove("deduplicationWindow"));
        return settings;
    }

    private sealed record Sample(string Key, JsonNode Value, string Option, string? KafkaName = null, string? KafkaValue = null)
    {
        public string KafkaText => KafkaValue ?? Value.ToString();
    }
}
