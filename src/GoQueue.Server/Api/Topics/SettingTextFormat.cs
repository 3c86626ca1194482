using System.Text.Json;
using GoQueue.Metadata.Topics;

namespace GoQueue.Server.Api.Topics;

/// <summary>Converts one type of topic setting value to and from text.</summary>
/// <param name="Parse">Returns null if the text is invalid.</param>
/// <param name="Expected">Describes the valid texts, for error messages.</param>
internal sealed record SettingTextFormat(Func<object, string> Format, Func<string, object?> Parse, string Expected)
{
    private static readonly Dictionary<Type, SettingTextFormat> Parsed = new()
    {
        [typeof(CleanupPolicy)] = OfCleanupPolicy(),
        [typeof(KafkaHints)] = OfKafkaHints(),
        [typeof(LaneWeights)] = OfParser<LaneWeights>(LaneWeights.TryParse, LaneWeights.Expected),
        [typeof(SchemaSubject)] = OfParser<SchemaSubject>(SchemaSubject.TryParse, SchemaSubject.Expected),
        [typeof(TraceSampling)] = OfParser<TraceSampling>(TraceSampling.TryParse, TraceSampling.Expected),
    };

    private delegate bool TryParse<T>(string text, out T value);

    public static SettingTextFormat Of(Type type) => Parsed.GetValueOrDefault(type) ?? OfEnum([.. Enum.GetValues(type).Cast<object>()]);

    /// <summary>Also accepts Kafka's list syntax.</summary>
    private static SettingTextFormat OfCleanupPolicy()
    {
        SettingTextFormat names = OfEnum([.. Enum.GetValues<CleanupPolicy>().Cast<object>()]);
        return names with
        {
            Parse = text =>
                text.Contains(',', StringComparison.Ordinal) ? CleanupPolicies.ParseList(text.ToLowerInvariant()) : names.Parse(text),
        };
    }

    /// <summary>Omits the names of the explicit configs, so that setting another config does not change this setting.</summary>
    private static SettingTextFormat OfKafkaHints() =>
        OfParser<KafkaHints>(KafkaHints.TryParse, KafkaHints.Expected) with
        {
            Format = static value => ((KafkaHints)value).With(KafkaHint.ExplicitConfigs, string.Empty).ToString(),
        };

    private static SettingTextFormat OfEnum(object[] values) =>
        new(
            NameOf,
            text => Array.Find(values, value => NameOf(value).Equals(text.Trim(), StringComparison.OrdinalIgnoreCase)),
            $"use {string.Join(" or ", values.Select(NameOf))}"
        );

    private static SettingTextFormat OfParser<T>(TryParse<T> parse, string expected)
        where T : struct => new(static value => value.ToString()!, text => parse(text, out T value) ? value : null, expected);

    private static string NameOf(object value) => JsonNamingPolicy.KebabCaseLower.ConvertName(value.ToString()!);
}
