using System.Globalization;
using System.IO.Enumeration;
using System.Text;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Values;
using GoQueue.Client;

namespace GoQueue.Cli.Import;

/// <summary>The Kafka cluster that is copied.</summary>
internal sealed class KafkaSource : IDisposable
{
    private static readonly TimeSpan AdminTimeout = TimeSpan.FromSeconds(15);

    private readonly ClientConfig config;
    private readonly Action<string> log;
    private readonly IAdminClient admin;

    /// <param name="settings">librdkafka settings, such as authentication.</param>
    /// <exception cref="CommandFailure">One of the settings is not known.</exception>
    public KafkaSource(string servers, IReadOnlyDictionary<string, string> settings, Action<string> log)
    {
        this.log = log;
        config = new ClientConfig(settings.ToDictionary()) { BootstrapServers = servers, ClientId = "goqueue-import" };
        try
        {
            admin = new AdminClientBuilder(config).SetLogHandler((_, line) => log(line.Message)).Build();
        }
        catch (Exception wrong) when (wrong is InvalidOperationException or ArgumentException or KafkaException)
        {
            throw CommandFailure.Usage(
                $"invalid Kafka client settings: {wrong.Message}",
                "use librdkafka settings, for example security.protocol, sasl.mechanisms, sasl.username and ssl.ca.location"
            );
        }
    }

    /// <summary>Lines <c>key=value</c>, as Kafka's tools take them; comments begin with # or !.</summary>
    public static Dictionary<string, string> ReadSettings(ReadOnlyMemory<byte> text, string path)
    {
        Dictionary<string, string> settings = new(StringComparer.Ordinal);
        string[] lines = Encoding.UTF8.GetString(text.Span).Split('\n');
        for (int i = 0; i < lines.Length; i++)
        {
            string line = lines[i].Trim();
            if (line.Length == 0 || line[0] is '#' or '!')
            {
                continue;
            }

            int equals = line.IndexOf('=', StringComparison.Ordinal);
            if (equals <= 0)
            {
                throw CommandFailure.Usage(
                    string.Create(CultureInfo.InvariantCulture, $"line {i + 1} of {path} is not a valid setting"),
                    "write key=value on each line, for example security.protocol=SASL_SSL"
                );
            }

            settings[line[..equals].TrimEnd()] = line[(equals + 1)..].TrimStart();
        }

        return settings;
    }

    /// <summary>Returns whether the name matches any pattern; * is a wildcard.</summary>
    public static bool MatchesAny(string name, IReadOnlyList<string> patterns) =>
        patterns.Any(pattern => FileSystemName.MatchesSimpleExpression(pattern, name, ignoreCase: false));

    /// <summary>Returns the cluster ID, or the bootstrap address if the cluster reports none.</summary>
    public async Task<string> IdentifyAsync()
    {
        try
        {
            return (await admin.DescribeClusterAsync(new DescribeClusterOptions { RequestTimeout = AdminTimeout })).ClusterId
                ?? config.BootstrapServers;
        }
        catch (KafkaException failure) when (failure.Error.Code is ErrorCode.Local_UnsupportedFeature or ErrorCode.UnsupportedVersion)
        {
            return config.BootstrapServers;
        }
    }

    /// <summary>Returns the matching topics and their partition counts, excluding internal topics.</summary>
    public IReadOnlyList<(string Name, int Partitions)> Topics(IReadOnlyList<string> patterns) =>
        [
            .. admin
                .GetMetadata(AdminTimeout)
                .Topics.Where(topic =>
                    topic.Error.Code == ErrorCode.NoError
                    && !topic.Topic.StartsWith("__", StringComparison.Ordinal)
                    && topic.Topic != CopyJournal.Topic
                    && MatchesAny(topic.Topic, patterns)
                )
                .Select(static topic => (topic.Topic, topic.Partitions.Count))
                .OrderBy(static topic => topic.Topic, StringComparer.Ordinal),
        ];

    /// <summary>Returns the source topic's settings that have a GoQueue equivalent, if the cluster reports them.</summary>
    public async Task<TopicConfiguration> SettingsOfAsync(string topic)
    {
        TopicConfiguration same = new() { Partitioner = TopicPartitioner.Murmur2 }; // keeps the key-to-partition mapping of Java clients
        try
        {
            DescribeConfigsResult found = (
                await admin.DescribeConfigsAsync(
                    [new ConfigResource { Type = ResourceType.Topic, Name = topic }],
                    new DescribeConfigsOptions { RequestTimeout = AdminTimeout }
                )
            )[0];
            string? Of(string key) => found.Entries.TryGetValue(key, out ConfigEntryResult? entry) && !entry.IsDefault ? entry.Value : null;
            long? Number(string key) =>
                long.TryParse(Of(key), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long value) ? value : null;
            TimeSpan? Duration(string key) =>
                Number(key) is not { } millis ? null
                : millis < 0 || millis > TimeSpan.MaxValue.TotalMilliseconds ? Timeout.InfiniteTimeSpan
                : TimeSpan.FromMilliseconds(millis);
            bool? HasPolicy(string policy) => Of("cleanup.policy")?.Contains(policy, StringComparison.Ordinal);
            return same with
            {
                Cleanup = (HasPolicy("compact"), HasPolicy("delete")) switch
                {
                    (true, true) => TopicCleanup.CompactDelete,
                    (true, false) => TopicCleanup.Compact,
                    (false, true) => TopicCleanup.Delete,
                    (false, false) => TopicCleanup.None,
                    _ => null,
                },
                DeleteRetention = Duration("delete.retention.ms"),
                MinCompactionLag = Duration("min.compaction.lag.ms"),
                MaxCompactionLag = Duration("max.compaction.lag.ms"),
                MinCleanableDirtyRatio = RatioText.TryParse(Of("min.cleanable.dirty.ratio"), out double ratio) ? ratio : null,
                Retention = Duration("retention.ms"),
                RetentionBytes = Number("retention.bytes"),
                MaxMessageBytes = (int?)Number("max.message.bytes"),
            };
        }
        catch (KafkaException failure)
        {
            log($"cannot read the settings of {topic}: {failure.Message}");
            return same;
        }
    }

    /// <summary>Opens a read-committed consumer at the given offsets, with partition EOF events enabled.</summary>
    public IConsumer<byte[], byte[]> Open(IEnumerable<TopicPartitionOffset> positions)
    {
        ConsumerConfig reading = new(config.ToDictionary(static setting => setting.Key, static setting => setting.Value))
        {
            GroupId = "goqueue-import", // it commits nothing
            EnableAutoCommit = false,
            EnablePartitionEof = true,
            AutoOffsetReset = AutoOffsetReset.Earliest, // skips messages that the source has since deleted
            IsolationLevel = IsolationLevel.ReadCommitted,
        };
        IConsumer<byte[], byte[]> consumer = new ConsumerBuilder<byte[], byte[]>(reading)
            .SetLogHandler((_, line) => log(line.Message))
            .Build();
        consumer.Assign(positions);
        return consumer;
    }

    /// <summary>Returns the groups' committed offsets in the given topics.</summary>
    /// <param name="patterns">Names, or patterns when the cluster lists its groups.</param>
    public async Task<IReadOnlyDictionary<string, IReadOnlyList<TopicPartitionOffset>>> GroupsAsync(
        IReadOnlyList<string> patterns,
        IReadOnlyList<(string Name, int Partitions)> topics
    )
    {
        List<TopicPartition> asked =
        [
            .. topics.SelectMany(static topic =>
                Enumerable.Range(0, topic.Partitions).Select(partition => new TopicPartition(topic.Name, partition))
            ),
        ];
        Dictionary<string, IReadOnlyList<TopicPartitionOffset>> places = new(StringComparer.Ordinal);
        IEnumerable<string> names = patterns.All(static pattern => !pattern.Contains('*'))
            ? patterns
            : (await admin.ListConsumerGroupsAsync(new ListConsumerGroupsOptions { RequestTimeout = AdminTimeout }))
                .Valid.Select(static group => group.GroupId)
                .Where(group => MatchesAny(group, patterns));
        foreach (string group in names.Order(StringComparer.Ordinal))
        {
            TopicPartitionOffsetError[] committed =
            [
                .. (
                    await admin.ListConsumerGroupOffsetsAsync(
                        [new ConsumerGroupTopicPartitions(group, asked)],
                        new ListConsumerGroupOffsetsOptions { RequestTimeout = AdminTimeout }
                    )
                )[0].Partitions,
            ];
            places[group] =
            [
                .. committed.Where(one => !one.Error.IsError && one.Offset.Value >= 0).Select(static one => one.TopicPartitionOffset),
            ];
        }

        return places;
    }

    public void Dispose() => admin.Dispose();
}
