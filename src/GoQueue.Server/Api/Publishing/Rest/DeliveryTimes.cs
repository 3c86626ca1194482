using System.Globalization;
using System.Text.Json;
using GoQueue.Core;
using GoQueue.Core.Text;
using GoQueue.Server.Configuration;
using GoQueue.Server.Protocols.Rest;
using GoQueue.Server.Protocols.Rest.Json;

namespace GoQueue.Server.Api.Publishing.Rest;

/// <summary>When a message is to become visible: <c>delay</c>, <c>delayMs</c> or <c>deliverAt</c>.</summary>
internal static class DeliveryTimes
{
    /// <summary>The end of the year 9999.</summary>
    public static readonly UnixMillis Latest = new(DateTimeOffset.MaxValue.ToUnixTimeMilliseconds());

    /// <summary>
    /// Parses a delivery time and returns an error message, or null. A time zone is required, because a guess could be hours off. A leap
    /// second maps to the following second.
    /// </summary>
    public static string? CheckInstant(string text, out UnixMillis time) =>
        TimeParser.Parse(text, out time)
        ?? (TimeParser.LacksZone(text) ? "is a time without a zone; append Z for UTC, or an offset such as +01:00" : null);

    /// <summary>Reads <c>delay</c>, <c>delayMs</c> or <c>deliverAt</c>. The reader must be on the property name.</summary>
    public static void Read(ref Utf8JsonReader reader, ref ParsedMessage message)
    {
        bool isText = reader.ValueTextEquals("delay"u8);
        message.IsDeliveryTime = reader.ValueTextEquals("deliverAt"u8);
        reader.Read();
        if (reader.TokenType == JsonTokenType.Null)
        {
            return;
        }

        message.Delivery =
            message.IsDeliveryTime ? Instant(ref reader).Value
            : isText ? Delay(ref reader)
            : reader.TokenType == JsonTokenType.Number && reader.TryGetInt64(out long millis) && IsDelay(millis) ? millis
            : throw RequestRejectedException.Malformed("delayMs is not a number of milliseconds of 0 or more");
    }

    /// <summary>Writes <c>deliverAt</c> if the message is delayed.</summary>
    public static void Write(Utf8JsonWriter json, UnixMillis? deliverAt)
    {
        if (deliverAt is { } time)
        {
            json.WriteNumber("deliverAt"u8, time.Value);
        }
    }

    private static long Delay(ref Utf8JsonReader reader)
    {
        StrictJson.CheckEscapes(ref reader);
        return
            reader.TokenType == JsonTokenType.String
            && OptionKinds.TryDuration(reader.GetString()!, out TimeSpan delay)
            && IsDelay((long)delay.TotalMilliseconds)
            ? (long)delay.TotalMilliseconds
            : throw RequestRejectedException.Malformed($"delay is not {DurationParser.Expected}");
    }

    private static UnixMillis Instant(ref Utf8JsonReader reader)
    {
        StrictJson.CheckEscapes(ref reader);
        string? text = reader.TokenType switch
        {
            JsonTokenType.String => reader.GetString(),
            JsonTokenType.Number when reader.TryGetInt64(out long millis) => millis.ToString(CultureInfo.InvariantCulture),
            _ => string.Empty,
        };
        return CheckInstant(text!, out UnixMillis time) is { } wrong
            ? throw RequestRejectedException.Malformed($"deliverAt {wrong}")
            : time;
    }

    private static bool IsDelay(long millis) => millis >= 0 && millis <= Latest.Value / 2;
}
