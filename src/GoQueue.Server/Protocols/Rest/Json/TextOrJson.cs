using System.Text.Json;
using System.Text.Json.Serialization;

namespace GoQueue.Server.Protocols.Rest.Json;

/// <summary>Reads a JSON string as its text, and any other value as its JSON.</summary>
internal sealed class TextOrJson : JsonConverter<string>
{
    public override string Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        reader.TokenType == JsonTokenType.String ? reader.GetString()! : JsonElement.ParseValue(ref reader).GetRawText();

    public override void Write(Utf8JsonWriter writer, string value, JsonSerializerOptions options) => writer.WriteStringValue(value);
}
