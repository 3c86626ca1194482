using System.Buffers.Binary;

namespace GoQueue.Schemas;

/// <summary>The prefix that identifies a message's schema: a zero byte and a four-byte big-endian schema ID (S7).</summary>
public static class SchemaFrame
{
    public const int PrefixLength = 5;

    /// <summary>
    /// Reads the schema ID. Returns false if the value has no such prefix. Arbitrary bytes can look like a prefix, so the schema may not
    /// exist.
    /// </summary>
    public static bool TryRead(ReadOnlySpan<byte> value, out int id)
    {
        bool isFramed = value.Length >= PrefixLength && value[0] == 0;
        id = isFramed ? BinaryPrimitives.ReadInt32BigEndian(value[1..]) : 0;
        return isFramed && id > 0;
    }
}
