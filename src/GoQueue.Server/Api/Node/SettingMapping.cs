using GoQueue.Server.Configuration;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Node;

/// <summary>Maps effective settings to protobuf messages.</summary>
internal static class SettingMapping
{
    /// <param name="keys">The keys to include; empty for all.</param>
    public static IEnumerable<V1.Setting> ToWire(EffectiveSettings settings, IReadOnlyCollection<string> keys)
    {
        IEnumerable<V1.Setting> known = OptionCatalog.All.Select(option => ToWire(option, settings));
        IEnumerable<V1.Setting> unknown = settings
            .Problems.Where(static problem => OptionCatalog.Find(problem.Key) is null)
            .OrderBy(static problem => problem.Key, StringComparer.Ordinal)
            .Select(static problem => new V1.Setting { Key = problem.Key, Problem = problem.Value });
        return known.Concat(unknown).Where(setting => keys.Count == 0 || keys.Contains(setting.Key));
    }

    private static V1.Setting ToWire(Option option, EffectiveSettings settings)
    {
        V1.Setting setting = new()
        {
            Key = option.Key,
            Value = settings.Values.TextOf(option),
            Source = KindOf(settings.Values.SourceOf(option)),
            ChangesWhileRunning = option.ChangesWhileRunning,
            OfCluster = option.IsOfCluster,
            Allowed = option.Allowed,
            Summary = option.Summary,
        };
        setting.Given.AddRange(
            settings
                .Values.GivenFor(option)
                .Select(given => new V1.GivenSetting
                {
                    Source = KindOf(given.Source),
                    Value = given.Text,
                    Place = PlaceOf(given.Source),
                })
        );
        if (settings.Problems.TryGetValue(option.Key, out string? problem))
        {
            setting.Problem = problem;
        }

        return setting;
    }

    private static V1.SettingSource KindOf(OptionSource source) =>
        source switch
        {
            OptionSource.File => V1.SettingSource.File,
            OptionSource.Environment => V1.SettingSource.Environment,
            OptionSource.Flag => V1.SettingSource.Flag,
            _ when source == OptionSource.Cluster => V1.SettingSource.Cluster,
            _ when source == OptionSource.Node => V1.SettingSource.Node,
            _ => V1.SettingSource.Default,
        };

    private static string PlaceOf(OptionSource source) =>
        source switch
        {
            OptionSource.File file => file.ToString(),
            OptionSource.Environment environment => environment.Variable,
            OptionSource.Flag flag => flag.Name,
            _ => string.Empty,
        };
}
