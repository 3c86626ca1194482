using GoQueue.Core;
using GoQueue.Metadata.Topics;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Topics;

/// <summary>Settings of a topic that are to have their defaults again, by name.</summary>
internal static class UnsetSettings
{
    /// <summary>The changes, above the defaults of what is unset. Code: InvalidConfiguration.</summary>
    /// <param name="names">Those of JSON or of the protocol, in any letter case.</param>
    /// <param name="defaults">What a topic gets that is created now.</param>
    public static Result<TopicSettingsPatch> Below(TopicSettingsPatch changes, IReadOnlyCollection<string> names, TopicSettings defaults)
    {
        if (names.Count == 0)
        {
            return changes;
        }

        V1.TopicSettings all = TopicMapping.ToWire(defaults);
        V1.TopicSettings unset = new();
        foreach (string name in names)
        {
            if (V1.TopicSettings.Descriptor.Fields.InFieldNumberOrder().FirstOrDefault(field => Plain(field.Name) == Plain(name)) is not { } known)
            {
                return new Error(ErrorCode.InvalidConfiguration,
                    $"a topic has no setting '{name}' to unset; the settings are "
                    + $"{string.Join(", ", V1.TopicSettings.Descriptor.Fields.InFieldNumberOrder().Select(static field => field.JsonName))}");
            }

            known.Accessor.SetValue(unset, known.Accessor.GetValue(all));
        }

        return TopicMapping.ToPatch(unset).TryGet(out TopicSettingsPatch? below, out Error error) ? changes with { Below = below } : error;
    }

    private static string Plain(string name) => string.Concat(name.Where(char.IsAsciiLetterOrDigit)).ToLowerInvariant();
}
