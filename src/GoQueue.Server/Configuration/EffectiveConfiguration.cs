using System.Text;

namespace GoQueue.Server.Configuration;

/// <summary>The validated values of every option, with their sources. The last value wins.</summary>
internal sealed class EffectiveConfiguration
{
    private readonly Dictionary<string, List<GivenValue>> values;

    public EffectiveConfiguration()
        : this(
            OptionCatalog.All.ToDictionary(
                option => option.Key,
                option => new List<GivenValue> { new(option.Key, option.Default, OptionSource.Default) },
                StringComparer.Ordinal
            )
        ) { }

    private EffectiveConfiguration(Dictionary<string, List<GivenValue>> values) => this.values = values;

    public T Get<T>(Option<T> option) => option.Parse(TextOf(option));

    public OptionSource SourceOf(Option option) => values[option.Key][^1].Source;

    public string TextOf(Option option) => values[option.Key][^1].Text;

    /// <summary>Returns all values of an option in ascending precedence, starting with the default.</summary>
    public IReadOnlyList<GivenValue> GivenFor(Option option) => values[option.Key];

    /// <summary>Adds a value that takes precedence over the earlier ones.</summary>
    public void Override(GivenValue value) => values[value.Key].Add(value);

    /// <summary>Returns a copy that can be overridden independently.</summary>
    public EffectiveConfiguration Copy() =>
        new(values.ToDictionary(pair => pair.Key, pair => new List<GivenValue>(pair.Value), StringComparer.Ordinal));

    /// <summary>YAML that gives the same configuration when read back; each line says where its value came from.</summary>
    public string ToYaml()
    {
        StringBuilder yaml = new();
        string section = string.Empty;
        foreach (Option option in OptionCatalog.All.GroupBy(SectionOf, StringComparer.Ordinal).SelectMany(static options => options))
        {
            GivenValue value = values[option.Key][^1];
            int dot = option.Key.IndexOf('.');
            string under = SectionOf(option);
            if (under != section)
            {
                yaml.Append(under).Append(":\n");
                section = under;
            }

            yaml.Append(dot < 0 ? string.Empty : "  ")
                .Append(option.Key[(dot + 1)..])
                .Append(": ")
                .Append(Quote(value.Text))
                .Append(" # ")
                .Append(value.Source)
                .Append('\n');
        }

        return yaml.ToString();
    }

    private static string SectionOf(Option option) => option.Key[..Math.Max(0, option.Key.IndexOf('.'))];

    private static string Quote(string text)
    {
        // Quote only if the text has special meaning in YAML. Escape "${", which would be expanded when read back.
        if (
            text.Length > 0
            && char.IsAsciiLetterOrDigit(text[0])
            && text.All(static c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-' or '/')
        )
        {
            return text;
        }

        StringBuilder quoted = new("\"");
        foreach (char c in text.Replace("${", "$${", StringComparison.Ordinal))
        {
            _ = c switch
            {
                '"' or '\\' => quoted.Append('\\').Append(c),
                < ' ' => quoted.Append($"\\x{(int)c:x2}"),
                _ => quoted.Append(c),
            };
        }

        return quoted.Append('"').ToString();
    }
}
