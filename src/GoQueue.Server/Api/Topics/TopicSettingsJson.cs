using System.Reflection;
using System.Text.Json;
using GoQueue.Core;
using GoQueue.Core.Text;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Configuration;
using GoQueue.Server.Protocols.Rest.Json;

namespace GoQueue.Server.Api.Topics;

/// <summary>Maps topic settings between JSON and metadata. The metadata layer validates their ranges.</summary>
internal static class TopicSettingsJson
{
    private const double MillisPerHour = 3_600_000;

    private static readonly PropertyInfo[] Properties =
    [
        .. typeof(TopicSettingsBody).GetProperties().OrderBy(static property => property.MetadataToken),
    ];

    public static TopicSettingsBody ToBody(TopicSettings settings)
    {
        TopicSettingsBody body = new()
        {
            RetentionHours = settings.RetentionMillis < 0 ? -1 : settings.RetentionMillis / MillisPerHour,
            DeduplicationWindow = OptionKinds.DurationText(TimeSpan.FromMilliseconds(settings.DeduplicationWindowMillis)),
        };
        foreach (TopicSetting setting in TopicSetting.All)
        {
            setting.Json.SetValue(body, setting.Get(settings));
        }

        return body;
    }

    /// <summary>Merges top-level and nested settings. A setting must not appear in both.</summary>
    public static Result<TopicSettingsPatch> ToPatch(TopicSettingsBody beside, TopicSettingsBody? nested)
    {
        TopicSettingsBody body = new();
        List<string> twice = [];
        foreach (PropertyInfo property in Properties)
        {
            object? outer = property.GetValue(beside);
            object? inner = nested is null ? null : property.GetValue(nested);
            property.SetValue(body, outer ?? inner);
            if (outer is not null && inner is not null)
            {
                twice.Add(JsonNamingPolicy.CamelCase.ConvertName(property.Name));
            }
        }

        return twice.Count > 0 ? Refused($"{string.Join(", ", twice)}: specified both inside and outside settings") : ToPatch(body);
    }

    private static Result<TopicSettingsPatch> ToPatch(TopicSettingsBody body)
    {
        List<string> wrong = [];
        TopicSettingsBody inMillis = body with
        {
            RetentionMs = Retention(body, wrong),
            DeduplicationWindowMs = DeduplicationWindow(body, wrong),
        };
        TopicSettingsPatch patch = new();
        foreach (TopicSetting setting in TopicSetting.All)
        {
            if (setting.Json.GetValue(inMillis) is { } value && !setting.TrySet(patch, value))
            {
                wrong.Add($"{setting.Name} '{StrictJson.Shorten((string)value)}': {setting.Text?.Expected}");
            }
        }

        return wrong.Count > 0 ? Refused(string.Join("; ", wrong)) : patch;
    }

    /// <summary>Returns the retention in milliseconds. Both units may be given if they agree, as in a GET response.</summary>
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

    /// <summary>Returns the deduplication window in milliseconds. Both forms may be given if they agree.</summary>
    private static long? DeduplicationWindow(TopicSettingsBody body, List<string> wrong)
    {
        if (body.DeduplicationWindow is not { } text)
        {
            return body.DeduplicationWindowMs;
        }

        if (!OptionKinds.TryDuration(text, out TimeSpan window))
        {
            wrong.Add($"deduplicationWindow '{text}': use {DurationParser.Expected}, or 0 for none");
        }
        else if (body.DeduplicationWindowMs is { } given && given != (long)window.TotalMilliseconds)
        {
            wrong.Add($"deduplicationWindow of {text} and deduplicationWindowMs of {given} conflict: specify only one");
        }

        return (long)window.TotalMilliseconds;
    }

    private static Error Refused(string detail) => new(ErrorCode.InvalidConfiguration, detail);
}
