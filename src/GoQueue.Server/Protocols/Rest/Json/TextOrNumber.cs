using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace GoQueue.Server.Protocols.Rest.Json;

/// <summary>Reads a JSON string or number as a string.</summary>
internal sealed class TextOrNumber : JsonConverter<string>
{
    public override string Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        // throws for anything else
        reader.TokenType == JsonTokenType.Number
            ? Encoding.UTF8.GetString(reader.ValueSpan)
            : reader.GetString()!;

    public override void Write(Utf8JsonWriter writer, string value, JsonSerializerOptions options) => writer.WriteStringValue(value);
}
