using System.Text.Json;

namespace GoQueue.Schemas.JsonSchemas;

/// <summary>Reads the keywords that bound single values.</summary>
internal static class JsonBounds
{
    /// <summary>In draft 4 an exclusive bound is a mark on the other one.</summary>
    public static NumberBounds? Numbers(JsonPlace place)
    {
        (decimal? minimum, decimal? above) = Limit(place, "minimum", "exclusiveMinimum");
        (decimal? maximum, decimal? below) = Limit(place, "maximum", "exclusiveMaximum");
        NumberBounds bounds = new(minimum, above, maximum, below, Number(place, "multipleOf"));
        return bounds.MultipleOf <= 0 ? throw new JsonException($"{place.Pointer}/multipleOf is not above 0")
            : bounds == new NumberBounds(null, null, null, null, null) ? null
            : bounds;
    }

    public static TextBounds? Texts(JsonPlace place)
    {
        TextBounds bounds = new(Count(place, "minLength"), Count(place, "maxLength"), Pattern(place) is { } pattern ? new BoundedPattern(pattern) : null);
        return bounds is { MinLength: null, MaxLength: null, Pattern: null } ? null : bounds;
    }

    public static string? Pattern(JsonPlace place) => place["pattern"] is not { } pattern ? null
        : pattern.ValueKind == JsonValueKind.String ? pattern.GetString()
        : throw new JsonException($"{place.Pointer}/pattern is not a string");

    public static long? Count(JsonPlace place, string keyword) => place[keyword] is not { } value ? null
        : value.ValueKind == JsonValueKind.Number && value.TryGetDecimal(out decimal count) && count >= 0 && count == decimal.Floor(count) ? (long)Math.Min(count, long.MaxValue)
        : throw new JsonException($"{place.Pointer}/{keyword} is not a whole number of 0 or more");

    /// <summary>Draft 3 and its users have <c>required</c> as a mark on the property, which means nothing since.</summary>
    public static IEnumerable<string> Names(JsonElement? list) => list is not { ValueKind: JsonValueKind.Array } names ? []
        : names.EnumerateArray().Select(static name => name.ValueKind == JsonValueKind.String ? name.GetString()! : throw new JsonException(
            "a list of property names contains a value that is not a string"));

    public static (decimal? Inclusive, decimal? Exclusive) Limit(JsonPlace place, string keyword, string exclusive)
    {
        decimal? limit = Number(place, keyword);
        return place[exclusive] switch
        {
            { ValueKind: JsonValueKind.True } => (null, limit),
            { ValueKind: JsonValueKind.False } => (limit, null),
            _ => (limit, Number(place, exclusive)),
        };
    }

    public static decimal? Number(JsonPlace place, string keyword) => place[keyword] is not { } value ? null
        : value.ValueKind == JsonValueKind.Number && value.TryGetDecimal(out decimal number) ? number
        : throw new JsonException($"{place.Pointer}/{keyword} is not a number of at most 28 digits");
}
