using System.Text.Json;
using System.Text.Unicode;
using GoQueue.Core.Records;
using GoQueue.Server.Api.Publishing.Rest;

namespace GoQueue.Server.Api.Reading.Rest;

/// <summary>Writes a message's fields into the current JSON object: valid UTF-8 as strings, other bytes as base64.</summary>
internal sealed class MessageFields(Utf8JsonWriter json)
{
    private readonly HashSet<string> written = new(StringComparer.Ordinal);

    /// <summary>
    /// Truncates values to this many bytes and adds their full size and a truncation flag. Null writes whole values without those fields.
    /// </summary>
    public int? ValueLimit { get; init; }

    public void Write(int partition, in Record record, PriorityLane lane)
    {
        json.WriteNumber("partition"u8, partition);
        json.WriteNumber("offset"u8, record.Offset.Value);
        json.WriteNumber("timestamp"u8, record.Timestamp.Value);
        WriteContent(record, lane);
    }

    /// <summary>Writes the producer-supplied fields: key, value, headers and priority.</summary>
    public void WriteContent(in Record record, PriorityLane lane)
    {
        WriteBytes("key"u8, "keyBase64"u8, record.Key, record.KeyIsNull);
        WriteValue(record);
        WriteHeaders(record.Headers);
        json.WriteString("priority"u8, PriorityNames.Of(lane));
    }

    private void WriteValue(in Record record)
    {
        if (ValueLimit is not { } limit)
        {
            WriteBytes("value"u8, "valueBase64"u8, record.Value, record.ValueIsNull);
            return;
        }

        WriteBytes("value"u8, "valueBase64"u8, Cut(record.Value, limit), record.ValueIsNull);
        json.WriteNumber("valueSize"u8, record.Value.Length);
        json.WriteBoolean("truncated"u8, record.Value.Length > limit);
    }

    /// <summary>Truncates a value at a character boundary, so that text remains valid UTF-8.</summary>
    public static ReadOnlySpan<byte> Cut(ReadOnlySpan<byte> value, int limit)
    {
        const int LongestCharacter = 4;
        if (value.Length <= limit)
        {
            return value;
        }

        int end = limit;
        while (end > 0 && limit - end < LongestCharacter && (value[end] & 0xC0) == 0x80)
        {
            end--;
        }

        return Utf8.IsValid(value[..end]) ? value[..end] : value[..limit];
    }

    private void WriteBytes(ReadOnlySpan<byte> name, ReadOnlySpan<byte> base64Name, ReadOnlySpan<byte> value, bool isNull)
    {
        if (isNull)
        {
            json.WriteNull(name);
        }
        else if (Utf8.IsValid(value))
        {
            json.WriteString(name, value);
        }
        else
        {
            json.WriteBase64String(base64Name, value);
        }
    }

    /// <summary>Headers as an object; a name that repeats gets the array of its values.</summary>
    private void WriteHeaders(RecordHeaders headers)
    {
        json.WriteStartObject("headers"u8);
        if (headers.Count == 1)
        {
            foreach (RecordHeaderView header in headers)
            {
                json.WritePropertyName(NameOf(header));
                WriteHeaderValue(header);
            }
        }
        else if (headers.Count > 1)
        {
            WriteSeveral(headers);
        }

        json.WriteEndObject();
    }

    private void WriteSeveral(RecordHeaders headers)
    {
        written.Clear();
        foreach (RecordHeaderView header in headers)
        {
            string name = NameOf(header);
            if (!written.Add(name))
            {
                continue;
            }

            json.WritePropertyName(name);
            int same = CountOf(headers, name);
            if (same == 1)
            {
                WriteHeaderValue(header);
                continue;
            }

            json.WriteStartArray();
            foreach (RecordHeaderView repeat in headers)
            {
                if (NameOf(repeat) == name)
                {
                    WriteHeaderValue(repeat);
                }
            }

            json.WriteEndArray();
        }
    }

    private void WriteHeaderValue(in RecordHeaderView header)
    {
        if (header.ValueIsNull)
        {
            json.WriteNullValue();
        }
        else if (Utf8.IsValid(header.Value))
        {
            json.WriteStringValue(header.Value);
        }
        else
        {
            json.WriteStartObject();
            json.WriteBase64String("$base64"u8, header.Value);
            json.WriteEndObject();
        }
    }

    private static int CountOf(RecordHeaders headers, string name)
    {
        int count = 0;
        foreach (RecordHeaderView header in headers)
        {
            count += NameOf(header) == name ? 1 : 0;
        }

        return count;
    }

    /// <summary>Names that are not UTF-8, which only raw batches can carry, come out with replacement characters.</summary>
    private static string NameOf(in RecordHeaderView header) => System.Text.Encoding.UTF8.GetString(header.Key);
}
