using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;

namespace GoQueue.Schemas.JsonSchemas;

/// <summary>A hash set of JSON values. As in JSON Schema, equality ignores property order and the notation of numbers.</summary>
internal sealed class JsonValueSet
{
    private readonly HashSet<string> strings = [];
    private readonly HashSet<string> others = [];

    public JsonValueSet(params IEnumerable<JsonElement> values)
    {
        foreach (JsonElement value in values)
        {
            Add(value);
        }
    }

    /// <summary>Returns false if the set already contains the value.</summary>
    public bool Add(JsonElement value) =>
        value.ValueKind == JsonValueKind.String ? strings.Add(value.GetString()!) : others.Add(KeyOf(value));

    public bool Contains(JsonElement value) =>
        value.ValueKind == JsonValueKind.String ? strings.Contains(value.GetString()!) : others.Contains(KeyOf(value));

    /// <summary>Looks up the value at the reader's position. Does not allocate for a short string.</summary>
    public bool Contains(Utf8JsonReader reader, PayloadCheck check)
    {
        Span<char> text = stackalloc char[128];
        if (reader.TokenType == JsonTokenType.String && reader.ValueSpan.Length <= text.Length)
        {
            return strings.GetAlternateLookup<ReadOnlySpan<char>>().Contains(text[..reader.CopyString(text)]);
        }

        if (reader.TokenType != JsonTokenType.String && others.Count == 0)
        {
            return false;
        }

        JsonElement value = JsonElement.ParseValue(ref reader);
        return check.Spend(JsonMarshal.GetRawUtf8Value(value).Length / 4) && Contains(value);
    }

    private static string KeyOf(JsonElement value) => Append(new StringBuilder(), value).ToString();

    private static StringBuilder Append(StringBuilder key, JsonElement value) =>
        value.ValueKind switch
        {
            JsonValueKind.Object => value
                .EnumerateObject()
                .OrderBy(static property => property.Name, StringComparer.Ordinal)
                .Aggregate(key.Append('{'), static (text, property) => Append(Append(text, property.Name), property.Value))
                .Append('}'),
            JsonValueKind.Array => value.EnumerateArray().Aggregate(key.Append('['), Append).Append(']'),
            JsonValueKind.String => Append(key, value.GetString()!),
            JsonValueKind.Number => key.Append(new ExactNumber(JsonMarshal.GetRawUtf8Value(value)).ToString()).Append(','),
            _ => key.Append(value.GetRawText()),
        };

    private static StringBuilder Append(StringBuilder key, string text) => key.Append('"').Append(text.Length).Append(':').Append(text);
}
