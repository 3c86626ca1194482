using GoQueue.Core;
using GoQueue.Metadata.Topics;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Topics;

/// <summary>Resets named topic settings to their defaults.</summary>
internal static class UnsetSettings
{
    /// <summary>
    /// Combines the defaults of the unset settings with the explicit changes, which take precedence. Code: InvalidConfiguration.
    /// </summary>
    /// <param name="names">JSON or protobuf field names, case-insensitive.</param>
    /// <param name="defaults">The current defaults for new topics.</param>
    public static Result<TopicSettingsPatch> MergeDefaults(
        TopicSettingsPatch changes,
        IReadOnlyCollection<string> names,
        TopicSettings defaults
    )
    {
        if (names.Count == 0)
        {
            return changes;
        }

        TopicSettingsPatch unset = new();
        foreach (string name in names)
        {
            if (TopicSetting.All.FirstOrDefault(setting => Plain(setting.Name) == Plain(name)) is not { } known)
            {
                return new Error(
                    ErrorCode.InvalidConfiguration,
                    $"a topic has no setting '{name}' to unset; the settings are "
                        + $"{string.Join(", ", V1.TopicSettings.Descriptor.Fields.InFieldNumberOrder().Select(static field => field.JsonName))}"
                );
            }

            known.Copy(defaults, unset);
        }

        return changes with
        {
            Below = unset,
        };
    }

    private static string Plain(string name) => string.Concat(name.Where(char.IsAsciiLetterOrDigit)).ToLowerInvariant();
}
