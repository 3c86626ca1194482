using System.Globalization;
using GoQueue.Cli.Topics;
using GoQueue.Client;

namespace GoQueue.Cli.Import;

/// <summary>Translates Kafka's topic configs into topic settings, in the keys and values of <see cref="TopicSettingTable"/>.</summary>
internal static class KafkaTopicSettings
{
    public const int LargestMessageBytes = 64 << 20;

    /// <summary>A thousand years. Kafka writes "no limit" as the largest int64.</summary>
    private const long LongestMillis = 365_000 * TimeSpan.MillisecondsPerDay;

    /// <summary>The configs that the broker stores without effect.</summary>
    private static readonly string[] Hints =
    [
        "compression.type",
        "compression.gzip.level",
        "compression.lz4.level",
        "compression.zstd.level",
        "file.delete.delay.ms",
        "flush.messages",
        "flush.ms",
        "index.interval.bytes",
        "message.downconversion.enable",
        "preallocate",
        "segment.index.bytes",
        "segment.jitter.ms",
    ];

    /// <param name="notes">Receives the configs that are changed or not copied.</param>
    public static Dictionary<string, string> Translate(IReadOnlyDictionary<string, string> configs, List<string> notes)
    {
        Dictionary<string, string> settings = new(StringComparer.Ordinal)
        {
            ["cleanupPolicy"] = "delete",
            ["retentionMs"] = "-1",
            ["retentionBytes"] = "-1",
            ["partitioner"] = PartitionerDetection.Default,
        };
        if (!configs.ContainsKey("retention.ms"))
        {
            notes.Add("the source does not report retention.ms, so a new topic gets no time limit");
        }

        List<string> hints = [];
        List<string> others = [];
        foreach ((string name, string value) in configs.OrderBy(static config => config.Key, StringComparer.Ordinal))
        {
            if (Translate(name, value, notes) is var (key, translated))
            {
                settings[key] = translated;
            }
            else
            {
                (Hints.Contains(name) ? hints : others).Add($"{name}={value}");
            }
        }

        if (settings.GetValueOrDefault("schemaValidation") != "enforce")
        {
            settings.Remove("schemaSubject");
        }

        if (hints.Count > 0)
        {
            settings["kafkaHints"] = string.Join(';', hints);
        }

        if (others.Count > 0)
        {
            notes.Add($"not copied: {string.Join(", ", others)}");
        }

        return settings;
    }

    /// <summary>Describes what a config becomes in a new topic.</summary>
    public static string Describe(string name, string value) =>
        Translate(name, value, []) is var (key, translated) ? $"{key}={translated}"
        : Hints.Contains(name) ? "stored without effect"
        : "not copied";

    public static TopicConfiguration ToConfiguration(IEnumerable<KeyValuePair<string, string>> settings) =>
        settings.Aggregate(new TopicConfiguration(), static (all, one) =>
            TopicSettingTable.All.First(setting => setting.Key == one.Key).Parse(all, one.Key, one.Value)
        );

    public static Dictionary<string, string> ToSettings(TopicConfiguration configuration) =>
        TopicSettingTable.All.ToDictionary(
            static setting => setting.Key,
            setting => $"{setting.ToJson(configuration)}",
            StringComparer.Ordinal
        );

    /// <summary>Parses a limit, in which -1 means unlimited.</summary>
    public static long LimitOf(string value) =>
        long.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out long limit) ? limit : long.MaxValue;

    private static (string Key, string Value)? Translate(string name, string value, List<string> notes)
    {
        string bytes = LimitOf(value) == long.MaxValue ? "-1" : value;
        string millis = LimitOf(value) > LongestMillis ? "-1" : value;
        return name switch
        {
            "cleanup.policy" => (
                "cleanupPolicy",
                value.Length == 0
                    ? "none"
                    : string.Join('-', value.Split(',', StringSplitOptions.TrimEntries).Distinct().Order(StringComparer.Ordinal))
            ),
            "retention.ms" => ("retentionMs", millis),
            "retention.bytes" => ("retentionBytes", bytes),
            "segment.bytes" => ("segmentBytes", Within(1 << 20, int.MaxValue)),
            "segment.ms" => ("segmentMs", Within(1, LongestMillis)),
            "max.message.bytes" => ("maxMessageBytes", Within(0, LargestMessageBytes)),
            "delete.retention.ms" => ("deleteRetentionMs", millis),
            "min.compaction.lag.ms" => ("minCompactionLagMs", millis),
            "max.compaction.lag.ms" => ("maxCompactionLagMs", millis),
            "min.cleanable.dirty.ratio" => (
                "minCleanableDirtyRatio",
                decimal.Parse(value, NumberStyles.Float, CultureInfo.InvariantCulture)
                    .ToString("0.############", CultureInfo.InvariantCulture)
            ),
            "message.timestamp.type" => ("timestampType", value == "LogAppendTime" ? "append" : "create"),
            "message.timestamp.before.max.ms" => ("timestampBeforeMaxMs", millis),
            "message.timestamp.after.max.ms" => ("timestampAfterMaxMs", millis),
            "message.timestamp.difference.max.ms" => ("timestampDifferenceMs", millis == "-1" ? millis : Within(1000, LongestMillis)),
            "min.insync.replicas" => ("minInSyncReplicas", value),
            "unclean.leader.election.enable" => ("uncleanLeaderElection", value),
            "remote.storage.enable" => ("tiered", value),
            "local.retention.ms" => ("localRetentionMs", millis),
            "local.retention.bytes" => ("localRetentionBytes", bytes),
            "confluent.value.schema.validation" or "redpanda.value.schema.id.validation" => (
                "schemaValidation",
                value == "true" ? "enforce" : "off"
            ),
            "confluent.value.subject.name.strategy" or "redpanda.value.subject.name.strategy" => value.Split('.')[^1] switch
            {
                "TopicNameStrategy" => ("schemaSubject", "topic-name"),
                "RecordNameStrategy" => ("schemaSubject", "record-name"),
                "TopicRecordNameStrategy" => ("schemaSubject", "topic-record-name"),
                _ => null,
            },
            _ => null,
        };

        string Within(long min, long max)
        {
            string nearest = Math.Clamp(LimitOf(value), min, max).ToString(CultureInfo.InvariantCulture);
            if (nearest != value)
            {
                notes.Add($"{name}={value} becomes {nearest}, the nearest supported value");
            }

            return nearest;
        }
    }
}
