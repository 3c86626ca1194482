using System.Globalization;

namespace GoQueue.Metadata.Topics;

/// <summary>A Kafka topic config that the broker validates and stores, but does not act on. The bounds and defaults are Kafka's.</summary>
/// <param name="Type">The type of the value. <see cref="TypeCode.Object"/> is a comma-separated list.</param>
/// <param name="Expected">Describes the valid values, for error messages.</param>
/// <param name="Normalize">Returns the canonical form of a trimmed value, or null if the value is invalid.</param>
public sealed record KafkaHint(string Name, TypeCode Type, string Default, string Expected, Func<string, string?> Normalize)
{
    /// <summary>Must be false for a tiered topic.</summary>
    public static readonly KafkaHint RemoteCopyDisabled = Flag("remote.log.copy.disable");

    /// <summary>The order in which a client listed the two cleanup policies. Tools compare the list as text.</summary>
    public static KafkaHint CleanupOrder { get; } = OneOf("cleanup.policy.order", "compact,delete", "delete,compact");

    /// <summary>The names of the configs that Kafka clients have set on the topic, in ordinal order. Requires format level 3.</summary>
    public static KafkaHint ExplicitConfigs { get; } =
        new("explicit.configs", TypeCode.Object, string.Empty, "use a comma-separated list of config names", static text =>
            text.All(static one => char.IsAsciiLetterLower(one) || char.IsAsciiDigit(one) || one is '.' or ',')
                ? string.Join(',', text.Split(',', StringSplitOptions.RemoveEmptyEntries).Distinct().Order(StringComparer.Ordinal))
                : null
        );

    public static IReadOnlyList<KafkaHint> All { get; } =
    [
        CleanupOrder,
        ExplicitConfigs,
        OneOf("compression.type", "producer", "uncompressed", "gzip", "snappy", "lz4", "zstd"),
        OneOf("compression.gzip.level", "-1", "1", "2", "3", "4", "5", "6", "7", "8", "9") with
        {
            Type = TypeCode.Int32,
        },
        Number("compression.lz4.level", 9, min: 1, max: 17),
        Number("compression.zstd.level", 3, min: -131_072, max: 22),
        Number("file.delete.delay.ms", 60_000, min: 0),
        Number("flush.messages", long.MaxValue, min: 1),
        Number("flush.ms", long.MaxValue, min: 0),
        Replicas("follower.replication.throttled.replicas"),
        Number("index.interval.bytes", 4096, min: 0, max: int.MaxValue),
        Replicas("leader.replication.throttled.replicas"),
        Number("local.retention.bytes", -2, min: -2),
        Number("local.retention.ms", -2, min: -2),
        Flag("message.downconversion.enable") with
        {
            Default = "true",
        },
        Flag("preallocate"),
        Number("remote.copy.lag.bytes", 0, min: -1),
        Number("remote.copy.lag.ms", 0, min: -1),
        RemoteCopyDisabled,
        Flag("remote.log.delete.on.disable"),
        Number("segment.index.bytes", 10 << 20, min: 4, max: int.MaxValue),
        Number("segment.jitter.ms", 0, min: 0),
    ];

    private static KafkaHint OneOf(string name, params string[] values) =>
        new(name, TypeCode.String, values[0], $"use one of {string.Join(", ", values)}", text =>
            Array.Find(values, value => value.Equals(text, StringComparison.OrdinalIgnoreCase))
        );

    private static KafkaHint Flag(string name) => OneOf(name, "false", "true") with { Type = TypeCode.Boolean };

    private static KafkaHint Number(string name, long defaultValue, long min, long max = long.MaxValue) =>
        new(
            name,
            max == long.MaxValue ? TypeCode.Int64 : TypeCode.Int32,
            defaultValue.ToString(CultureInfo.InvariantCulture),
            $"use an integer from {min} to {max}",
            text =>
                long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long value)
                && value >= min
                && value <= max
                    ? value.ToString(CultureInfo.InvariantCulture)
                    : null
        );

    private static KafkaHint Replicas(string name) =>
        new(name, TypeCode.Object, string.Empty, "use * or a comma-separated list of PARTITION:BROKER", static text =>
        {
            string[] items = text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
            return items is ["*"] || Array.TrueForAll(items, IsReplica) ? string.Join(',', items) : null;
        });

    private static bool IsReplica(string text) =>
        text.Split(':') is [{ Length: > 0 } partition, { Length: > 0 } broker]
        && partition.All(char.IsAsciiDigit)
        && broker.All(char.IsAsciiDigit);
}
