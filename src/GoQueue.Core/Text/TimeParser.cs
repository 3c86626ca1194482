using System.Buffers;
using System.Globalization;

namespace GoQueue.Core.Text;

/// <summary>
/// Parses points in time for every interface: Unix milliseconds, a date and time, or a date. The default zone is UTC.
/// A problem is returned as a phrase that follows the name of the field, such as "is after the year 9999".
/// </summary>
public static class TimeParser
{
    private const string Unreadable =
        "is not a time such as 1769860800000 (milliseconds since 1970) or an instant such as 2026-01-31T12:00:00Z";
    private const string TooLate = "is after the year 9999; a number must be Unix milliseconds (13 digits)";

    private const int MaxLength = 100;
    private const long MaxMillis = 253_402_300_799_999;

    // Read as milliseconds, this range ends in March 1973. Read as seconds, it ends in the year 5138.
    private const long MinSeconds = 10_000_000;
    private const long MaxSeconds = 99_999_999_999;

    private static readonly SearchValues<char> ClockCharacters = SearchValues.Create("0123456789:.,");

    // Unambiguous formats only: 1/2/2026 could be in January or in February.
    private static readonly string[] DateFormats = ["yyyy-M-d", "yyyy/M/d", "d.M.yyyy", "d MMM yyyy", "ddd, d MMM yyyy", "ddd MMM d yyyy"];
    private static readonly string[] ClockFormats = [@"h\:mm\:ss", @"h\:mm"];
    private static readonly string[] OffsetFormats = [@"h\:mm", "hhmm", "%h"];

    /// <summary>Parses a time from 1970 to 9999. Returns the problem, or null on success.</summary>
    public static string? Parse(ReadOnlySpan<char> text, out UnixMillis time)
    {
        time = default;
        text = text.Trim();
        if (long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long millis))
        {
            time = new UnixMillis(millis);
            return millis is >= 1000 and < MinSeconds // a year, a short date or a delay
                ? "would be on 1970-01-01; write Unix milliseconds (13 digits) or an instant such as 2026-01-31T12:00:00Z"
                : CheckMillis(millis);
        }

        if ((text.Length > MaxLength ? Unreadable : ParseCalendarTime(text, out millis)) is { } problem)
        {
            return problem;
        }

        time = new UnixMillis(millis);
        return millis < 0 ? "is before the year 1970"
            : millis > MaxMillis ? TooLate
            : null;
    }

    /// <summary>Returns true if a valid time has a time of day but no zone.</summary>
    public static bool LacksZone(ReadOnlySpan<char> text) =>
        text.IndexOf(':') is >= 0 and int colon && !text[colon..].TrimEnd().ContainsAnyExcept(ClockCharacters);

    /// <summary>Returns the problem if a number is evidently something other than Unix milliseconds, or null otherwise.</summary>
    public static string? CheckMillis(long millis)
    {
        if (IsCompactDate(millis) || IsCompactDate(millis / 10_000) || IsCompactDate(millis / 1_000_000))
        {
            return "looks like a date without dashes; write it as 2026-01-31T12:00:00Z, or in Unix milliseconds (13 digits)";
        }

        return millis switch
        {
            >= MinSeconds and <= MaxSeconds => "looks like Unix seconds; multiply it by 1000 to get Unix milliseconds (13 digits)",
            > MaxMillis => TooLate,
            _ => null,
        };
    }

    /// <summary>Matches yyyyMMdd. Followed by HHmm or HHmmss and read as milliseconds, such a number is in 1976 or after 2600.</summary>
    private static bool IsCompactDate(long number) =>
        (number / 10_000, number / 100 % 100, number % 100) is (>= 2000 and < 2100, >= 1 and <= 12, >= 1 and <= 31);

    private static string? ParseCalendarTime(ReadOnlySpan<char> text, out long millis)
    {
        millis = 0;
        int colon = text.IndexOf(':');
        int clockStart = colon < 0 ? text.Length : text[..colon].LastIndexOfAnyExceptInRange('0', '9') + 1;
        const DateTimeStyles Styles = DateTimeStyles.AssumeUniversal;
        if (
            !DateTimeOffset.TryParseExact(
                text[..clockStart].TrimEnd(" Tt"),
                DateFormats,
                CultureInfo.InvariantCulture,
                Styles,
                out DateTimeOffset date
            )
        )
        {
            return Unreadable;
        }

        millis = date.ToUnixTimeMilliseconds();
        if (colon < 0)
        {
            return null;
        }

        text = text[clockStart..];
        int zoneStart = text.IndexOfAnyExcept(ClockCharacters);
        if (!TryParseClock(zoneStart < 0 ? text : text[..zoneStart], out TimeSpan clock))
        {
            return Unreadable;
        }

        if (!TryParseOffset(zoneStart < 0 ? [] : text[zoneStart..].TrimStart(), out TimeSpan offset))
        {
            return "does not end with a valid time zone; use Z for UTC, or an offset such as +01:00 (in a URL, write + as %2B)";
        }

        millis += (clock - offset).Ticks / TimeSpan.TicksPerMillisecond;
        return null;
    }

    /// <summary>Truncates to milliseconds. A leap second is read as the following second.</summary>
    private static bool TryParseClock(ReadOnlySpan<char> text, out TimeSpan clock)
    {
        int point = text.IndexOfAny('.', ',');
        ReadOnlySpan<char> whole = point < 0 ? text : text[..point];
        ReadOnlySpan<char> fraction = point < 0 ? [] : text[(point + 1)..];
        bool isLeapSecond = whole.EndsWith(":59:60", StringComparison.Ordinal);
        if (
            !TimeSpan.TryParseExact(isLeapSecond ? whole[..^3] : whole, ClockFormats, CultureInfo.InvariantCulture, out clock)
            || fraction.ContainsAnyExceptInRange('0', '9')
            || (point >= 0 && whole.Count(':') != 2)
        )
        {
            return false;
        }

        long millis = 0;
        for (int i = 0; i < 3; i++)
        {
            millis = (millis * 10) + (i < fraction.Length ? fraction[i] - '0' : 0);
        }

        clock += isLeapSecond ? TimeSpan.FromMinutes(1) : TimeSpan.FromMilliseconds(millis);
        return true;
    }

    private static bool TryParseOffset(ReadOnlySpan<char> text, out TimeSpan offset)
    {
        offset = default;
        if (text.StartsWith("UTC", StringComparison.OrdinalIgnoreCase) || text.StartsWith("GMT", StringComparison.OrdinalIgnoreCase))
        {
            text = text[3..];
        }

        if (text is not ['+' or '-', ..])
        {
            return text is "" or "Z" or "z";
        }

        TimeSpanStyles sign = text[0] == '-' ? TimeSpanStyles.AssumeNegative : TimeSpanStyles.None;
        return TimeSpan.TryParseExact(text[1..], OffsetFormats, CultureInfo.InvariantCulture, sign, out offset)
            && offset.Duration() <= TimeSpan.FromHours(14);
    }
}
