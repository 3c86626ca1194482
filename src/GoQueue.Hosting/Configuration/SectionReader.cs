using System.Globalization;
using Microsoft.Extensions.Configuration;

namespace GoQueue.Hosting;

/// <summary>
/// Reads a configuration section and collects errors with their full keys. The configuration binder is not used, because it rejects
/// <c>30s</c> and reads <c>30</c> as 30 days.
/// </summary>
internal sealed class SectionReader(IConfigurationSection? section, List<string> errors)
{
    private readonly SortedSet<string> known = new(StringComparer.OrdinalIgnoreCase);

    public static int Integer(string value) =>
        int.TryParse(value, CultureInfo.InvariantCulture, out int number)
            ? number
            : throw new FormatException($"'{value}' is not an integer");

    public static T Choice<T>(string value)
        where T : struct, Enum =>
        Enum.GetNames<T>().Contains(value, StringComparer.OrdinalIgnoreCase)
            ? Enum.Parse<T>(value, ignoreCase: true)
            : throw new FormatException($"'{value}' is not one of {string.Join(", ", Enum.GetNames<T>())}");

    /// <summary>Applies a value unless it is missing or blank. An array is read as a comma-separated list.</summary>
    public SectionReader Read(string key, Action<string> apply)
    {
        known.Add(key);
        if (section?.GetSection(key) is not { } entry)
        {
            return this;
        }

        try
        {
            string value = string.IsNullOrWhiteSpace(entry.Value)
                ? string.Join(',', entry.GetChildren().Select(ArrayItem))
                : entry.Value.Trim();
            if (value.Length > 0)
            {
                apply(value);
            }
        }
        catch (FormatException invalid)
        {
            errors.Add($"{entry.Path}: {invalid.Message}");
        }

        return this;
    }

    public SectionReader Child(string key)
    {
        known.Add(key);
        return new SectionReader(section?.GetSection(key), errors);
    }

    /// <summary>Reports every key that has not been read or listed.</summary>
    public void RejectUnknownKeys(params IEnumerable<string> alsoKnown)
    {
        known.UnionWith(alsoKnown);
        if (!string.IsNullOrWhiteSpace(section?.Value))
        {
            errors.Add($"{section.Path}: expected a section with the keys {string.Join(", ", known)}");
        }

        foreach (IConfigurationSection entry in section?.GetChildren().Where(entry => !known.Contains(entry.Key)) ?? [])
        {
            errors.Add($"{entry.Path}: unknown key; the keys are [{string.Join(", ", known)}]");
        }
    }

    private static string ArrayItem(IConfigurationSection item) =>
        item.Key.All(char.IsAsciiDigit) && item.Value is { } value ? value : throw new FormatException("expected a value, not a section");
}
