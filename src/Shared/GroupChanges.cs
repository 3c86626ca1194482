using System.Reflection;

namespace GoQueue.Client;

// Formats the settings of a group that differ, for the log. The text is empty if none differ.
internal static class GroupChanges
{
    public static string Describe(ConsumerGroupSettings? before, ConsumerGroupSettings? after) =>
        string.Join(
            "; ",
            typeof(ConsumerGroupSettings)
                .GetProperties()
                .Where(static setting => setting.Name != nameof(ConsumerGroupSettings.DeclaredBy))
                .Select(setting => (setting.Name, From: TextOf(setting, before), To: TextOf(setting, after)))
                .Where(static change => change.From != change.To)
                .Select(static change => $"{change.Name}: {change.From} -> {change.To}")
        );

    private static string TextOf(PropertyInfo setting, ConsumerGroupSettings? settings) =>
        (settings is null ? null : setting.GetValue(settings)) switch
        {
            null or IReadOnlyList<string> { Count: 0 } or IReadOnlyList<TimeSpan> { Count: 0 } => "none",
            false when setting.Name == nameof(ConsumerGroupSettings.DurableLeases) => "none",
            IReadOnlyList<string> names => string.Join(',', names),
            IReadOnlyList<TimeSpan> delays => string.Join(',', delays),
            { } value => $"{value}",
        };
}
