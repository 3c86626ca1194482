using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata.Topics;

namespace GoQueue.Kafka.Topics;

/// <summary>The node's settings under Kafka's names. <see cref="DynamicBrokerConfigs"/> can override them.</summary>
internal static class BrokerConfigs
{
    private const long MillisPerHour = 3_600_000;

    /// <summary>Returns the name of the broker config that holds a topic config's default, or null if there is none.</summary>
    public static string? SynonymOf(TopicConfig config) =>
        config.Name switch
        {
            "cleanup.policy"
            or "retention.ms"
            or "retention.bytes"
            or "segment.bytes"
            or "index.interval.bytes"
            or "preallocate"
            or "local.retention.ms"
            or "local.retention.bytes"
            or "message.timestamp.type"
            or "message.timestamp.before.max.ms"
            or "message.timestamp.after.max.ms"
            or "message.downconversion.enable" => "log." + config.Name,
            "delete.retention.ms" or "min.compaction.lag.ms" or "max.compaction.lag.ms" => "log.cleaner." + config.Name,
            "min.insync.replicas"
            or "unclean.leader.election.enable"
            or "compression.type"
            or "compression.gzip.level"
            or "compression.lz4.level"
            or "compression.zstd.level" => config.Name,
            "file.delete.delay.ms" => "log.segment.delete.delay.ms",
            "flush.messages" => "log.flush.interval.messages",
            "flush.ms" => "log.flush.interval.ms",
            "max.message.bytes" => "message.max.bytes",
            "min.cleanable.dirty.ratio" => "log.cleaner.min.cleanable.ratio",
            "segment.index.bytes" => "log.index.size.max.bytes",
            "segment.jitter.ms" => "log.roll.jitter.ms",
            "segment.ms" => "log.roll.ms",
            _ => null,
        };

    /// <summary>Returns the configs. The node's identity is included only if <paramref name="brokerId"/> names this node.</summary>
    public static IEnumerable<DescribeConfigsResponse.Config> Describe(
        string brokerId,
        IKafkaBroker broker,
        ClusterNodes nodes,
        bool includeSynonyms
    )
    {
        const byte Configured = DescribeConfigsRequest.SetForNode;
        TopicSettings defaults = broker.Topics.Defaults;
        long retentionHours = defaults.RetentionMillis < 0 ? -1 : defaults.RetentionMillis / MillisPerHour;
        yield return Entry("auto.create.topics.enable", broker.AutoCreatesTopics ? "true" : "false", TopicConfig.Boolean, Configured);
        yield return Entry("default.replication.factor", $"{defaults.ReplicationFactor}", TopicConfig.Int32);
        yield return Entry("delete.topic.enable", "true", TopicConfig.Boolean);
        yield return Entry("inter.broker.protocol.version", "3.9", TopicConfig.Text);
        yield return Entry("log.cleaner.enable", "true", TopicConfig.Boolean);
        yield return Entry("log.retention.hours", $"{retentionHours}", TopicConfig.Int32);
        yield return Entry("num.partitions", $"{broker.DefaultPartitions}", TopicConfig.Int32);
        yield return Entry("offsets.retention.minutes", $"{(long)broker.OffsetsRetention.TotalMinutes}", TopicConfig.Int32);
        yield return Entry("transaction.max.timeout.ms", $"{broker.MaxTransactionTimeoutMillis}", TopicConfig.Int32);
        yield return Entry("remote.log.storage.system.enable", broker.Tiering.Store is null ? "false" : "true", TopicConfig.Boolean);
        foreach (TopicConfig config in TopicConfig.All)
        {
            if (SynonymOf(config) is { } name)
            {
                yield return Entry(name, config.Read(defaults), config.Type, DescribeConfigsRequest.SourceOf(config, defaults, defaults));
            }
        }

        if (nodes.Self() is { } self && brokerId == $"{self.Number}")
        {
            string host =
                self.At.Host.Contains(':', StringComparison.Ordinal) && self.At.Host[0] != '[' ? $"[{self.At.Host}]" : self.At.Host;
            yield return Entry("advertised.listeners", $"{broker.SecurityProtocol}://{host}:{self.At.Port}", TopicConfig.Text, Configured);
            yield return Entry("broker.id", brokerId, TopicConfig.Int32, Configured);
            yield return Entry("broker.rack", self.Rack, TopicConfig.Text, self.Rack is null ? DescribeConfigsRequest.Unset : Configured);
            yield return Entry("node.id", brokerId, TopicConfig.Int32, Configured);
        }

        DescribeConfigsResponse.Config Entry(string key, string? value, byte type, byte source = DescribeConfigsRequest.Unset) =>
            new()
            {
                Name = key,
                Value = value,
                IsFixed = true,
                Source = source,
                Type = type,
                Places = includeSynonyms
                    ?
                    [
                        new()
                        {
                            Name = key,
                            Value = value,
                            Source = source,
                        },
                    ]
                    : [],
            };
    }
}
