using System.Text.Json;

namespace GoQueue.Schemas.JsonSchemas;

/// <summary>Parses the keywords that constrain scalar values.</summary>
internal static class JsonBounds
{
    /// <summary>Parses numeric bounds. In draft 4, an exclusive bound is a boolean flag on the inclusive keyword.</summary>
    public static NumberBounds? Numbers(JsonPlace place)
    {
        (NumberLimit? minimum, NumberLimit? above) = Limit(place, "minimum", "exclusiveMinimum");
        (NumberLimit? maximum, NumberLimit? below) = Limit(place, "maximum", "exclusiveMaximum");
        NumberBounds bounds = new(minimum, above, maximum, below, Number(place, "multipleOf"));
        return bounds.MultipleOf is { Value.Sign: <= 0 } ? throw new JsonException($"{place.Pointer}/multipleOf is not above 0")
            : bounds == new NumberBounds(null, null, null, null, null) ? null
            : bounds;
    }

    public static TextBounds? Texts(JsonPlace place)
    {
        TextBounds bounds = new(Count(place, "minLength"), Count(place, "maxLength"), Pattern(place) is { } pattern ? CompilePattern(place, "pattern", pattern) : null);
        return bounds is { MinLength: null, MaxLength: null, Pattern: null } ? null : bounds;
    }

    public static BoundedPattern CompilePattern(JsonPlace place, string keyword, string pattern)
    {
        try
        {
            return place.Scope.Pattern(pattern);
        }
        catch (JsonException invalid)
        {
            throw new JsonException($"{place.Pointer}/{keyword}: {invalid.Message}", invalid);
        }
    }

    public static string? Pattern(JsonPlace place) => place["pattern"] is not { } pattern ? null
        : pattern.ValueKind == JsonValueKind.String ? pattern.GetString()
        : throw new JsonException($"{place.Pointer}/pattern is not a string");

    public static long? Count(JsonPlace place, string keyword) => place[keyword] is not { } value ? null
        : value.ValueKind == JsonValueKind.Number && value.GetDouble() is >= 0 and var count && count == Math.Floor(count) ? long.CreateSaturating(count)
        : throw new JsonException($"{place.Pointer}/{keyword} is not a whole number of 0 or more");

    /// <summary>
    /// Parses a list of property names. Ignores the boolean <c>required</c> of draft 3, which has no meaning in later drafts.
    /// </summary>
    public static IEnumerable<string> Names(JsonElement? list) => list is not { ValueKind: JsonValueKind.Array } names ? []
        : names.EnumerateArray().Select(static name => name.ValueKind == JsonValueKind.String ? name.GetString()! : throw new JsonException(
            "a list of property names contains a value that is not a string"));

    public static (NumberLimit? Inclusive, NumberLimit? Exclusive) Limit(JsonPlace place, string keyword, string exclusive)
    {
        NumberLimit? limit = Number(place, keyword);
        return place[exclusive] switch
        {
            { ValueKind: JsonValueKind.True } => (null, limit),
            { ValueKind: JsonValueKind.False } => (limit, null),
            _ => (limit, Number(place, exclusive)),
        };
    }

    public static NumberLimit? Number(JsonPlace place, string keyword) => place[keyword] is not { } value ? null
        : value.ValueKind == JsonValueKind.Number ? new NumberLimit(value.GetRawText())
        : throw new JsonException($"{place.Pointer}/{keyword} is not a number");
}
