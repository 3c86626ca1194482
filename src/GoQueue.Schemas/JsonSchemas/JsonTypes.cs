using System.Runtime.InteropServices;
using System.Text.Json;

namespace GoQueue.Schemas.JsonSchemas;

/// <summary>The value types of JSON Schema.</summary>
[Flags]
internal enum JsonTypes
{
    None = 0,
    Null = 1,
    Boolean = 2,
    Integer = 4,

    /// <summary>A number that is not an integer.</summary>
    Fraction = 8,
    String = 16,
    Array = 32,
    Object = 64,
    Number = Integer | Fraction,
    All = 127,
}

internal static class JsonTypeNames
{
    private static readonly (string Name, JsonTypes Types)[] Known =
    [
        ("null", JsonTypes.Null),
        ("boolean", JsonTypes.Boolean),
        ("number", JsonTypes.Number),
        ("integer", JsonTypes.Integer),
        ("string", JsonTypes.String),
        ("array", JsonTypes.Array),
        ("object", JsonTypes.Object),
    ];

    /// <exception cref="JsonException">The type name is unknown.</exception>
    public static JsonTypes Parse(JsonElement? type) =>
        type switch
        {
            null => JsonTypes.All,
            { ValueKind: JsonValueKind.Array } many => many.EnumerateArray()
                .Aggregate(JsonTypes.None, static (all, one) => all | Parse(one)),
            { ValueKind: JsonValueKind.String } one
                when Known.FirstOrDefault(known => known.Name == one.GetString()) is { Name: not null } known => known.Types,
            _ => throw new JsonException($"'{type}' is not a type; use {string.Join(", ", Known.Select(static known => known.Name))}"),
        };

    public static string Describe(JsonTypes types)
    {
        List<string> names = [];
        foreach ((string name, JsonTypes known) in Known)
        {
            if ((types & known) == known)
            {
                names.Add(name);
                types &= ~known;
            }
        }

        return names.Count == 0
            ? types == JsonTypes.None
                ? "nothing"
                : "a number with a fraction"
            : string.Join(" or ", names);
    }

    public static JsonTypes Of(JsonElement value) =>
        value.ValueKind switch
        {
            JsonValueKind.Null => JsonTypes.Null,
            JsonValueKind.True or JsonValueKind.False => JsonTypes.Boolean,
            JsonValueKind.String => JsonTypes.String,
            JsonValueKind.Array => JsonTypes.Array,
            JsonValueKind.Object => JsonTypes.Object,
            _ => new ExactNumber(JsonMarshal.GetRawUtf8Value(value)).IsInteger ? JsonTypes.Integer : JsonTypes.Fraction,
        };
}
