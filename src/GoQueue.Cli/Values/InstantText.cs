using System.Globalization;

namespace GoQueue.Cli.Values;

/// <summary>Instants on the command line: RFC 3339, milliseconds since 1970, or relative to now (<c>-1h</c>, <c>now</c>).</summary>
internal static class InstantText
{
    public const string Expected =
        "a time such as 2026-01-31T12:00:00Z, Unix milliseconds (13 digits), now, or a relative time such as -1h";

    // 9999-12-31T23:59:59.999Z; later instants have no RFC 3339 form.
    private const long LastMillis = 253_402_300_799_999;

    // Seconds since 1970 have ten digits in the years 2001 to 2286; as milliseconds they would be some day in 1970.
    private const int DigitsOfSeconds = 10;

    // Only what has one meaning: 1/2/2026 is a day in January or in February.
    private static readonly string[] Formats =
    [
        .. from day in new[] { "yyyy-M-d", "yyyy/M/d", "d.M.yyyy", "d MMM yyyy" }
           from time in new[] { string.Empty, " H:mmK", " H:mm:ssK", " H:mm:ss.FFFFFFFK", "'T'H:mmK", "'T'H:mm:ssK", "'T'H:mm:ss.FFFFFFFK" }
           select day + time,
    ];

    /// <summary>Reads an instant as milliseconds since 1970-01-01T00:00:00Z, 0 at the earliest. Without an offset the time is UTC.</summary>
    public static bool TryParse(string text, DateTimeOffset now, out long unixMillis)
    {
        unixMillis = 0;
        if (text is "now")
        {
            unixMillis = now.ToUnixTimeMilliseconds();
            return true;
        }

        if (text.StartsWith('-'))
        {
            bool relative = DurationText.TryParse(text[1..], out TimeSpan ago);
            unixMillis = relative ? Math.Max(0, now.ToUnixTimeMilliseconds() - (long)ago.TotalMilliseconds) : 0;
            return relative;
        }

        if (long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out unixMillis))
        {
            return unixMillis <= LastMillis && text.Length != DigitsOfSeconds;
        }

        if (DateTimeOffset.TryParseExact(text.ToUpperInvariant(), Formats, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out DateTimeOffset instant)
            && instant.ToUnixTimeMilliseconds() >= 0)
        {
            unixMillis = instant.ToUnixTimeMilliseconds();
            return true;
        }

        return false;
    }

    /// <summary>RFC 3339 in UTC with milliseconds; the bare number when it is outside the years RFC 3339 knows.</summary>
    public static string Format(long unixMillis) => unixMillis is >= 0 and <= LastMillis
        ? DateTimeOffset.FromUnixTimeMilliseconds(unixMillis).ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture)
        : unixMillis.ToString(CultureInfo.InvariantCulture);
}
