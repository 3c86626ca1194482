using System.Text.Json;
using GoQueue.Broker.Operations;

namespace GoQueue.Server.Api.Publishing.Rest;

/// <summary>Where a message is, in the answer to its publish.</summary>
internal static class StoredMessageJson
{
    /// <summary><c>duplicate</c> stands there only when it is true.</summary>
    public static void Write(Utf8JsonWriter json, in StoredMessage message)
    {
        json.WriteNumber("offset"u8, message.Offset.Value);
        json.WriteNumber("timestamp"u8, message.Timestamp.Value);
        if (message.IsRepeat)
        {
            json.WriteBoolean("duplicate"u8, true);
        }
    }
}
