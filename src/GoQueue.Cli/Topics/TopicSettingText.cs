using System.Globalization;
using System.Text.Json.Nodes;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Values;
using GoQueue.Client;

namespace GoQueue.Cli.Topics;

/// <summary>
/// The settings of a topic by name. The names are those of the REST interface; <c>retention.ms</c> and <c>retention-ms</c> are read as
/// <c>retentionMs</c>, so that settings copied from elsewhere work.
/// </summary>
internal static class TopicSettingText
{
    private const string Names = "retentionMs, retentionHours, retentionBytes, segmentBytes, segmentMs, cleanupPolicy, maxMessageBytes, flushMode, flushIntervalMs, replicationFactor, "
        + "minInSyncReplicas, uncleanLeaderElection, maxAttempts, visibilityMs, retryBackoffMs, retryBackoffType, deadLetter, deadLetterExpired, timestampType, timestampDifferenceMs, deduplicationWindow, priorityWeights, priorityUnit, schemaValidation, partitioner, tracing";

    // Far beyond any use, and far from what a TimeSpan can hold.
    private static readonly TimeSpan Longest = TimeSpan.FromDays(365_000);

    /// <exception cref="CommandFailure">An unknown name or a value that cannot be read.</exception>
    public static TopicConfiguration Parse(IEnumerable<string> pairs)
    {
        TopicConfiguration settings = new();
        foreach (string pair in pairs)
        {
            int equals = pair.IndexOf('=');
            if (equals <= 0)
            {
                throw CommandFailure.Usage($"'{pair}' (--config) is not KEY=VALUE", $"valid keys: {Names}");
            }

            settings = Apply(settings, pair[..equals], pair[(equals + 1)..]);
        }

        return settings;
    }

    /// <summary>All settings with the names and units of the REST interface.</summary>
    public static JsonObject ToJson(TopicConfiguration settings) => new()
    {
        ["retentionMs"] = Millis(settings.Retention),
        ["retentionBytes"] = settings.RetentionBytes,
        ["segmentBytes"] = settings.SegmentBytes,
        ["segmentMs"] = Millis(settings.SegmentAge),
        ["cleanupPolicy"] = settings.Cleanup?.ToString().ToLowerInvariant(),
        ["maxMessageBytes"] = settings.MaxMessageBytes,
        ["flushMode"] = settings.Flush?.ToString().ToLowerInvariant(),
        ["flushIntervalMs"] = Millis(settings.FlushInterval),
        ["replicationFactor"] = settings.ReplicationFactor,
        ["minInSyncReplicas"] = settings.MinInSyncReplicas,
        ["uncleanLeaderElection"] = settings.UncleanLeaderElection,
        ["maxAttempts"] = settings.MaxAttempts,
        ["visibilityMs"] = Millis(settings.Visibility),
        ["retryBackoffMs"] = Millis(settings.RetryBackoff),
        ["retryBackoffType"] = settings.RetryBackoffType?.ToString().ToLowerInvariant(),
        ["deadLetter"] = settings.DeadLetter,
        ["deadLetterExpired"] = settings.DeadLetterExpired,
        ["timestampType"] = settings.Timestamps?.ToString().ToLowerInvariant(),
        ["timestampDifferenceMs"] = Millis(settings.TimestampDifference),
        ["deduplicationWindowMs"] = Millis(settings.DeduplicationWindow),
        ["priorityWeights"] = settings.PriorityWeights,
        ["priorityUnit"] = settings.PriorityUnit?.ToString().ToLowerInvariant(),
        ["schemaValidation"] = settings.SchemaValidation?.ToString().ToLowerInvariant(),
        ["partitioner"] = settings.Partitioner?.ToString().ToLowerInvariant(),
        ["tracing"] = settings.Tracing,
    };

    /// <summary>For people: <c>7d</c>, <c>for ever</c>.</summary>
    public static string Duration(TimeSpan? duration) => duration switch
    {
        null => "-",
        { } forever when forever == Timeout.InfiniteTimeSpan => "unlimited",
        { } known => DurationText.Format(known),
    };

    /// <summary>For people: <c>64MiB</c>, <c>no limit</c>.</summary>
    public static string Size(long? bytes) => bytes switch { null => "-", -1 => "unlimited", { } known => ByteSizeText.Format(known) };

    private static TopicConfiguration Apply(TopicConfiguration settings, string key, string value)
    {
        string name = key.Replace(".", string.Empty, StringComparison.Ordinal).Replace("-", string.Empty, StringComparison.Ordinal).ToLowerInvariant();
        return name switch
        {
            "retentionms" => settings with { Retention = Millis(key, value, forever: true) },
            "retentionhours" => settings with { Retention = Hours(key, value) },
            "retentionbytes" => settings with { RetentionBytes = value is "-1" ? -1 : Bytes(key, value) },
            "segmentbytes" => settings with { SegmentBytes = Bytes(key, value) },
            "segmentms" => settings with { SegmentAge = Millis(key, value, forever: false) },
            "cleanuppolicy" => settings with { Cleanup = Word<TopicCleanup>(key, value) },
            "maxmessagebytes" => settings with { MaxMessageBytes = (int)Math.Min(Bytes(key, value), int.MaxValue) },
            "flushmode" => settings with { Flush = Word<TopicFlush>(key, value) },
            "flushintervalms" => settings with { FlushInterval = Millis(key, value, forever: false) },
            "replicationfactor" => settings with { ReplicationFactor = Count(key, value) },
            "mininsyncreplicas" => settings with { MinInSyncReplicas = Count(key, value) },
            "uncleanleaderelection" => settings with { UncleanLeaderElection = Flag(key, value) },
            "maxattempts" => settings with { MaxAttempts = Count(key, value) },
            "visibilityms" => settings with { Visibility = Millis(key, value, forever: false) },
            "retrybackoffms" => settings with { RetryBackoff = Millis(key, value, forever: false) },
            "retrybackofftype" => settings with { RetryBackoffType = Word<TopicRetryBackoff>(key, value) },
            "deadletter" => settings with { DeadLetter = Flag(key, value) },
            "deadletterexpired" => settings with { DeadLetterExpired = Flag(key, value) },
            "timestamptype" => settings with { Timestamps = Word<TopicTimestamps>(key, value) },
            "timestampdifferencems" => settings with { TimestampDifference = Millis(key, value, forever: true) },
            "deduplicationwindow" or "deduplicationwindowms" => settings with { DeduplicationWindow = Millis(key, value, forever: false) },
            "priorityweights" => settings with { PriorityWeights = value },
            "priorityunit" => settings with { PriorityUnit = Word<TopicPriorityUnit>(key, value) },
            "schemavalidation" => settings with { SchemaValidation = Word<TopicSchemaValidation>(key, value) },
            "partitioner" => settings with { Partitioner = Word<TopicPartitioner>(key, value) },
            "tracing" => settings with { Tracing = value },
            _ => throw CommandFailure.Usage($"'{key}' (--config) is not a topic setting", $"valid keys: {Names}"),
        };
    }

    private static TimeSpan Millis(string key, string value, bool forever)
    {
        if (forever && value is "-1")
        {
            return Timeout.InfiniteTimeSpan;
        }

        if (long.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out long millis) && millis <= Longest.TotalMilliseconds)
        {
            return TimeSpan.FromMilliseconds(millis);
        }

        // Who writes a unit means it: 7d.
        return DurationText.TryParse(value, out TimeSpan duration)
            ? duration
            : throw Wrong(key, value, "whole milliseconds" + (forever ? " or -1 for unlimited" : string.Empty));
    }

    private static TimeSpan Hours(string key, string value)
    {
        if (value is "-1")
        {
            return Timeout.InfiniteTimeSpan;
        }

        return double.TryParse(value, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out double hours) && hours <= Longest.TotalHours
            ? TimeSpan.FromHours(hours)
            : throw Wrong(key, value, "a number of hours or -1 for unlimited");
    }

    private static long Bytes(string key, string value) => ByteSizeText.TryParse(value, out long bytes) ? bytes : throw Wrong(key, value, ByteSizeText.Expected);

    private static bool Flag(string key, string value) => bool.TryParse(value, out bool flag) ? flag : throw Wrong(key, value, "true or false");

    private static int Count(string key, string value) =>
        int.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out int count) ? count : throw Wrong(key, value, "a whole number");

    private static T Word<T>(string key, string value)
        where T : struct, Enum => !value.Any(char.IsAsciiDigit) && Enum.TryParse(value, ignoreCase: true, out T found) && Enum.IsDefined(found)
            ? found
            : throw Wrong(key, value, string.Join(" or ", Enum.GetNames<T>()).ToLowerInvariant());

    private static CommandFailure Wrong(string key, string value, string expected) =>
        CommandFailure.Usage($"'{value}' is not a valid value for {key} (--config)", $"expected {expected}");

    private static long? Millis(TimeSpan? duration) => duration == Timeout.InfiniteTimeSpan ? -1 : (long?)duration?.TotalMilliseconds;
}
