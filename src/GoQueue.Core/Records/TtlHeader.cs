using System.Buffers.Text;
using System.Globalization;
using System.Text;
using GoQueue.Core.Text;

namespace GoQueue.Core.Records;

/// <summary>
/// Validates the TTL header of new records. Readers understand only milliseconds (<see cref="RecordTtl"/>), so the leader converts a
/// duration such as <c>1h30m</c> before it stores the record. Stored records therefore mean the same to every release.
/// </summary>
public static class TtlHeader
{
    /// <summary>The result of validating a batch that is valid except that it needs <see cref="ConvertToMillis"/>.</summary>
    public static readonly Error NeedsConversion = new(
        ErrorCode.MessageTooLarge,
        $"the batch exceeds the size limit once {RecordTtl.HeaderName} is converted; specify the TTL in milliseconds"
    );

    private const int MaxLength = 100;

    private static ReadOnlySpan<byte> Name => "goqueue-ttl-ms"u8;

    /// <summary>Returns true if the value is stored unchanged: a number of milliseconds, or -1 for no TTL.</summary>
    public static bool IsMillis(ReadOnlySpan<byte> value) =>
        Utf8Parser.TryParse(value, out long millis, out int consumed) && consumed == value.Length && millis >= -1;

    /// <summary>
    /// Returns a copy of a validated batch in which each TTL with a unit is followed by a second header in milliseconds, or null if
    /// the copy would be too large. Readers use the last header. The caller releases the copy.
    /// </summary>
    public static SharedBuffer? ConvertToMillis(ReadOnlySpan<byte> batch, int maxBatchBytes)
    {
        Dictionary<int, byte[]> values = [];
        using RecordBatchReader reader = RecordBatchReader.Open(batch, RecordReadLimits.Default, out _);
        foreach (Record record in reader)
        {
            if (
                record.Headers.TryGetLast(Name, out RecordHeaderView header)
                && !IsMillis(header.Value)
                && TryParse(header.Value, out long millis)
            )
            {
                values[record.OffsetDelta] = Encoding.ASCII.GetBytes(millis.ToString(CultureInfo.InvariantCulture));
            }
        }

        return RecordBatchNotes.Add(batch, values, Name, maxBatchBytes);
    }

    /// <summary>Returns an error if the TTL is unreadable. Sets <paramref name="needsConversion"/> if the TTL has a unit.</summary>
    internal static Error? Validate(RecordHeaders headers, ref bool hasTtl, ref bool needsConversion)
    {
        bool isPresent = headers.TryGetLast(Name, out RecordHeaderView header);
        hasTtl |= isPresent;
        if (!isPresent || header.ValueIsNull || IsMillis(header.Value))
        {
            return null;
        }

        needsConversion = true;
        return TryParse(header.Value, out _) ? null : Unreadable(header.Value);
    }

    private static Error Unreadable(ReadOnlySpan<byte> value) =>
        new(
            ErrorCode.InvalidArgument,
            $"header {RecordTtl.HeaderName} is '{Encoding.UTF8.GetString(value[..Math.Min(value.Length, MaxLength)])}', "
                + $"expected milliseconds as text, -1 for no TTL, or {DurationParser.Expected}"
        );

    private static bool TryParse(ReadOnlySpan<byte> value, out long millis)
    {
        millis = 0;
        Span<char> text = stackalloc char[MaxLength];
        if (!Encoding.UTF8.TryGetChars(value, text, out int length))
        {
            return false;
        }

        if (DurationParser.TryParseWholeMillis(text[..length], out TimeSpan ttl))
        {
            millis = ttl.Ticks / TimeSpan.TicksPerMillisecond;
            return true;
        }

        return long.TryParse(text[..length].Trim(), NumberStyles.None, CultureInfo.InvariantCulture, out millis);
    }
}
