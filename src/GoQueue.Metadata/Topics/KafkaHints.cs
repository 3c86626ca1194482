namespace GoQueue.Metadata.Topics;

/// <summary>
/// The <see cref="KafkaHint"/> values of a topic that differ from their defaults. The text form is <c>none</c>, or sorted
/// <c>NAME=VALUE</c> pairs separated by semicolons.
/// </summary>
public readonly record struct KafkaHints
{
    /// <summary>The maximum length of the text form.</summary>
    public const int MaxLength = 16_384;

    public const string Expected =
        "use none, or Kafka tuning hints with valid values, such as compression.type=lz4;preallocate=true (at most 16384 characters)";

    private const string NoHints = "none";

    private readonly string? pairs;

    private KafkaHints(string[] sorted) => pairs = sorted.Length == 0 ? null : string.Join(';', sorted);

    public bool HasExplicitConfigs => ValueOf(KafkaHint.ExplicitConfigs).Length > 0;

    public bool IsValid => pairs is not { Length: > MaxLength };

    /// <summary>Rejects unknown names, duplicate names and invalid values.</summary>
    public static bool TryParse(string text, out KafkaHints hints)
    {
        hints = default;
        if (text.Length > MaxLength)
        {
            return false;
        }

        if (text.Trim().Equals(NoHints, StringComparison.OrdinalIgnoreCase))
        {
            return true;
        }

        HashSet<string> seen = new(StringComparer.Ordinal);
        foreach (string pair in text.Split(';', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            if (
                pair.Split('=', StringSplitOptions.TrimEntries) is not [string name, string value]
                || KafkaHint.All.FirstOrDefault(known => known.Name.Equals(name, StringComparison.OrdinalIgnoreCase)) is not { } hint
                || hint.Normalize(value) is not { } canonical
                || !seen.Add(hint.Name)
            )
            {
                return false;
            }

            hints = hints.With(hint, canonical);
        }

        return seen.Count > 0;
    }

    /// <summary>Returns the stored value, or the hint's default.</summary>
    public string ValueOf(KafkaHint hint) => Array.Find(Split(), pair => IsOf(hint, pair))?[(hint.Name.Length + 1)..] ?? hint.Default;

    /// <summary>Sets one hint to a value that <see cref="KafkaHint.Normalize"/> returned.</summary>
    public KafkaHints With(KafkaHint hint, string value)
    {
        IEnumerable<string> others = Split().Where(pair => !IsOf(hint, pair));
        return new KafkaHints([.. (value == hint.Default ? others : others.Append($"{hint.Name}={value}")).Order(StringComparer.Ordinal)]);
    }

    /// <summary>Returns whether a Kafka client has set a config on the topic.</summary>
    public bool IsExplicit(string config) => ValueOf(KafkaHint.ExplicitConfigs).Split(',').Contains(config);

    public KafkaHints WithExplicit(string config, bool isSet)
    {
        IEnumerable<string> others = ValueOf(KafkaHint.ExplicitConfigs).Split(',').Where(name => name != config);
        return With(
            KafkaHint.ExplicitConfigs,
            KafkaHint.ExplicitConfigs.Normalize(string.Join(',', isSet ? others.Append(config) : others))!
        );
    }

    public override string ToString() => pairs ?? NoHints;

    private static bool IsOf(KafkaHint hint, string pair) => pair.StartsWith(hint.Name + "=", StringComparison.Ordinal);

    private string[] Split() => pairs?.Split(';') ?? [];
}
