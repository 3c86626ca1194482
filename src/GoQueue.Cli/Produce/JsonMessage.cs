using System.Text;
using System.Text.Json;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Messages;
using GoQueue.Cli.Output;
using GoQueue.Cli.Values;
using GoQueue.Core.Records;

namespace GoQueue.Cli.Produce;

/// <summary>Parses the JSON that <see cref="MessageJson"/> writes, losslessly, and similar hand-written input.</summary>
internal static class JsonMessage
{
    // Ignored fields: they describe where the printed message was stored.
    private static readonly string[] IgnoredFields = ["topic", "partition", "offset", "deadLetter"];

    /// <summary>The message that a document describes.</summary>
    /// <param name="origin">The input location, formatted only for errors.</param>
    /// <param name="now">What a time like <c>-1h</c> counts from.</param>
    /// <exception cref="CommandFailure">The document is not a valid message.</exception>
    public static OutgoingMessage Read<TOrigin>(JsonElement document, TOrigin origin, DateTimeOffset now)
    {
        try
        {
            return Read(document, now);
        }
        catch (Exception wrong) when (wrong is FormatException or InvalidOperationException or ArgumentOutOfRangeException)
        {
            throw CommandFailure.Refused(
                $"{origin} is not a valid message: {wrong.Message}",
                "use the form {\"key\":\"customer-1\",\"value\":\"hello\",\"headers\":{\"trace\":\"abc\"}}; to send each line as a value, "
                    + "omit --input json",
                wrong
            );
        }
    }

    private static OutgoingMessage Read(JsonElement document, DateTimeOffset now)
    {
        if (document.ValueKind != JsonValueKind.Object)
        {
            throw new FormatException($"expected an object, but found {Describe(document)}");
        }

        OutgoingMessage message = default;
        HashSet<string> seen = new(StringComparer.Ordinal);
        foreach (JsonProperty field in document.EnumerateObject())
        {
            string name = field.Name.ToLowerInvariant();
            string part = name.Replace("base64", string.Empty, StringComparison.Ordinal);
            if (!seen.Add(part))
            {
                throw new FormatException($"duplicate field '{field.Name}'");
            }

            message = name switch
            {
                "key" => message with { Key = Text(field.Value) },
                "keybase64" => message with { Key = field.Value.GetBytesFromBase64() },
                "value" => message with { Value = Text(field.Value) },
                "valuebase64" => message with { Value = field.Value.GetBytesFromBase64() },
                "headers" => message with { Headers = [.. ReadHeaders(field.Value)] },
                "timestamp" => message with { Timestamp = ReadTime(field.Value, now) },
                "messageid" => message with { MessageId = field.Value.GetString() },
                "priority" => message with { Priority = ReadPriority(field.Value) },
                _ when IgnoredFields.Contains(field.Name, StringComparer.OrdinalIgnoreCase) => message,
                _ => throw new FormatException(
                    $"unknown field '{field.Name}'; valid fields are key, keyBase64, value, valueBase64, headers, timestamp, messageId and "
                        + $"priority"
                ),
            };
        }

        return seen.Contains("value")
            ? message
            : throw new FormatException("value or valueBase64 is required (use \"value\": null for a tombstone)");
    }

    /// <summary>The bytes of a string, none for null, anything else as JSON without blanks.</summary>
    private static ReadOnlyMemory<byte>? Text(JsonElement value) =>
        value.ValueKind switch
        {
            JsonValueKind.Null => default(ReadOnlyMemory<byte>?), // a null array would become an empty text
            JsonValueKind.String => Encoding.UTF8.GetBytes(value.GetString()!),
            _ => JsonSerializer.SerializeToUtf8Bytes(value, ResultWriter.OneLine),
        };

    private static IEnumerable<RecordHeader> ReadHeaders(JsonElement headers)
    {
        if (headers.ValueKind == JsonValueKind.Null)
        {
            yield break;
        }

        foreach (JsonProperty header in headers.EnumerateObject())
        {
            foreach (
                JsonElement value in header.Value.ValueKind == JsonValueKind.Array
                    ? header.Value.EnumerateArray()
                    : Enumerable.Repeat(header.Value, 1)
            )
            {
                yield return value.ValueKind switch
                {
                    JsonValueKind.Null => new RecordHeader(header.Name, default, ValueIsNull: true),
                    JsonValueKind.String => RecordHeader.OfText(header.Name, value.GetString()!),
                    JsonValueKind.Object when value.TryGetProperty(MessageJson.Base64, out JsonElement bytes) => new RecordHeader(
                        header.Name,
                        bytes.GetBytesFromBase64()
                    ),
                    _ => throw new FormatException(
                        $"header '{header.Name}' is {Describe(value)}, expected a string, null, {{\"{MessageJson.Base64}\": \"...\"}}, or an array of those"
                    ),
                };
            }
        }
    }

    private static DateTimeOffset? ReadTime(JsonElement value, DateTimeOffset now)
    {
        if (value.ValueKind == JsonValueKind.Null)
        {
            return null;
        }

        string text = value.ToString();
        string? problem =
            value.ValueKind == JsonValueKind.Number && value.TryGetInt64(out long millis) ? null : InstantText.Parse(text, now, out millis);
        return problem is null
            ? DateTimeOffset.FromUnixTimeMilliseconds(millis)
            : throw new FormatException($"timestamp '{text}' {problem}");
    }

    private static PriorityLane ReadPriority(JsonElement value)
    {
        foreach ((string word, PriorityLane lane) in PriorityText.All)
        {
            if (string.Equals(word, value.GetString(), StringComparison.OrdinalIgnoreCase))
            {
                return lane;
            }
        }

        throw new FormatException($"priority '{value}' is not one of {string.Join(", ", PriorityText.All.Select(known => known.Word))}");
    }

    private static string Describe(JsonElement value) =>
        value.ValueKind switch
        {
            JsonValueKind.Array => "an array",
            JsonValueKind.Object => "an object",
            _ => value.GetRawText(),
        };
}
