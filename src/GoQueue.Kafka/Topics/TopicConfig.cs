using System.Globalization;
using GoQueue.Metadata.Topics;

namespace GoQueue.Kafka.Topics;

/// <summary>A topic setting under its Kafka name.</summary>
/// <param name="Type">Kafka's config type code, for tools.</param>
/// <param name="Read">Returns the value in Kafka's format.</param>
/// <param name="Write">Adds a value to a patch. Returns null if the value is invalid.</param>
internal sealed record TopicConfig(
    string Name,
    byte Type,
    Func<TopicSettings, string> Read,
    Func<TopicSettingsPatch, string, TopicSettingsPatch?> Write
)
{
    public const byte Boolean = 1;
    public const byte Text = 2;
    public const byte Int32 = 3;
    public const byte List = 7;
    public const byte Int64 = 5;
    private const byte Float64 = 6;

    public static IReadOnlyList<TopicConfig> All { get; } =
    [
        new("cleanup.policy", List, ReadCleanupPolicy, WriteCleanupPolicy) { Expected = "use compact, delete or both" },
        Number(
            "retention.ms",
            Int64,
            static topic => topic.RetentionMillis,
            static (patch, value) => patch with { RetentionMillis = value }
        ),
        Number(
            "retention.bytes",
            Int64,
            static topic => topic.RetentionBytes,
            static (patch, value) => patch with { RetentionBytes = Math.Max(-1, value) }
        ),
        Number("segment.bytes", Int32, static topic => topic.SegmentBytes, static (patch, value) => patch with { SegmentBytes = value }),
        Number("segment.ms", Int64, static topic => topic.SegmentMillis, static (patch, value) => patch with { SegmentMillis = value }),
        Number(
            "max.message.bytes",
            Int32,
            static topic => topic.MaxMessageBytes,
            static (patch, value) => patch with { MaxMessageBytes = (int)Math.Clamp(value, int.MinValue, int.MaxValue) }
        ),
        Number(
            "min.insync.replicas",
            Int32,
            static topic => topic.MinInSyncReplicas,
            static (patch, value) => patch with { MinInSyncReplicas = (int)Math.Clamp(value, int.MinValue, int.MaxValue) }
        ),
        Limit(
            "delete.retention.ms",
            static topic => topic.DeleteRetentionMillis,
            static (patch, value) => patch with { DeleteRetentionMillis = value }
        ),
        Limit(
            "min.compaction.lag.ms",
            static topic => topic.MinCompactionLagMillis,
            static (patch, value) => patch with { MinCompactionLagMillis = value }
        ),
        Limit(
            "max.compaction.lag.ms",
            static topic => topic.MaxCompactionLagMillis,
            static (patch, value) => patch with { MaxCompactionLagMillis = value }
        ),
        Limit(
            "message.timestamp.before.max.ms",
            static topic => topic.TimestampBeforeMaxMillis,
            static (patch, value) => patch with { TimestampBeforeMaxMillis = value }
        ),
        Limit(
            "message.timestamp.after.max.ms",
            static topic => topic.TimestampAfterMaxMillis,
            static (patch, value) => patch with { TimestampAfterMaxMillis = value }
        ),
        Limit(
            "message.timestamp.difference.max.ms",
            static topic => topic.TimestampDifferenceMillis,
            static (patch, value) => patch with { TimestampDifferenceMillis = value }
        ) with
        {
            IsListed = false, // Kafka 4 has removed this config.
        },
        new(
            "min.cleanable.dirty.ratio",
            Float64,
            static topic =>
                topic.MinCleanableDirtyRatio.ToString(
                    double.IsInteger(topic.MinCleanableDirtyRatio) ? "F1" : "R",
                    CultureInfo.InvariantCulture
                ),
            static (patch, text) =>
                double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out double value)
                    ? patch with
                    {
                        MinCleanableDirtyRatio = value,
                    }
                    : null
        ),
        new(
            "remote.storage.enable",
            Boolean,
            static topic => topic.Tiered ? "true" : "false",
            static (patch, text) => bool.TryParse(text, out bool value) ? patch with { Tiered = value } : null
        ),
        Number(
            "local.retention.ms",
            Int64,
            static topic => topic.LocalRetentionMillis,
            static (patch, value) => patch with { LocalRetentionMillis = value }
        ),
        Number(
            "local.retention.bytes",
            Int64,
            static topic => topic.LocalRetentionBytes,
            static (patch, value) => patch with { LocalRetentionBytes = value }
        ),
        new(
            "message.timestamp.type",
            Text,
            static topic => topic.TimestampType == TimestampType.Create ? "CreateTime" : "LogAppendTime",
            static (patch, text) =>
                text switch
                {
                    "CreateTime" => patch with { TimestampType = TimestampType.Create },
                    "LogAppendTime" => patch with { TimestampType = TimestampType.Append },
                    _ => null,
                }
        ),
        new(
            "unclean.leader.election.enable",
            Boolean,
            static topic => topic.UncleanLeaderElection ? "true" : "false",
            static (patch, text) => bool.TryParse(text, out bool value) ? patch with { UncleanLeaderElection = value } : null
        ),
        .. KafkaHint
            .All.Where(static hint =>
                hint != KafkaHint.CleanupOrder
                && hint != KafkaHint.ExplicitConfigs
                && hint.Name is not ("local.retention.ms" or "local.retention.bytes")
            )
            .Select(Hint),
        .. SchemaConfigs.All,
    ];

    /// <summary>If false, a response includes the config only when the request names it.</summary>
    public bool IsListed { get; init; } = true;

    /// <summary>Describes the valid values, for error messages.</summary>
    public string? Expected { get; init; }

    public static TopicConfig? Find(string name) => All.FirstOrDefault(one => one.Name == name);

    /// <summary>Returns the default value.</summary>
    /// <param name="topic">Its replication factor determines the default minimum ISR.</param>
    /// <param name="defaults">The settings of a new topic.</param>
    public string Default(TopicSettings topic, TopicSettings defaults) =>
        Read(defaults with { MinInSyncReplicas = topic.ReplicationFactor >= 3 ? 2 : 1 });

    /// <summary>Adds a setting to a patch. Returns an error message, or null on success.</summary>
    public static string? Set(ref TopicSettingsPatch patch, string name, string? value)
    {
        if (Find(name) is not { } config)
        {
            return $"unknown topic setting {name}; the supported settings are {string.Join(", ", All.Select(static one => one.Name))}";
        }

        if (value is null or { Length: > KafkaHints.MaxLength })
        {
            return $"{name} requires a value of at most {KafkaHints.MaxLength} characters";
        }

        if (config.Write(patch, value.Trim()) is not { } changed)
        {
            return $"{name} cannot be '{value}'{(config.Expected is null ? null : ": ")}{config.Expected}";
        }

        patch = changed with { UsesKafkaBounds = true };
        return null;
    }

    /// <summary>Records that a client has set or deleted a config, so that its source does not depend on its value.</summary>
    public static TopicSettingsPatch WithSource(TopicSettingsPatch patch, string name, bool isSet) =>
        patch with
        {
            ExplicitChanges = [.. patch.ExplicitChanges, (name, isSet)],
        };

    private static string ReadCleanupPolicy(TopicSettings topic) =>
        topic.CleanupPolicy switch
        {
            CleanupPolicy.Delete => "delete",
            CleanupPolicy.Compact => "compact",
            CleanupPolicy.CompactDelete => topic.KafkaHints.ValueOf(KafkaHint.CleanupOrder),
            _ => string.Empty,
        };

    private static TopicSettingsPatch? WriteCleanupPolicy(TopicSettingsPatch patch, string text)
    {
        if (CleanupPolicies.ParseList(text) is not { } policy)
        {
            return null;
        }

        bool isDeleteFirst = policy == CleanupPolicy.CompactDelete && text.StartsWith("delete", StringComparison.Ordinal);
        return WithHint(patch with { CleanupPolicy = policy }, KafkaHint.CleanupOrder, isDeleteFirst ? "delete,compact" : "compact,delete");
    }

    private static TopicConfig Hint(KafkaHint hint) =>
        new(
            hint.Name,
            hint.Type switch
            {
                TypeCode.Boolean => Boolean,
                TypeCode.Int32 => Int32,
                TypeCode.Int64 => Int64,
                TypeCode.String => Text,
                _ => List,
            },
            topic => topic.KafkaHints.ValueOf(hint),
            (patch, text) => hint.Normalize(text) is { } value ? WithHint(patch, hint, value) : null
        )
        {
            Expected = hint.Expected,
        };

    private static TopicSettingsPatch WithHint(TopicSettingsPatch patch, KafkaHint hint, string value) =>
        patch with
        {
            HintChanges = [.. patch.HintChanges.Where(change => change.Hint != hint), (hint, value)],
        };

    /// <summary>A duration whose unlimited value is the largest int64 in Kafka, and -1 in the broker.</summary>
    private static TopicConfig Limit(
        string name,
        Func<TopicSettings, long> read,
        Func<TopicSettingsPatch, long, TopicSettingsPatch> write
    ) =>
        Number(
            name,
            Int64,
            topic => read(topic) < 0 ? long.MaxValue : read(topic),
            (patch, value) => value < 0 ? null : write(patch, value == long.MaxValue ? -1 : value)
        ) with
        {
            Expected = "use a non-negative number of milliseconds",
        };

    private static TopicConfig Number(
        string name,
        byte type,
        Func<TopicSettings, long> read,
        Func<TopicSettingsPatch, long, TopicSettingsPatch?> write
    ) =>
        new(
            name,
            type,
            topic => read(topic).ToString(CultureInfo.InvariantCulture),
            (patch, text) =>
                long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long value)
                    ? write(patch, value)
                    : null
        );
}
