using Google.Protobuf;
using GoQueue.Contracts.V1;
using GoQueue.Core.Records;

namespace GoQueue.Client;

/// <summary>Converts single messages to and from their protobuf form.</summary>
internal static class WireMessage
{
    public static Message Of(in ProducerMessage message)
    {
        Message wire = new()
        {
            Priority = (Contracts.V1.PriorityLane)message.Priority,
            TimestampMs = message.Timestamp is { } timestamp ? Math.Max(0, timestamp.ToUnixTimeMilliseconds()) : 0,
            MessageId = message.MessageId ?? string.Empty,
        };
        if (message.Key is { } key)
        {
            wire.Key = ByteString.CopyFrom(key.Span);
        }

        if (message.Value is { } value)
        {
            wire.Value = ByteString.CopyFrom(value.Span);
        }

        foreach (RecordHeader header in message.AllHeaders.Span)
        {
            wire.Headers.Add(new Header { Key = header.Key, Value = ByteString.CopyFrom(header.Value.Span) });
        }

        return wire;
    }

    /// <summary>Converts a protobuf message, omitting its timestamp.</summary>
    public static ProducerMessage Read(Message wire) =>
        new(Optional(wire.HasKey, wire.Key), Optional(wire.HasValue, wire.Value))
        {
            Priority = (Core.Records.PriorityLane)wire.Priority,
            Headers = wire.Headers.Select(static header => new RecordHeader(header.Key, header.Value.Memory)).ToArray(),
        };

    // A null literal would convert to an empty memory, by way of byte[].
    private static ReadOnlyMemory<byte>? Optional(bool isSet, ByteString bytes) => isSet ? bytes.Memory : default(ReadOnlyMemory<byte>?);
}
