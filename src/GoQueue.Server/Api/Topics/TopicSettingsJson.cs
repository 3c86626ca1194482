using GoQueue.Core;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Configuration;
using GoQueue.Server.Protocols.Rest.Json;

namespace GoQueue.Server.Api.Topics;

/// <summary>Between settings as JSON has them and settings as the metadata has them. Bounds are the metadata's business.</summary>
internal static class TopicSettingsJson
{
    private const double MillisPerHour = 3_600_000;

    public static TopicSettingsBody ToBody(TopicSettings settings) => new()
    {
        RetentionHours = settings.RetentionMillis < 0 ? -1 : settings.RetentionMillis / MillisPerHour,
        RetentionMs = settings.RetentionMillis,
        RetentionBytes = settings.RetentionBytes,
        SegmentBytes = settings.SegmentBytes,
        SegmentMs = settings.SegmentMillis,
        CleanupPolicy = EnumText.Of(settings.CleanupPolicy),
        MaxMessageBytes = settings.MaxMessageBytes,
        FlushMode = EnumText.Of(settings.FlushMode),
        FlushIntervalMs = settings.FlushIntervalMillis,
        ReplicationFactor = settings.ReplicationFactor,
        MinInSyncReplicas = settings.MinInSyncReplicas,
        UncleanLeaderElection = settings.UncleanLeaderElection,
        MaxAttempts = settings.MaxAttempts,
        VisibilityMs = settings.VisibilityMillis,
        RetryBackoffMs = settings.RetryBackoffMillis,
        RetryBackoffType = EnumText.Of(settings.RetryBackoffType),
        DeadLetter = settings.DeadLetter,
        DeadLetterExpired = settings.DeadLetterExpired,
        TimestampType = EnumText.Of(settings.TimestampType),
        TimestampDifferenceMs = settings.TimestampDifferenceMillis,
        DeduplicationWindow = OptionKinds.DurationText(TimeSpan.FromMilliseconds(settings.DeduplicationWindowMillis)),
        DeduplicationWindowMs = settings.DeduplicationWindowMillis,
        PriorityWeights = settings.PriorityWeights.ToString(),
        PriorityUnit = EnumText.Of(settings.PriorityUnit),
        SchemaValidation = EnumText.Of(settings.SchemaValidation),
        Partitioner = EnumText.Of(settings.Partitioner),
        Tracing = settings.Tracing.ToString(),
    };

    /// <summary>Settings stand in the nested object or beside it, not the same one in both.</summary>
    public static Result<TopicSettingsPatch> ToPatch(TopicSettingsBody beside, TopicSettingsBody? nested)
    {
        TopicSettingsBody inside = nested ?? new TopicSettingsBody();
        List<string> twice = [];
        TopicSettingsBody body = new()
        {
            RetentionHours = One("retentionHours", beside.RetentionHours, inside.RetentionHours),
            RetentionMs = One("retentionMs", beside.RetentionMs, inside.RetentionMs),
            RetentionBytes = One("retentionBytes", beside.RetentionBytes, inside.RetentionBytes),
            SegmentBytes = One("segmentBytes", beside.SegmentBytes, inside.SegmentBytes),
            SegmentMs = One("segmentMs", beside.SegmentMs, inside.SegmentMs),
            CleanupPolicy = OneText("cleanupPolicy", beside.CleanupPolicy, inside.CleanupPolicy),
            MaxMessageBytes = One("maxMessageBytes", beside.MaxMessageBytes, inside.MaxMessageBytes),
            FlushMode = OneText("flushMode", beside.FlushMode, inside.FlushMode),
            FlushIntervalMs = One("flushIntervalMs", beside.FlushIntervalMs, inside.FlushIntervalMs),
            ReplicationFactor = One("replicationFactor", beside.ReplicationFactor, inside.ReplicationFactor),
            MinInSyncReplicas = One("minInSyncReplicas", beside.MinInSyncReplicas, inside.MinInSyncReplicas),
            UncleanLeaderElection = One("uncleanLeaderElection", beside.UncleanLeaderElection, inside.UncleanLeaderElection),
            MaxAttempts = One("maxAttempts", beside.MaxAttempts, inside.MaxAttempts),
            VisibilityMs = One("visibilityMs", beside.VisibilityMs, inside.VisibilityMs),
            RetryBackoffMs = One("retryBackoffMs", beside.RetryBackoffMs, inside.RetryBackoffMs),
            RetryBackoffType = OneText("retryBackoffType", beside.RetryBackoffType, inside.RetryBackoffType),
            DeadLetter = One("deadLetter", beside.DeadLetter, inside.DeadLetter),
            DeadLetterExpired = One("deadLetterExpired", beside.DeadLetterExpired, inside.DeadLetterExpired),
            TimestampType = OneText("timestampType", beside.TimestampType, inside.TimestampType),
            TimestampDifferenceMs = One("timestampDifferenceMs", beside.TimestampDifferenceMs, inside.TimestampDifferenceMs),
            DeduplicationWindow = OneText("deduplicationWindow", beside.DeduplicationWindow, inside.DeduplicationWindow),
            DeduplicationWindowMs = One("deduplicationWindowMs", beside.DeduplicationWindowMs, inside.DeduplicationWindowMs),
            PriorityWeights = OneText("priorityWeights", beside.PriorityWeights, inside.PriorityWeights),
            PriorityUnit = OneText("priorityUnit", beside.PriorityUnit, inside.PriorityUnit),
            SchemaValidation = OneText("schemaValidation", beside.SchemaValidation, inside.SchemaValidation),
            Partitioner = OneText("partitioner", beside.Partitioner, inside.Partitioner),
            Tracing = OneText("tracing", beside.Tracing, inside.Tracing),
        };
        return twice.Count > 0 ? Refused($"{string.Join(", ", twice)}: specified both inside and outside settings") : ToPatch(body);

        T? One<T>(string name, T? first, T? second)
            where T : struct
        {
            if (first is not null && second is not null)
            {
                twice.Add(name);
            }

            return first ?? second;
        }

        string? OneText(string name, string? first, string? second)
        {
            if (first is not null && second is not null)
            {
                twice.Add(name);
            }

            return first ?? second;
        }
    }

    private static Result<TopicSettingsPatch> ToPatch(TopicSettingsBody body)
    {
        List<string> wrong = [];
        TopicSettingsPatch patch = new()
        {
            RetentionMillis = Retention(body, wrong),
            RetentionBytes = body.RetentionBytes,
            SegmentBytes = body.SegmentBytes,
            SegmentMillis = body.SegmentMs,
            CleanupPolicy = EnumText.Read<CleanupPolicy>("cleanupPolicy", body.CleanupPolicy, wrong),
            MaxMessageBytes = body.MaxMessageBytes,
            FlushMode = EnumText.Read<TopicFlushMode>("flushMode", body.FlushMode, wrong),
            FlushIntervalMillis = body.FlushIntervalMs,
            ReplicationFactor = body.ReplicationFactor,
            MinInSyncReplicas = body.MinInSyncReplicas,
            UncleanLeaderElection = body.UncleanLeaderElection,
            MaxAttempts = body.MaxAttempts,
            VisibilityMillis = body.VisibilityMs,
            RetryBackoffMillis = body.RetryBackoffMs,
            RetryBackoffType = EnumText.Read<RetryBackoffType>("retryBackoffType", body.RetryBackoffType, wrong),
            DeadLetter = body.DeadLetter,
            DeadLetterExpired = body.DeadLetterExpired,
            TimestampType = EnumText.Read<TimestampType>("timestampType", body.TimestampType, wrong),
            TimestampDifferenceMillis = body.TimestampDifferenceMs,
            DeduplicationWindowMillis = DeduplicationWindow(body, wrong),
            PriorityWeights = Weights(body, wrong),
            PriorityUnit = EnumText.Read<PriorityUnit>("priorityUnit", body.PriorityUnit, wrong),
            SchemaValidation = EnumText.Read<SchemaValidation>("schemaValidation", body.SchemaValidation, wrong),
            Partitioner = EnumText.Read<Partitioner>("partitioner", body.Partitioner, wrong),
            Tracing = Sampling(body, wrong),
        };
        return wrong.Count > 0 ? Refused(string.Join("; ", wrong)) : patch;
    }

    /// <summary>Hours and milliseconds may both be there when they agree, as they do in what GET answers.</summary>
    private static long? Retention(TopicSettingsBody body, List<string> wrong)
    {
        if (body.RetentionHours is not { } hours)
        {
            return body.RetentionMs;
        }

        double millis = hours is -1 ? -1 : Math.Round(hours * MillisPerHour);
        if (millis is not (>= -1 and <= long.MaxValue / 2))
        {
            wrong.Add($"retentionHours of {hours}: use -1 or a number of hours");
        }
        else if (body.RetentionMs is { } given && given != (long)millis)
        {
            wrong.Add($"retentionHours of {hours} and retentionMs of {given} conflict: specify only one");
        }

        return (long)millis;
    }

    /// <summary>As text and in milliseconds, when they agree.</summary>
    private static long? DeduplicationWindow(TopicSettingsBody body, List<string> wrong)
    {
        if (body.DeduplicationWindow is not { } text)
        {
            return body.DeduplicationWindowMs;
        }

        TimeSpan window = TimeSpan.Zero;
        if (text.Trim() != "0" && !OptionKinds.TryDuration(text.Trim().ToLowerInvariant(), out window))
        {
            wrong.Add($"deduplicationWindow '{text}': use a number with ms, s, m, h or d, such as 24h, or 0 for none");
        }
        else if (body.DeduplicationWindowMs is { } given && given != (long)window.TotalMilliseconds)
        {
            wrong.Add($"deduplicationWindow of {text} and deduplicationWindowMs of {given} conflict: specify only one");
        }

        return (long)window.TotalMilliseconds;
    }

    private static LaneWeights? Weights(TopicSettingsBody body, List<string> wrong)
    {
        if (body.PriorityWeights is not { } text)
        {
            return null;
        }

        if (!LaneWeights.TryParse(text, out LaneWeights weights))
        {
            wrong.Add($"priorityWeights '{StrictJson.Shorten(text)}': {LaneWeights.Expected}");
        }

        return weights;
    }

    private static TraceSampling? Sampling(TopicSettingsBody body, List<string> wrong)
    {
        if (body.Tracing is not { } text)
        {
            return null;
        }

        if (!TraceSampling.TryParse(text, out TraceSampling sampling))
        {
            wrong.Add($"tracing '{StrictJson.Shorten(text)}': {TraceSampling.Expected}");
        }

        return sampling;
    }

    private static Error Refused(string detail) => new(ErrorCode.InvalidConfiguration, detail);
}
