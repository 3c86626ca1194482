using System.Text;
using System.Text.Json.Nodes;
using GoQueue.Cli.Values;
using GoQueue.Core.Records;

namespace GoQueue.Cli.Messages;

/// <summary>
/// A message as JSON, in the form of the REST interface: bytes that are UTF-8 stand in <c>key</c> and <c>value</c>, others in
/// <c>keyBase64</c> and <c>valueBase64</c>; a missing key or value is null. A header is a string, null, <c>{"$base64": "..."}</c>, or an
/// array of those when its name repeats. <see cref="Produce.JsonMessage"/> reads it back.
/// </summary>
internal static class MessageJson
{
    /// <summary>The name under which a header has bytes that are not UTF-8.</summary>
    public const string Base64 = "$base64";

    public static JsonObject Of(in PrintedMessage message)
    {
        JsonObject document = new()
        {
            ["topic"] = message.Topic,
            ["partition"] = message.Partition,
            ["offset"] = message.Offset,
            ["timestamp"] = message.Timestamp,
        };
        Add(document, "key", message.Key, message.KeyIsNull);
        Add(document, "value", message.Value, message.ValueIsNull);
        JsonObject headers = [];
        foreach (IGrouping<string, RecordHeader> named in message.Headers.GroupBy(header => header.Key, StringComparer.Ordinal))
        {
            JsonNode?[] values = [.. named.Select(HeaderValue)];
            headers[named.Key] = values.Length == 1 ? values[0] : new JsonArray(values);
        }

        document["headers"] = headers;
        document["priority"] = PriorityText.Format(message.Priority);
        return document;
    }

    private static void Add(JsonObject document, string name, ReadOnlySpan<byte> bytes, bool isNull)
    {
        if (isNull)
        {
            document[name] = null;
        }
        else if (TextOf(bytes) is { } text)
        {
            document[name] = text;
        }
        else
        {
            document[name + "Base64"] = Convert.ToBase64String(bytes);
        }
    }

    private static JsonNode? HeaderValue(RecordHeader header) =>
        header.ValueIsNull ? null
        : TextOf(header.Value.Span) is { } text ? (JsonNode)text
        : new JsonObject { [Base64] = Convert.ToBase64String(header.Value.Span) };

    private static string? TextOf(ReadOnlySpan<byte> bytes) =>
        System.Text.Unicode.Utf8.IsValid(bytes) ? Encoding.UTF8.GetString(bytes) : null;
}
