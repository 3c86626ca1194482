using System.Runtime.CompilerServices;

namespace GoQueue.Core.Records;

/// <summary>
/// The field positions of one encoded record, relative to its length prefix. The parser is the only code that treats the bytes as
/// untrusted: it checks every length against the remaining bytes and requires the record to fill its declared length exactly.
/// </summary>
internal struct RecordFrame
{
    /// <summary>The minimum record size: seven one-byte fields. Bounds the record count that a batch may declare.</summary>
    public const int MinSize = 7;

    public int Size;
    public byte Attributes;
    public long TimestampDelta;
    public int OffsetDelta;
    public int ContentStart; // The position of the key length. The bytes from here on do not depend on the batch.
    public int KeyStart;
    public int KeyLength;
    public int ValueStart;
    public int ValueLength;
    public int HeadersStart;
    public int HeaderCount;

    /// <summary>Parses the record at the start of <paramref name="bytes"/>. Returns null on success, or else an error message.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static string? Parse(ReadOnlySpan<byte> bytes, out RecordFrame frame) => ParseInline(bytes, out frame);

    /// <summary>An inlined <c>Parse</c> for callers that need only a few fields, so that the others are not stored.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static string? ParseInline(ReadOnlySpan<byte> bytes, out RecordFrame frame)
    {
        frame = default;
        if (!Varint.TryRead(bytes, out int bodyLength, out int at))
        {
            return "its length field is not a 32-bit varint";
        }

        if (bodyLength < MinSize - 1)
        {
            return "its length is below the minimum for a record";
        }

        if (bodyLength > bytes.Length - at)
        {
            return "its length exceeds the batch";
        }

        ReadOnlySpan<byte> record = bytes[..(at + bodyLength)];
        frame.Size = record.Length;
        frame.Attributes = record[at++];
        if (!Varint.TryRead(record[at..], out frame.TimestampDelta, out int consumed))
        {
            return "its timestamp delta is not a 64-bit varint";
        }

        at += consumed;
        if (!Varint.TryRead(record[at..], out frame.OffsetDelta, out consumed))
        {
            return "its offset delta is not a 32-bit varint";
        }

        at += consumed;
        frame.ContentStart = at;
        if (!TryReadNullable(record, ref at, out frame.KeyStart, out frame.KeyLength))
        {
            return "its key has a bad length";
        }

        if (!TryReadNullable(record, ref at, out frame.ValueStart, out frame.ValueLength))
        {
            return "its value has a bad length";
        }

        if (!Varint.TryRead(record[at..], out frame.HeaderCount, out consumed))
        {
            return "its header count is not a 32-bit varint";
        }

        at += consumed;
        frame.HeadersStart = at;
        return CheckHeaders(record, at, frame.HeaderCount);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static string? CheckHeaders(ReadOnlySpan<byte> record, int at, int count)
    {
        // A header has at least two bytes, so a count above half of the remaining bytes is invalid.
        if (count < 0 || count > (record.Length - at) / 2)
        {
            return "its header count does not fit its length";
        }

        for (int i = 0; i < count; i++)
        {
            if (!TryReadNullable(record, ref at, out _, out int keyLength) || keyLength < 0)
            {
                return "a header key has a bad length";
            }

            if (!TryReadNullable(record, ref at, out _, out _))
            {
                return "a header value has a bad length";
            }
        }

        return at == record.Length ? null : "its fields are shorter than its length";
    }

    /// <summary>A length (-1 = null) and that many bytes.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool TryReadNullable(ReadOnlySpan<byte> record, ref int at, out int start, out int length)
    {
        if (!Varint.TryRead(record[at..], out length, out int consumed) || length < -1 || length > record.Length - at - consumed)
        {
            start = 0;
            return false;
        }

        start = at + consumed;
        at = start + Math.Max(length, 0);
        return true;
    }
}
