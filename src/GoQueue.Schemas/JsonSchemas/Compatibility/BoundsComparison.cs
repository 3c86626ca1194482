using System.Text.Json;

namespace GoQueue.Schemas.JsonSchemas.Compatibility;

/// <summary>Compares the keywords that limit a value or its size.</summary>
internal static class BoundsComparison
{
    private static readonly (JsonTypes Type, string Min, string Max)[] Sizes =
    [
        (JsonTypes.String, "minLength", "maxLength"),
        (JsonTypes.Array, "minItems", "maxItems"),
        (JsonTypes.Object, "minProperties", "maxProperties"),
    ];

    public static IEnumerable<string> Compare(JsonSubschema reader, Conjunction writer, CompatibilityFindings findings)
    {
        if (reader["const"] is not null || reader["enum"] is { ValueKind: JsonValueKind.Array })
        {
            yield return ": the writer allows any value, but the reader allows only the listed values";
        }

        foreach ((_, string min, string max) in Sizes.Where(size => writer.Types.HasFlag(size.Type)))
        {
            if (
                JsonBounds.Count(reader, min) is { } minimum and > 0
                && !writer.Having(min).Any(subschema => JsonBounds.Count(subschema, min) >= minimum)
            )
            {
                yield return $"/{min}: the writer allows fewer than {minimum}";
            }

            if (JsonBounds.Count(reader, max) is { } maximum && !HasAtMost(writer, max, maximum))
            {
                yield return $"/{max}: the writer allows more than {maximum}";
            }
        }

        if (
            writer.Types.HasFlag(JsonTypes.String)
            && JsonBounds.Pattern(reader) is { } pattern
            && writer.Having("pattern").All(jsonSubschema => JsonBounds.Pattern(jsonSubschema) != pattern)
        )
        {
            yield return $"/pattern: the writer allows values beyond {pattern}";
        }

        foreach (string reason in CompareNumbers(reader, writer, findings))
        {
            yield return reason;
        }
    }

    public static bool HasAtMost(Conjunction writer, string keyword, long maximum) =>
        writer.Having(keyword).Any(subschema => JsonBounds.Count(subschema, keyword) <= maximum);

    private static List<string> CompareNumbers(JsonSubschema reader, Conjunction writer, CompatibilityFindings findings)
    {
        List<string> reasons = [];
        if ((writer.Types & JsonTypes.Number) == JsonTypes.None || JsonBounds.Numbers(reader) is not { } bounds)
        {
            return reasons;
        }

        NumberBounds ofType = new(null, null, null, null, writer.Types.HasFlag(JsonTypes.Fraction) ? null : new NumberLimit("1"));
        NumberBounds[] known = [ofType, .. findings.Metered(writer.Places).Select(JsonBounds.Numbers).OfType<NumberBounds>()];
        Check("minimum", bounds.Minimum, static (other, limit) => Order(other.Minimum, limit) >= 0 || Order(other.Above, limit) >= 0);
        Check("exclusiveMinimum", bounds.Above, static (other, limit) => Order(other.Minimum, limit) > 0 || Order(other.Above, limit) >= 0);
        Check("maximum", bounds.Maximum, static (other, limit) => Order(other.Maximum, limit) <= 0 || Order(other.Below, limit) <= 0);
        Check("exclusiveMaximum", bounds.Below, static (other, limit) => Order(other.Maximum, limit) < 0 || Order(other.Below, limit) <= 0);
        Check("multipleOf", bounds.MultipleOf, (other, unit) => other.MultipleOf is { } step && unit.Divides(step.Value, findings.Budget));
        return reasons;

        void Check(string keyword, NumberLimit? limit, Func<NumberBounds, NumberLimit, bool> implies)
        {
            if (limit is not null && !Array.Exists(known, other => implies(other, limit)))
            {
                reasons.Add($"/{keyword}: the writer allows values beyond {limit}");
            }
        }
    }

    private static int? Order(NumberLimit? number, NumberLimit other) => number?.Value.CompareTo(other.Value);
}
