using System.Text.Json;

namespace GoQueue.Schemas.JsonSchemas;

/// <summary>Parses the keywords that constrain scalar values.</summary>
internal static class JsonBounds
{
    /// <summary>Parses numeric bounds. In draft 4, an exclusive bound is a boolean flag on the inclusive keyword.</summary>
    public static NumberBounds? Numbers(JsonSubschema subschema)
    {
        (NumberLimit? minimum, NumberLimit? above) = Limit(subschema, "minimum", "exclusiveMinimum");
        (NumberLimit? maximum, NumberLimit? below) = Limit(subschema, "maximum", "exclusiveMaximum");
        NumberBounds bounds = new(minimum, above, maximum, below, Number(subschema, "multipleOf"));
        return bounds.MultipleOf is { Value.Sign: <= 0 } ? throw new JsonException($"{subschema.Pointer}/multipleOf is not above 0")
            : bounds == new NumberBounds(null, null, null, null, null) ? null
            : bounds;
    }

    public static TextBounds? Texts(JsonSubschema subschema)
    {
        TextBounds bounds = new(
            Count(subschema, "minLength"),
            Count(subschema, "maxLength"),
            Pattern(subschema) is { } pattern ? CompilePattern(subschema, "pattern", pattern) : null
        );
        return bounds is { MinLength: null, MaxLength: null, Pattern: null } ? null : bounds;
    }

    public static BoundedPattern CompilePattern(JsonSubschema subschema, string keyword, string pattern)
    {
        try
        {
            return subschema.Scope.Pattern(pattern);
        }
        catch (JsonException invalid)
        {
            throw new JsonException($"{subschema.Pointer}/{keyword}: {invalid.Message}", invalid);
        }
    }

    public static string? Pattern(JsonSubschema subschema) =>
        subschema["pattern"] is not { } pattern ? null
        : pattern.ValueKind == JsonValueKind.String ? pattern.GetString()
        : throw new JsonException($"{subschema.Pointer}/pattern is not a string");

    public static long? Count(JsonSubschema subschema, string keyword) =>
        subschema[keyword] is not { } value ? null
        : value.ValueKind == JsonValueKind.Number && value.GetDouble() is >= 0 and var count && count == Math.Floor(count)
            ? long.CreateSaturating(count)
        : throw new JsonException($"{subschema.Pointer}/{keyword} is not a whole number of 0 or more");

    /// <summary>
    /// Parses a list of property names. Ignores the boolean <c>required</c> of draft 3, which has no meaning in later drafts.
    /// </summary>
    public static IEnumerable<string> Names(JsonElement? list) =>
        list is not { ValueKind: JsonValueKind.Array } names
            ? []
            : names
                .EnumerateArray()
                .Select(static name =>
                    name.ValueKind == JsonValueKind.String
                        ? name.GetString()!
                        : throw new JsonException("a list of property names contains a value that is not a string")
                );

    public static (NumberLimit? Inclusive, NumberLimit? Exclusive) Limit(JsonSubschema subschema, string keyword, string exclusive)
    {
        NumberLimit? limit = Number(subschema, keyword);
        return subschema[exclusive] switch
        {
            { ValueKind: JsonValueKind.True } => (null, limit),
            { ValueKind: JsonValueKind.False } => (limit, null),
            _ => (limit, Number(subschema, exclusive)),
        };
    }

    public static NumberLimit? Number(JsonSubschema subschema, string keyword) =>
        subschema[keyword] is not { } value ? null
        : value.ValueKind == JsonValueKind.Number ? new NumberLimit(value.GetRawText())
        : throw new JsonException($"{subschema.Pointer}/{keyword} is not a number");
}
