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
    private static string Names =>
        string.Join(
            ", ",
            TopicSettingTable.All.Select(static setting => setting.Alias is { } alias ? $"{setting.Key}, {alias.Key}" : setting.Key)
        );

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
    public static JsonObject ToJson(TopicConfiguration settings) =>
        new(TopicSettingTable.All.Select(setting => KeyValuePair.Create(setting.Key, setting.ToJson(settings))));

    /// <summary>Formats a duration for display: <c>7d</c>, <c>unlimited</c>.</summary>
    public static string Duration(TimeSpan? duration) =>
        duration switch
        {
            null => "-",
            { } forever when forever == Timeout.InfiniteTimeSpan => "unlimited",
            { } known => DurationText.Format(known),
        };

    /// <summary>Formats a size for display: <c>64MiB</c>, <c>unlimited</c>.</summary>
    public static string Size(long? bytes) =>
        bytes switch
        {
            null => "-",
            -1 => "unlimited",
            { } known => ByteSizeText.Format(known),
        };

    private static TopicConfiguration Apply(TopicConfiguration settings, string key, string value)
    {
        string name = key.Replace(".", string.Empty, StringComparison.Ordinal).Replace("-", string.Empty, StringComparison.Ordinal);
        foreach (TopicSetting setting in TopicSettingTable.All)
        {
            if (name.Equals(setting.Key, StringComparison.OrdinalIgnoreCase))
            {
                return setting.Parse(settings, key, value);
            }

            if (setting.Alias is { } alias && name.Equals(alias.Key, StringComparison.OrdinalIgnoreCase))
            {
                return (alias.Parse ?? setting.Parse)(settings, key, value);
            }
        }

        throw CommandFailure.Usage($"'{key}' (--config) is not a topic setting", $"valid keys: {Names}");
    }
}
