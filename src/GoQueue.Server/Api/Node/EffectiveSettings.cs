using GoQueue.Core;
using GoQueue.Metadata.Settings;
using GoQueue.Server.Configuration;

namespace GoQueue.Server.Api.Node;

/// <summary>The effective settings of a node. Immutable.</summary>
/// <param name="Problems">The reasons why stored settings were not applied, by key.</param>
internal sealed record EffectiveSettings(EffectiveConfiguration Values, IReadOnlyDictionary<string, string> Problems)
{
    /// <summary>
    /// Overlays the stored settings on the startup configuration. Unknown or conflicting settings are skipped and reported, so the node
    /// keeps running.
    /// </summary>
    public static EffectiveSettings Of(EffectiveConfiguration given, IEnumerable<StoredSetting> stored, NodeId self)
    {
        Dictionary<string, string> problems = new(StringComparer.Ordinal);
        List<GivenValue> open = [];
        foreach (
            StoredSetting setting in stored
                .Where(setting => setting.Node is null || setting.Node == self)
                .Where(static setting => !StoredSetting.IsKafkaConfig(setting.Key))
                .OrderBy(static setting => setting.Node is not null)
        )
        {
            if (ProblemOf(setting.Key, setting.Value) is { } problem)
            {
                problems[setting.Key] = problem;
            }
            else
            {
                open.Add(new GivenValue(setting.Key, setting.Value, setting.Node is null ? OptionSource.Cluster : OptionSource.Node));
            }
        }

        // Settings can depend on each other in any order, so repeat until no more can be applied.
        EffectiveConfiguration values = given;
        while (open.Count > 0)
        {
            EffectiveConfiguration all = Overlay(values, open);
            if (Validate(all).Count == 0)
            {
                return new EffectiveSettings(all, problems);
            }

            int before = open.Count;
            foreach (GivenValue each in open.ToArray())
            {
                EffectiveConfiguration one = Overlay(values, [each]);
                if (Validate(one) is [{ } error, ..])
                {
                    problems[each.Key] = error;
                }
                else
                {
                    values = one;
                    problems.Remove(each.Key);
                    open.Remove(each);
                }
            }

            if (open.Count == before)
            {
                break;
            }
        }

        return new EffectiveSettings(values, problems);
    }

    /// <summary>Returns why a value cannot be set at runtime, or null if it can.</summary>
    public static string? ProblemOf(string key, string? value)
    {
        if (OptionCatalog.Find(key) is not { } option)
        {
            return $"{key}: there is no such option{(OptionCatalog.Nearest(key) is { } nearest ? $"; did you mean {nearest}?" : "; `goqueue config describe` lists them")}";
        }

        return !option.ChangesWhileRunning
                ? $"{key} requires a restart: set it on each node as a flag, as {option.EnvironmentName} or in the configuration file"
            : value is not null && !option.Accepts(value) ? $"{key} = '{value}': expected {option.Allowed}"
            : null;
    }

    private static EffectiveConfiguration Overlay(EffectiveConfiguration below, IEnumerable<GivenValue> values)
    {
        EffectiveConfiguration all = below.Copy();
        foreach (GivenValue value in values)
        {
            all.Override(value);
        }

        return all;
    }

    private static List<string> Validate(EffectiveConfiguration values)
    {
        List<string> errors = [];
        ConfigurationLoader.CheckTogether(values, errors);
        return errors;
    }
}
