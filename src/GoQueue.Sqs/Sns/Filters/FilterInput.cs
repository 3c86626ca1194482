using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json;
using GoQueue.Metadata.Groups;
using GoQueue.Sqs.Messages;

namespace GoQueue.Sqs.Sns.Filters;

/// <summary>Applies filter policies to one message. It parses the body and the attributes at most once.</summary>
internal sealed class FilterInput(byte[] body, MessageAttribute[] attributes)
{
    /// <summary>Bounds the time to parse a body, and the recursion of a match.</summary>
    private const int MaxDepth = 128;

    private JsonElement? parsedBody;
    private JsonElement? parsedAttributes;

    /// <exception cref="Wire.SqsException">The body is nested too deeply to decide.</exception>
    public bool Matches(SnsSubscription subscription) =>
        FilterPolicy.Of(subscription) is not { } policy
        || policy.Matches(subscription.FiltersBody ? parsedBody ??= Parse(body) : parsedAttributes ??= ParseAttributes());

    /// <summary>Returns an undefined value, which matches no policy, for a text that is not JSON.</summary>
    private static JsonElement Parse(ReadOnlySpan<byte> json)
    {
        try
        {
            json = json.StartsWith("\uFEFF"u8) ? json[3..] : json;
            Utf8JsonReader reader = new(json, new JsonReaderOptions { MaxDepth = MaxDepth + 1 });
            while (reader.Read())
            {
                if (reader.CurrentDepth == MaxDepth)
                {
                    throw SnsErrors.Invalid($"Message Reason: A filter policy cannot read JSON with more than {MaxDepth} levels");
                }
            }

            return JsonElement.Parse(json, new JsonDocumentOptions { MaxDepth = MaxDepth });
        }
        catch (JsonException)
        {
            return default;
        }
    }

    /// <summary>As at AWS, binary attributes are ignored, and a message without attributes matches no policy.</summary>
    private JsonElement ParseAttributes()
    {
        ArrayBufferWriter<byte> bytes = new();
        using (Utf8JsonWriter json = new(bytes))
        {
            json.WriteStartObject();
            foreach (MessageAttribute attribute in attributes.Where(static one => !one.IsBinary))
            {
                json.WritePropertyName(attribute.Name);
                if (attribute.IsNumber)
                {
                    object number = FilterCondition.NumberOf(Encoding.UTF8.GetString(attribute.Value));
                    json.WriteRawValue(string.Create(CultureInfo.InvariantCulture, $"{number}"));
                }
                else if (attribute.IsArray && Parse(attribute.Value).ValueKind == JsonValueKind.Array)
                {
                    json.WriteRawValue(attribute.Value, skipInputValidation: true);
                }
                else
                {
                    json.WriteStringValue(attribute.Value);
                }
            }

            json.WriteEndObject();
        }

        return attributes.Length == 0 ? default : Parse(bytes.WrittenSpan);
    }
}
