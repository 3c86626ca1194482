using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Server.Protocols.Rest.Json;

namespace GoQueue.Server.Api.Publishing.Rest;

/// <summary>
/// Parses JSON messages without allocating an object for each. Fields are ranges in the body, or in the arena if they needed unescaping or
/// decoding. Reused across requests; not thread-safe.
/// </summary>
internal sealed class MessageParser : IDisposable
{
    public const int MaxHeaders = 256;

    private const int KeyBit = 1;
    private const int ValueBit = 2;
    private const int HeadersBit = 4;
    private const int PartitionBit = 8;
    private const int PriorityBit = 16;
    private const int DelayBit = 32;
    private const int ScheduleKeyBit = 64;
    private const int IdBit = 1 << 10;
    private const int FairnessBit = 1 << 11;
    private const int MaxAttemptsBit = 1 << 12;
    private const int UniqueBit = 1 << 13;
    private const int ReplaceBit = 1 << 14;
    private const int NotUniqueBit = 1 << 15;

    private readonly List<RecordHeader> headers = [];
    private readonly HashSet<string> headerNames = new(StringComparer.Ordinal);
    private readonly ObjectNames names = new();

    public ByteArena Arena { get; } = new();

    /// <summary>Headers of the message read last.</summary>
    public ReadOnlySpan<RecordHeader> Headers => CollectionsMarshal.AsSpan(headers);

    /// <summary>Reads one message, from its first token to its last. Resets the arena and the headers.</summary>
    /// <param name="transaction">Receives the extra fields of a transactional message. If null, they are unknown fields.</param>
    /// <exception cref="RequestRejectedException">The message is invalid.</exception>
    public ParsedMessage Read(ref Utf8JsonReader reader, ReadOnlySpan<byte> body, NamedTransaction? transaction = null)
    {
        Clear();
        StrictJson.Expect(ref reader, JsonTokenType.StartObject, "the message");
        ParsedMessage message = default;
        int seen = 0;
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            StrictJson.CheckEscapes(ref reader);
            if (transaction is null || !transaction.TryRead(ref reader))
            {
                ReadField(ref reader, body, ref message, ref seen);
            }
        }

        if (message.Replaces && (seen & NotUniqueBit) != 0)
        {
            throw new RequestRejectedException(ErrorCode.InvalidArgument, "replace applies only to unique jobs: remove \"unique\": false");
        }

        message.IsUnique |= message.Replaces;
        if (message.IsUnique && transaction is not null)
        {
            throw new RequestRejectedException(ErrorCode.InvalidArgument, "a transaction cannot publish a unique job");
        }

        if (message.ScheduleKey is not null && message.Delivery is null)
        {
            throw RequestRejectedException.Malformed("scheduleKey applies only to delayed messages: also specify delay or deliverAt");
        }

        return (seen & ValueBit) != 0
            ? message
            : throw RequestRejectedException.Malformed("the message has neither value nor valueBase64; \"value\": null writes a tombstone");
    }

    public void Add(RecordHeader header) => headers.Add(header);

    public void Clear()
    {
        Arena.Clear();
        headers.Clear();
    }

    public void Dispose() => Arena.Dispose();

    private void ReadField(ref Utf8JsonReader reader, ReadOnlySpan<byte> body, ref ParsedMessage message, ref int seen)
    {
        if (reader.ValueTextEquals("key"u8))
        {
            Once(KeyBit, "key or keyBase64", ref seen);
            reader.Read();
            message.Key = TextOrNull(ref reader, "key");
        }
        else if (reader.ValueTextEquals("value"u8))
        {
            Once(ValueBit, "value or valueBase64", ref seen);
            reader.Read();
            message.Value = reader.TokenType switch
            {
                JsonTokenType.String => StrictJson.Text(ref reader, Arena),
                JsonTokenType.Null => null,
                _ => StrictJson.CompactValue(ref reader, body, Arena, names),
            };
        }
        else if (reader.ValueTextEquals("keyBase64"u8))
        {
            Once(KeyBit, "key or keyBase64", ref seen);
            reader.Read();
            message.Key = StrictJson.Base64Bytes(ref reader, Arena, "keyBase64");
        }
        else if (reader.ValueTextEquals("valueBase64"u8))
        {
            Once(ValueBit, "value or valueBase64", ref seen);
            reader.Read();
            message.Value = StrictJson.Base64Bytes(ref reader, Arena, "valueBase64");
        }
        else if (reader.ValueTextEquals("headers"u8))
        {
            Once(HeadersBit, "headers", ref seen);
            reader.Read();
            ReadHeaders(ref reader, body);
        }
        else if (reader.ValueTextEquals("partition"u8))
        {
            Once(PartitionBit, "partition", ref seen);
            reader.Read();
            message.Partition = PartitionOrNull(ref reader);
        }
        else if (reader.ValueTextEquals("priority"u8))
        {
            Once(PriorityBit, "priority", ref seen);
            reader.Read();
            message.Lane = Priority(ref reader);
        }
        else if (reader.ValueTextEquals("fairnessKey"u8))
        {
            Once(FairnessBit, "fairnessKey", ref seen);
            reader.Read();
            ReadFairnessKey(ref reader, body);
        }
        else if (reader.ValueTextEquals("maxAttempts"u8))
        {
            Once(MaxAttemptsBit, "maxAttempts", ref seen);
            reader.Read();
            ReadMaxAttempts(ref reader);
        }
        else if (reader.ValueTextEquals("unique"u8))
        {
            Once(UniqueBit, "unique", ref seen);
            reader.Read();
            message.IsUnique = ReadFlag(ref reader, "unique");
            seen |= reader.TokenType == JsonTokenType.False ? NotUniqueBit : 0;
        }
        else if (reader.ValueTextEquals("replace"u8))
        {
            Once(ReplaceBit, "replace", ref seen);
            reader.Read();
            message.Replaces = ReadFlag(ref reader, "replace");
        }
        else if (reader.ValueTextEquals("messageId"u8))
        {
            Once(IdBit, "messageId", ref seen);
            reader.Read();
            message.Id = TextOrNull(ref reader, "messageId");
            if (message.Id is { } id && RecordId.Check(id.Of(body, Arena)) is { } bad)
            {
                throw new RequestRejectedException(bad.Code, bad.Detail);
            }
        }
        else if (reader.ValueTextEquals("delay"u8) || reader.ValueTextEquals("delayMs"u8) || reader.ValueTextEquals("deliverAt"u8))
        {
            Once(DelayBit, "more than one of delay, delayMs and deliverAt, or one of them", ref seen);
            DeliveryTimes.Read(ref reader, ref message);
        }
        else if (reader.ValueTextEquals("scheduleKey"u8))
        {
            Once(ScheduleKeyBit, "scheduleKey", ref seen);
            reader.Read();
            message.ScheduleKey = ScheduleKeyOrNull(ref reader);
        }
        else
        {
            throw RequestRejectedException.Malformed(
                $"the message has an unknown field '{NameOf(ref reader)}'; the valid fields are key, keyBase64, value, "
                    + "valueBase64, headers, partition, priority, fairnessKey, maxAttempts, messageId, unique, replace, delay, delayMs, deliverAt, scheduleKey"
            );
        }
    }

    private static bool ReadFlag(ref Utf8JsonReader reader, string name) =>
        reader.TokenType is JsonTokenType.True or JsonTokenType.False or JsonTokenType.Null
            ? reader.TokenType == JsonTokenType.True
            : throw RequestRejectedException.Malformed($"{name} must be true or false");

    private void ReadHeaders(ref Utf8JsonReader reader, ReadOnlySpan<byte> body)
    {
        if (reader.TokenType == JsonTokenType.Null)
        {
            return;
        }

        StrictJson.Expect(ref reader, JsonTokenType.StartObject, "headers");
        headerNames.Clear();
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            string name = NameOf(ref reader);
            if (!headerNames.Add(name))
            {
                throw RequestRejectedException.Malformed(
                    $"header '{StrictJson.Shorten(name)}' appears twice; specify its values as an array"
                );
            }

            if (headerNames.Count > MaxHeaders)
            {
                throw RequestRejectedException.Malformed($"the message has more than {MaxHeaders} headers");
            }

            reader.Read();
            if (reader.TokenType != JsonTokenType.StartArray)
            {
                AddHeader(ref reader, body, name);
                continue;
            }

            while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
            {
                AddHeader(ref reader, body, name);
            }
        }
    }

    private void AddHeader(ref Utf8JsonReader reader, ReadOnlySpan<byte> body, string name)
    {
        if (headers.Count == MaxHeaders)
        {
            throw RequestRejectedException.Malformed($"the message has more than {MaxHeaders} headers");
        }

        switch (reader.TokenType)
        {
            case JsonTokenType.Null:
                headers.Add(new RecordHeader(name, default, ValueIsNull: true));
                break;
            case JsonTokenType.String:
                headers.Add(new RecordHeader(name, StrictJson.Text(ref reader, Arena).Of(body, Arena).ToArray()));
                break;
            case JsonTokenType.StartObject:
                headers.Add(new RecordHeader(name, HeaderBytes(ref reader, body, name)));
                break;
            default:
                throw RequestRejectedException.Malformed(
                    $"header '{StrictJson.Shorten(name)}' is {StrictJson.Describe(reader.TokenType)}, expected a string, null, {{\"$base64\": \"...\"}}, or an array of those"
                );
        }
    }

    private byte[] HeaderBytes(ref Utf8JsonReader reader, ReadOnlySpan<byte> body, string name)
    {
        reader.Read();
        StrictJson.CheckEscapes(ref reader);
        if (reader.TokenType != JsonTokenType.PropertyName || !reader.ValueTextEquals("$base64"u8))
        {
            throw RequestRejectedException.Malformed($"header '{StrictJson.Shorten(name)}' is an object, so its only key must be $base64");
        }

        reader.Read();
        byte[] value = StrictJson.Base64Bytes(ref reader, Arena, "$base64").Of(body, Arena).ToArray();
        reader.Read();
        StrictJson.Expect(ref reader, JsonTokenType.EndObject, $"the $base64 value of header '{StrictJson.Shorten(name)}'");
        return value;
    }

    private JsonBytes? TextOrNull(ref Utf8JsonReader reader, string what)
    {
        if (reader.TokenType == JsonTokenType.Null)
        {
            return null;
        }

        StrictJson.Expect(ref reader, JsonTokenType.String, what);
        return StrictJson.Text(ref reader, Arena);
    }

    /// <summary>Reads the schedule key and stores it in a record header.</summary>
    private byte[]? ScheduleKeyOrNull(ref Utf8JsonReader reader)
    {
        if (reader.TokenType == JsonTokenType.Null)
        {
            return null;
        }

        StrictJson.Expect(ref reader, JsonTokenType.String, "scheduleKey");
        StrictJson.CheckEscapes(ref reader);
        byte[] key = Encoding.UTF8.GetBytes(reader.GetString()!);
        headers.Add(new RecordHeader(DelayHeaders.ScheduleKey, key));
        return DelayHeaders.WhyNotScheduleKey(key) is { } wrong ? throw RequestRejectedException.Malformed(wrong) : key;
    }

    private static int? PartitionOrNull(ref Utf8JsonReader reader)
    {
        if (reader.TokenType == JsonTokenType.Null)
        {
            return null;
        }

        StrictJson.Expect(ref reader, JsonTokenType.Number, "partition");
        return reader.TryGetInt32(out int partition) && partition >= 0
            ? partition
            : throw RequestRejectedException.Malformed("partition must be an integer of 0 or more");
    }

    private void ReadFairnessKey(ref Utf8JsonReader reader, ReadOnlySpan<byte> body)
    {
        if (TextOrNull(ref reader, "fairnessKey") is not { } key)
        {
            return;
        }

        ReadOnlySpan<byte> text = key.Of(body, Arena);
        headers.Add(
            !text.IsEmpty
                ? new RecordHeader(FairnessKey.HeaderName, text.ToArray())
                : throw RequestRejectedException.Malformed("fairnessKey is empty: specify a value or omit the field")
        );
    }

    private void ReadMaxAttempts(ref Utf8JsonReader reader)
    {
        if (reader.TokenType == JsonTokenType.Null)
        {
            return;
        }

        StrictJson.Expect(ref reader, JsonTokenType.Number, "maxAttempts");
        headers.Add(
            reader.TryGetInt32(out int limit) && limit is > 0 and <= AttemptLimit.Max
                ? AttemptLimit.ToHeader(limit)
                : throw RequestRejectedException.Malformed($"maxAttempts must be a whole number from 1 to {AttemptLimit.Max}")
        );
    }

    private static PriorityLane Priority(ref Utf8JsonReader reader)
    {
        if (reader.TokenType != JsonTokenType.String)
        {
            throw RequestRejectedException.Malformed($"priority is {StrictJson.Describe(reader.TokenType)}, expected {PriorityNames.All}");
        }

        StrictJson.CheckEscapes(ref reader);
        Span<byte> name = stackalloc byte[32];
        return reader.ValueSpan.Length <= name.Length && PriorityNames.TryParse(name[..reader.CopyString(name)], out PriorityLane lane)
            ? lane
            : throw RequestRejectedException.Malformed($"priority is not {PriorityNames.All}: '{StrictJson.Shorten(reader.GetString()!)}'");
    }

    private static void Once(int bit, string what, ref int seen)
    {
        if ((seen & bit) != 0)
        {
            throw RequestRejectedException.Malformed($"the message has {what} twice");
        }

        seen |= bit;
    }

    /// <summary>Returns the property name. Rejects lone surrogates.</summary>
    private string NameOf(ref Utf8JsonReader reader)
    {
        StrictJson.CheckEscapes(ref reader);
        return reader.GetString()!;
    }
}
