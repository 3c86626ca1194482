namespace GoQueue.Hosting;

/// <summary>Converts between messages and payloads. Implementations must be thread-safe.</summary>
public interface IMessageSerializer
{
    /// <summary>The value of the <c>content-type</c> header of published messages.</summary>
    string ContentType { get; }

    /// <summary>Serializes a message as its runtime type.</summary>
    byte[] Serialize(object message);

    /// <summary>Deserializes a payload. An exception or a null result dead-letters the message.</summary>
    object? Deserialize(ReadOnlySpan<byte> payload, Type type);
}
