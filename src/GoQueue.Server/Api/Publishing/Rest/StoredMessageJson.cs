using System.Text.Json;
using GoQueue.Broker.Operations;

namespace GoQueue.Server.Api.Publishing.Rest;

/// <summary>Writes a message's offset and timestamp into a publish response.</summary>
internal static class StoredMessageJson
{
    /// <summary>Writes the fields. <c>duplicate</c> is included only if true.</summary>
    public static void Write(Utf8JsonWriter json, in StoredMessage message, string? messageId)
    {
        json.WriteNumber("offset"u8, message.Offset.Value);
        json.WriteNumber("timestamp"u8, message.Timestamp.Value);
        if (messageId is not null)
        {
            json.WriteString("messageId"u8, messageId);
        }

        if (message.IsDuplicate)
        {
            json.WriteBoolean("duplicate"u8, true);
        }
    }
}
