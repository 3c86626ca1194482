using System.Globalization;
using System.Xml;
using GoQueue.Kafka.Topics;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;

namespace GoQueue.Kafka.Groups;

/// <summary>One of Kafka's group configs, and the group setting that stores it.</summary>
/// <param name="Default">Kafka's default value.</param>
/// <param name="Expected">Describes the valid values.</param>
/// <param name="Read">Returns null if the group has no value.</param>
/// <param name="Write">Returns null if the value is invalid.</param>
internal sealed record GroupConfig(
    string Name,
    byte Type,
    string Default,
    string Expected,
    Func<GroupSettings, string?> Read,
    Func<GroupSettings, string, GroupSettings?> Write
)
{
    private const string ByDuration = "by_duration:";
    private const string ReadCommitted = "read_committed";
    private const string ReadUncommitted = "read_uncommitted";
    private const int DefaultSessionMillis = 45_000;
    private const int MaxSessionMillis = 30 * 60 * 1000;

    /// <summary>Shorter than Kafka's default of 5 s, so that members learn of changes sooner.</summary>
    private const int DefaultHeartbeatMillis = 3000;

    public static readonly GroupConfig OffsetReset = Property(
        "share.auto.offset.reset",
        TopicConfig.Text,
        "latest",
        "earliest, latest or by_duration:PnDTnHnMn.nS",
        static text => ParseLookBack(text) is not null
    );

    private static readonly GroupConfig Renew = Property(
        "share.renew.acknowledge.enable",
        TopicConfig.Boolean,
        "true",
        "true or false",
        static text => bool.TryParse(text, out _)
    );
    private static readonly GroupConfig ConsumerSession = Millis("consumer.session.timeout.ms", DefaultSessionMillis, 1000);
    private static readonly GroupConfig ConsumerHeartbeat = Millis("consumer.heartbeat.interval.ms", DefaultHeartbeatMillis, 100);
    private static readonly GroupConfig ShareSession = Millis("share.session.timeout.ms", DefaultSessionMillis, 1000);
    private static readonly GroupConfig ShareHeartbeat = Millis("share.heartbeat.interval.ms", DefaultHeartbeatMillis, 100);

    public static readonly IReadOnlyList<GroupConfig> All =
    [
        ConsumerSession,
        ConsumerHeartbeat,
        ShareSession,
        ShareHeartbeat,
        OffsetReset,
        Renew,
        new(
            "share.record.lock.duration.ms",
            TopicConfig.Int32,
            "30000",
            $"1000 to {TopicSettings.LongestLeaseMillis}",
            static group => Format(group.VisibilityMillis),
            static (group, text) =>
                Parse(text, 1000, TopicSettings.LongestLeaseMillis) is { } millis ? group with { VisibilityMillis = millis } : null
        ),
        new(
            "share.delivery.count.limit",
            TopicConfig.Int32,
            "5",
            "2 to 1000",
            static group => Format(group.MaxAttempts),
            static (group, text) => Parse(text, 2, 1000) is { } count ? group with { MaxAttempts = count } : null
        ),
        new(
            "share.isolation.level",
            TopicConfig.Text,
            ReadUncommitted,
            $"{ReadCommitted} or {ReadUncommitted}",
            static group => group.ReadUncommitted ? ReadUncommitted : ReadCommitted,
            static (group, text) =>
                text is ReadCommitted or ReadUncommitted ? group with { ReadUncommitted = text == ReadUncommitted } : null
        ),
    ];

    /// <summary>The settings of a share group that a Kafka client creates. Kafka redelivers a released message immediately.</summary>
    public static readonly GroupSettings ShareDefaults = All.Where(static config => config.AppliesTo == GroupType.Shared)
        .Aggregate(new GroupSettings { ExpiresWhenIdle = true, RetryScheduleMillis = [0] }, static (group, config) =>
            config.Write(group, config.Default)!
        );

    public GroupType AppliesTo => Name.StartsWith("share.", StringComparison.Ordinal) ? GroupType.Shared : GroupType.Exclusive;

    public static int SessionMillis(GroupSettings? group, GroupType type) =>
        (type == GroupType.Shared ? ShareSession : ConsumerSession).NumberIn(group) ?? DefaultSessionMillis;

    public static int HeartbeatMillis(GroupSettings? group, GroupType type) =>
        (type == GroupType.Shared ? ShareHeartbeat : ConsumerHeartbeat).NumberIn(group) ?? DefaultHeartbeatMillis;

    public static bool AllowsRenewal(GroupSettings? group) =>
        group is null || !bool.TryParse(Renew.Read(group), out bool isAllowed) || isAllowed;

    /// <summary>Returns how far in the past the group starts: zero for latest, the maximum for earliest, or null without the config.</summary>
    public static TimeSpan? LookBack(GroupSettings group) => OffsetReset.Read(group) is { } text ? ParseLookBack(text) : null;

    private int? NumberIn(GroupSettings? group) => group is null ? null : Parse(Read(group), 1, MaxSessionMillis);

    private static GroupConfig Millis(string name, int fallback, int min) =>
        Property(name, TopicConfig.Int32, Format(fallback)!, $"{min} to {MaxSessionMillis}", text =>
            Parse(text, min, MaxSessionMillis) is not null
        );

    private static GroupConfig Property(string name, byte type, string fallback, string expected, Func<string, bool> isValid) =>
        new(
            name,
            type,
            fallback,
            expected,
            group => group.Properties.TryGetValue(name, out string? text) ? text : null,
            (group, text) =>
                text.Length <= GroupSettings.MaxPropertyLength && isValid(text)
                    ? group with
                    {
                        Properties = group.Properties.SetItem(name, text),
                    }
                    : null
        );

    private static string? Format(int? number) => number?.ToString(CultureInfo.InvariantCulture);

    private static int? Parse(string? text, int min, int max) =>
        int.TryParse(text, CultureInfo.InvariantCulture, out int number) && number >= min && number <= max ? number : null;

    private static TimeSpan? ParseLookBack(string text)
    {
        if (!text.StartsWith(ByDuration, StringComparison.Ordinal))
        {
            return text switch
            {
                "earliest" => TimeSpan.MaxValue,
                "latest" => TimeSpan.Zero,
                _ => null,
            };
        }

        try
        {
            // Unlike XML Schema, Kafka accepts neither years and months nor negative durations.
            string duration = text[ByDuration.Length..].ToUpperInvariant();
            return duration.Split('T')[0].AsSpan().ContainsAny('Y', 'M', '-') ? null : XmlConvert.ToTimeSpan(duration);
        }
        catch (Exception invalid) when (invalid is FormatException or OverflowException)
        {
            return null;
        }
    }
}
