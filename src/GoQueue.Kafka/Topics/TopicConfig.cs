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
    private const byte Int32 = 3;
    private const byte Int64 = 5;
    private const byte List = 7;

    public static IReadOnlyList<TopicConfig> All { get; } =
    [
        new(
            "cleanup.policy",
            List,
            static topic => topic.CleanupPolicy.ToString().ToLowerInvariant(),
            static (patch, text) =>
                text switch
                {
                    // "compact,delete" maps to delete: old records still expire, and none is removed earlier.
                    "delete" or "compact,delete" or "delete,compact" => patch with { CleanupPolicy = CleanupPolicy.Delete },
                    "compact" => patch with { CleanupPolicy = CleanupPolicy.Compact },
                    _ => null,
                }
        ),
        Number(
            "retention.ms",
            Int64,
            static topic => topic.RetentionMillis,
            static (patch, value) => patch with { RetentionMillis = value == long.MaxValue ? -1 : value }
        ),
        Number(
            "retention.bytes",
            Int64,
            static topic => topic.RetentionBytes,
            static (patch, value) => patch with { RetentionBytes = value == long.MaxValue ? -1 : value }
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
        // batches are stored as received
        new("compression.type", Text, static _ => "producer", static (patch, text) => text == "producer" ? patch : null),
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
        .. SchemaConfigs.All,
    ];

    /// <summary>If false, a response includes the config only when the request names it.</summary>
    public bool IsListed { get; init; } = true;

    public static TopicConfig? Find(string name) => All.FirstOrDefault(one => one.Name == name);

    /// <summary>Returns the default value.</summary>
    /// <param name="topic">Its replication factor determines the default minimum ISR.</param>
    public string Default(TopicSettings topic) =>
        Read(TopicSettings.Default with { MinInSyncReplicas = topic.ReplicationFactor >= 3 ? 2 : 1 });

    /// <summary>Adds a setting to a patch. Returns an error message, or null on success.</summary>
    public static string? Set(ref TopicSettingsPatch patch, string name, string? value)
    {
        if (Find(name) is not { } config)
        {
            return $"unknown topic setting {name}; the supported settings are {string.Join(", ", All.Select(static one => one.Name))}";
        }

        if (config.Write(patch, value ?? string.Empty) is not { } changed)
        {
            return $"{name} cannot be '{value}'";
        }

        patch = changed;
        return null;
    }

    private static TopicConfig Number(
        string name,
        byte type,
        Func<TopicSettings, long> read,
        Func<TopicSettingsPatch, long, TopicSettingsPatch> write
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
