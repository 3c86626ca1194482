using System.Buffers.Binary;
using System.Text.Unicode;

namespace GoQueue.Schemas;

/// <summary>A bounds-checked reader for the numbers and lengths that binary formats share.</summary>
internal ref struct PayloadReader(ReadOnlySpan<byte> payload, PayloadCheck check)
{
    public PayloadCheck Check { get; } = check;

    public ReadOnlySpan<byte> Rest { get; private set; } = payload;

    public readonly bool IsAtEnd => Rest.IsEmpty;

    public bool TryReadVarint(out ulong value)
    {
        value = 0;
        for (int i = 0; i < 10 && i < Rest.Length; i++)
        {
            value |= (ulong)(Rest[i] & 0x7F) << (7 * i);
            if (Rest[i] < 0x80)
            {
                Rest = Rest[(i + 1)..];
                return true;
            }
        }

        return Check.Fail("a number is truncated or too long");
    }

    /// <summary>Reads a varint with the sign in the lowest bit.</summary>
    public bool TryReadZigzag(out long value)
    {
        bool isThere = TryReadVarint(out ulong coded);
        value = (long)(coded >> 1) ^ -(long)(coded & 1);
        return isThere;
    }

    public bool TryTake(long length, out ReadOnlySpan<byte> bytes)
    {
        if (length < 0 || length > Rest.Length)
        {
            bytes = default;
            return Check.Fail($"the declared length is {length} bytes, but only {Rest.Length} remain");
        }

        bytes = Rest[..(int)length];
        Rest = Rest[(int)length..];
        return true;
    }

    public bool TryReadText(long length, out ReadOnlySpan<byte> text) =>
        TryTake(length, out text) && (Utf8.IsValid(text) || Check.Fail("a string is not valid UTF-8"));

    public bool TryReadSingle(out float value)
    {
        bool isThere = TryTake(sizeof(float), out ReadOnlySpan<byte> bytes);
        value = isThere ? BinaryPrimitives.ReadSingleLittleEndian(bytes) : 0;
        return isThere;
    }

    public bool TryReadDouble(out double value)
    {
        bool isThere = TryTake(sizeof(double), out ReadOnlySpan<byte> bytes);
        value = isThere ? BinaryPrimitives.ReadDoubleLittleEndian(bytes) : 0;
        return isThere;
    }
}
