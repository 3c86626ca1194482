using System.Buffers.Binary;
using System.Text.Json;
using Kind = Google.Protobuf.Reflection.FieldDescriptorProto.Type;

namespace GoQueue.Schemas.ProtobufSchemas;

/// <summary>Renders a message as JSON with field names. The payload must have passed <see cref="ProtobufWalk"/>.</summary>
internal static class ProtobufJson
{
    public static void Write(ReadOnlyMemory<byte> bytes, ProtoMessage message, Utf8JsonWriter json)
    {
        SortedDictionary<int, List<ReadOnlyMemory<byte>>> values = Split(bytes, message);
        json.WriteStartObject();
        foreach ((int number, List<ReadOnlyMemory<byte>> all) in values)
        {
            ProtoField field = message.Fields[number];
            json.WritePropertyName(field.Name);
            if (field.Message is { IsMapEntry: true } entry)
            {
                WriteMap(all, entry, json);
            }
            else if (field.IsRepeated)
            {
                json.WriteStartArray();
                all.ForEach(value => Write(value, field, json));
                json.WriteEndArray();
            }
            else
            {
                Write(all[^1], field, json); // the last value wins
            }
        }

        json.WriteEndObject();
    }

    /// <summary>Returns the values of each known field in order, unpacking packed fields.</summary>
    private static SortedDictionary<int, List<ReadOnlyMemory<byte>>> Split(ReadOnlyMemory<byte> bytes, ProtoMessage message)
    {
        SortedDictionary<int, List<ReadOnlyMemory<byte>>> values = [];
        PayloadReader from = new(bytes.Span, PayloadCheck.Begin(bytes.Length));
        while (!from.IsAtEnd && ProtobufWalk.TryReadTag(ref from, out int number, out int wire))
        {
            int start = bytes.Length - from.Rest.Length;
            ProtobufWalk.TrySkip(ref from, wire);
            if (!message.Fields.TryGetValue(number, out ProtoField? field))
            {
                continue;
            }

            ReadOnlyMemory<byte> value = bytes[start..^from.Rest.Length];
            int expected = ProtobufWalk.WireOf(field.Kind);
            if (!values.TryGetValue(number, out List<ReadOnlyMemory<byte>>? all))
            {
                values.Add(number, all = []);
            }

            if (wire != ProtobufWalk.Delimited)
            {
                all.Add(value);
                continue;
            }

            PayloadReader inner = new(value.Span, from.Check);
            inner.TryReadVarint(out _);
            ReadOnlyMemory<byte> content = value[^inner.Rest.Length..];
            if (expected == ProtobufWalk.Delimited)
            {
                all.Add(content);
                continue;
            }

            while (!inner.IsAtEnd)
            {
                int at = content.Length - inner.Rest.Length;
                ProtobufWalk.TrySkip(ref inner, expected);
                all.Add(content[at..^inner.Rest.Length]);
            }
        }

        return values;
    }

    private static void WriteMap(List<ReadOnlyMemory<byte>> entries, ProtoMessage entry, Utf8JsonWriter json)
    {
        json.WriteStartObject();
        foreach (ReadOnlyMemory<byte> one in entries)
        {
            SortedDictionary<int, List<ReadOnlyMemory<byte>>> pair = Split(one, entry);
            string key = pair.TryGetValue(1, out List<ReadOnlyMemory<byte>>? keys)
                ? JsonText.Write(text => Write(keys[^1], entry.Fields[1], text)).Trim('"')
                : string.Empty;
            json.WritePropertyName(key);
            if (pair.TryGetValue(2, out List<ReadOnlyMemory<byte>>? values))
            {
                Write(values[^1], entry.Fields[2], json);
            }
            else
            {
                json.WriteNullValue(); // the value is the default of its type, which is not written
            }
        }

        json.WriteEndObject();
    }

    private static void Write(ReadOnlyMemory<byte> bytes, ProtoField field, Utf8JsonWriter json)
    {
        ReadOnlySpan<byte> value = bytes.Span;
        switch (field.Kind)
        {
            case Kind.TypeMessage when field.Message is not null:
                Write(bytes, field.Message, json);
                break;
            case Kind.TypeString:
                json.WriteStringValue(value);
                break;
            case Kind.TypeDouble:
                json.WriteAny(BinaryPrimitives.ReadDoubleLittleEndian(value));
                break;
            case Kind.TypeFloat:
                json.WriteAny(BinaryPrimitives.ReadSingleLittleEndian(value));
                break;
            case Kind.TypeFixed32:
                json.WriteNumberValue(BinaryPrimitives.ReadUInt32LittleEndian(value));
                break;
            case Kind.TypeSfixed32:
                json.WriteNumberValue(BinaryPrimitives.ReadInt32LittleEndian(value));
                break;
            case Kind.TypeFixed64:
                json.WriteNumberValue(BinaryPrimitives.ReadUInt64LittleEndian(value));
                break;
            case Kind.TypeSfixed64:
                json.WriteNumberValue(BinaryPrimitives.ReadInt64LittleEndian(value));
                break;
            case Kind.TypeBytes or Kind.TypeGroup or Kind.TypeMessage:
                json.WriteBase64StringValue(value);
                break;
            default:
                WriteVarint(value, field, json);
                break;
        }
    }

    private static void WriteVarint(ReadOnlySpan<byte> bytes, ProtoField field, Utf8JsonWriter json)
    {
        PayloadReader from = new(bytes, PayloadCheck.Begin(bytes.Length));
        from.TryReadVarint(out ulong value);
        switch (field.Kind)
        {
            case Kind.TypeBool:
                json.WriteBooleanValue(value != 0);
                break;
            case Kind.TypeEnum when field.Enum?.TryGetValue((int)value, out string? name) == true:
                json.WriteStringValue(name);
                break;
            case Kind.TypeSint32 or Kind.TypeSint64:
                json.WriteNumberValue((long)(value >> 1) ^ -(long)(value & 1));
                break;
            case Kind.TypeUint32 or Kind.TypeUint64:
                json.WriteNumberValue(value);
                break;
            default:
                json.WriteNumberValue((long)value);
                break;
        }
    }
}
