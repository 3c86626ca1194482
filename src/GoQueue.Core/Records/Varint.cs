using System.Numerics;
using System.Runtime.CompilerServices;

namespace GoQueue.Core.Records;

/// <summary>
/// Zigzag variable-length integers, as used in record fields. Each byte holds seven bits, least significant first, and its high bit
/// indicates that more bytes follow. Small numbers of either sign have short encodings. A read consumes at most five bytes (32 bits) or ten
/// bytes (64 bits).
/// </summary>
/// <remarks>Like Kafka's readers, this class accepts overlong encodings if the value fits.</remarks>
public static class Varint
{
    /// <summary>The maximum encoded size of a 32-bit value.</summary>
    public const int MaxIntBytes = 5;

    /// <summary>The maximum encoded size of a 64-bit value.</summary>
    public const int MaxLongBytes = 10;

    /// <summary>Bytes that <see cref="Write(Span{byte}, int)"/> will use, 1 to 5.</summary>
    public static int SizeOf(int value) => SizeOfBits(32 - BitOperations.LeadingZeroCount(ZigZag(value)));

    /// <summary>Bytes that <see cref="Write(Span{byte}, long)"/> will use, 1 to 10.</summary>
    public static int SizeOf(long value) => SizeOfBits(64 - BitOperations.LeadingZeroCount(ZigZag(value)));

    /// <summary>Writes the value and returns the bytes used.</summary>
    /// <param name="destination">At least <see cref="SizeOf(int)"/> bytes.</param>
    public static int Write(Span<byte> destination, int value) => WriteUnsigned(destination, ZigZag(value));

    /// <summary>Writes the value and returns the bytes used.</summary>
    /// <param name="destination">At least <see cref="SizeOf(long)"/> bytes.</param>
    public static int Write(Span<byte> destination, long value) => WriteUnsigned(destination, ZigZag(value));

    /// <summary>Reads a 32-bit value. Returns false and consumes nothing if the input is truncated or the value exceeds 32 bits.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static bool TryRead(ReadOnlySpan<byte> source, out int value, out int consumed)
    {
        if (source.Length < 2 || (source[0] & source[1] & 0x80) != 0)
        {
            return TryReadAny(source, out value, out consumed);
        }

        // Fast path for one or two bytes, which covers nearly all record fields.
        uint first = source[0];
        bool isLong = first >= 0x80;
        uint bits = isLong ? (first & 0x7F) | ((uint)source[1] << 7) : first;
        value = (int)(bits >> 1) ^ -(int)(bits & 1);
        consumed = isLong ? 2 : 1;
        return true;
    }

    private static bool TryReadAny(ReadOnlySpan<byte> source, out int value, out int consumed)
    {
        uint bits = 0;
        for (int i = 0; i < source.Length && i < MaxIntBytes; i++)
        {
            uint part = source[i];
            if (i == MaxIntBytes - 1 && part > 0x0F)
            {
                break; // The value exceeds 32 bits or continues into a sixth byte.
            }

            bits |= (part & 0x7F) << (7 * i);
            if (part < 0x80)
            {
                value = (int)(bits >> 1) ^ -(int)(bits & 1);
                consumed = i + 1;
                return true;
            }
        }

        value = 0;
        consumed = 0;
        return false;
    }

    /// <summary>Reads a 64-bit value. Returns false and consumes nothing if the input is truncated or the value exceeds 64 bits.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static bool TryRead(ReadOnlySpan<byte> source, out long value, out int consumed)
    {
        if (source.IsEmpty || source[0] >= 0x80)
        {
            return TryReadAny(source, out value, out consumed);
        }

        value = (source[0] >> 1) ^ -(source[0] & 1);
        consumed = 1;
        return true;
    }

    private static bool TryReadAny(ReadOnlySpan<byte> source, out long value, out int consumed)
    {
        ulong bits = 0;
        for (int i = 0; i < source.Length && i < MaxLongBytes; i++)
        {
            ulong part = source[i];
            if (i == MaxLongBytes - 1 && part > 0x01)
            {
                break; // The value exceeds 64 bits or continues into an eleventh byte.
            }

            bits |= (part & 0x7F) << (7 * i);
            if (part < 0x80)
            {
                value = (long)(bits >> 1) ^ -(long)(bits & 1);
                consumed = i + 1;
                return true;
            }
        }

        value = 0;
        consumed = 0;
        return false;
    }

    private static uint ZigZag(int value) => (uint)((value << 1) ^ (value >> 31));

    private static ulong ZigZag(long value) => (ulong)((value << 1) ^ (value >> 63));

    private static int SizeOfBits(int significantBits) => Math.Max(1, (significantBits + 6) / 7);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int WriteUnsigned(Span<byte> destination, ulong bits)
    {
        int written = 0;
        while (bits >= 0x80)
        {
            destination[written++] = (byte)(bits | 0x80);
            bits >>= 7;
        }

        destination[written++] = (byte)bits;
        return written;
    }
}
