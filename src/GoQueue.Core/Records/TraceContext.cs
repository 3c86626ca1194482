using System.Buffers;
using System.Globalization;

namespace GoQueue.Core.Records;

/// <summary>
/// The content of a message's <c>traceparent</c> header (W3C Trace Context), which identifies the span that produced the message. The
/// broker reads the header and never writes it (docs/internals/rules.md W1, W4).
/// </summary>
/// <param name="TraceId">Not 0.</param>
/// <param name="SpanId">Not 0.</param>
public readonly record struct TraceContext(UInt128 TraceId, ulong SpanId, byte Flags)
{
    public const string HeaderName = "traceparent";

    /// <summary>Version, trace id, span id and flags, with the dashes between them.</summary>
    private const int Length = 2 + 1 + 32 + 1 + 16 + 1 + 2;

    private static readonly SearchValues<byte> Digits = SearchValues.Create("0123456789abcdef"u8);

    /// <summary>Whether the producer records the trace.</summary>
    public bool IsSampled => (Flags & 1) != 0;

    /// <summary>32 lower-case hexadecimal digits.</summary>
    public string TraceIdText => TraceId.ToString("x32", CultureInfo.InvariantCulture);

    /// <summary>
    /// Returns false for a header that must be ignored: zero ids, upper-case digits, version ff or a wrong length. A later version may have
    /// additional fields after a dash, and only the first of its flags is interpreted.
    /// </summary>
    public static bool TryParse(ReadOnlySpan<byte> text, out TraceContext context)
    {
        context = default;
        if (
            text.Length < Length
            || text[2] != '-'
            || text[35] != '-'
            || text[52] != '-'
            || !IsHex(text[..2])
            || !IsHex(text[3..35])
            || !IsHex(text[36..52])
            || !IsHex(text[53..55])
            || text[..2].SequenceEqual("ff"u8)
        )
        {
            return false;
        }

        bool isKnownVersion = text[..2].SequenceEqual("00"u8);
        if (text.Length > Length && (isKnownVersion || text[Length] != '-'))
        {
            return false;
        }

        byte flags = byte.Parse(text[53..55], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture);
        context = new TraceContext(
            UInt128.Parse(text[3..35], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture),
            ulong.Parse(text[36..52], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture),
            isKnownVersion ? flags : (byte)(flags & 1)
        );
        return context.TraceId != UInt128.Zero && context.SpanId != 0;
    }

    /// <summary>Formats the context as a header value.</summary>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"00-{TraceId:x32}-{SpanId:x16}-{Flags:x2}");

    private static bool IsHex(ReadOnlySpan<byte> text) => !text.ContainsAnyExcept(Digits);
}
