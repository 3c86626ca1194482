using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Unicode;
using GoQueue.Core.Records;

namespace GoQueue.Client;

/// <summary>Writes a leased message as readable JSON. Bytes that are not UTF-8 text go to a property whose name ends with Base64.</summary>
public sealed class GroupMessageJsonConverter : JsonConverter<GroupMessage>
{
    /// <inheritdoc/>
    public override GroupMessage Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        throw new NotSupportedException("A leased message cannot be deserialized; in tests, use GoQueueModelFactory");

    /// <inheritdoc/>
    public override void Write(Utf8JsonWriter writer, GroupMessage value, JsonSerializerOptions options)
    {
        writer.WriteStartObject();
        writer.WriteString("topic", value.Topic);
        writer.WriteNumber("partition", value.Partition);
        writer.WriteNumber("offset", value.Offset);
        writer.WriteString("timestamp", value.Timestamp);
        writer.WriteString("priority", value.Priority.ToString().ToLowerInvariant());
        writer.WriteNumber("attempt", value.Attempt);
        WriteBytes(writer, "key", value.Key, value.Key is null);
        WriteBytes(writer, "value", value.Value, value.Value is null);
        writer.WriteStartArray("headers");
        foreach (RecordHeader header in value.Headers)
        {
            writer.WriteStartObject();
            writer.WriteString("key", header.Key);
            WriteBytes(writer, "value", header.Value.Span, header.ValueIsNull);
            writer.WriteEndObject();
        }

        writer.WriteEndArray();
        writer.WriteEndObject();
    }

    private static void WriteBytes(Utf8JsonWriter writer, string name, ReadOnlySpan<byte> bytes, bool isNull)
    {
        if (isNull)
        {
            writer.WriteNull(name);
        }
        else if (Utf8.IsValid(bytes))
        {
            writer.WriteString(name, bytes);
        }
        else
        {
            writer.WriteBase64String(name + "Base64", bytes);
        }
    }
}
