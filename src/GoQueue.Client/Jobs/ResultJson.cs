using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;

namespace GoQueue.Client;

/// <summary>Encodes and decodes the result of a job.</summary>
internal static class ResultJson
{
    /// <summary>The broker's limit (proto/goqueue/v1/groups.proto).</summary>
    public const int MaxBytes = 4096;

    private static readonly JsonSerializerOptions Defaults = new(JsonSerializerDefaults.Web);

    /// <summary>Indentation and the escaping of non-ASCII text would count toward the limit.</summary>
    private static readonly JsonWriterOptions Compact = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public static string Encode<T>(T value, JsonSerializerOptions? json)
    {
        ArrayBufferWriter<byte> bytes = new();
        using (Utf8JsonWriter writer = new(bytes, Compact))
        {
            JsonSerializer.Serialize(writer, value, json ?? Defaults);
        }

        return Encoding.UTF8.GetString(bytes.WrittenSpan);
    }

    /// <summary>A REST consumer can store plain text, which becomes a JSON string.</summary>
    public static JsonElement Parse(string text)
    {
        try
        {
            using JsonDocument document = JsonDocument.Parse(text);
            return document.RootElement.Clone();
        }
        catch (JsonException)
        {
            return Parse($"\"{JsonEncodedText.Encode(text)}\"");
        }
    }

    public static T? Decode<T>(JsonElement result, JsonSerializerOptions? json) =>
        typeof(T) == typeof(string) && result.ValueKind is not (JsonValueKind.String or JsonValueKind.Null)
            ? (T)(object)result.GetRawText()
            : result.Deserialize<T>(json ?? Defaults);
}
