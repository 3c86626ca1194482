using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Google.Protobuf;

namespace GoQueue.Contracts.Json;

/// <summary>Makes System.Text.Json use the format of <see cref="MessageJson"/>.</summary>
public sealed class MessageJsonConverter<T> : JsonConverter<T>
    where T : IMessage<T>, new()
{
    /// <inheritdoc/>
    public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        MessageJson.Read<T>(Encoding.UTF8.GetBytes(JsonElement.ParseValue(ref reader).GetRawText()));

    /// <inheritdoc/>
    public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) => MessageJson.Write(writer, value);
}
