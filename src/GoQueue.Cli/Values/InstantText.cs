using System.Globalization;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Core;
using GoQueue.Core.Text;

namespace GoQueue.Cli.Values;

/// <summary>Instants on the command line: RFC 3339, milliseconds since 1970, or relative to now (<c>-1h</c>, <c>now</c>).</summary>
internal static class InstantText
{
    public const string Expected =
        "a time such as 2026-01-31T12:00:00Z, Unix milliseconds (13 digits), now, or a relative time such as -1h";

    // 9999-12-31T23:59:59.999Z; later instants have no RFC 3339 form.
    private const long LastMillis = 253_402_300_799_999;

    /// <exception cref="CommandFailure">The text is not a valid time.</exception>
    public static DateTimeOffset Read(Session session, string text)
    {
        if (Parse(text, session.Environment.Time.GetUtcNow(), out long millis) is { } problem)
        {
            throw CommandFailure.Usage($"'{text}' is not a valid time: it {problem}", $"use {Expected}");
        }

        if (TimeParser.LacksZone(text))
        {
            session.Notices.Info($"'{text}' has no time zone and is read as UTC; append an offset such as +01:00 for another zone");
        }

        return DateTimeOffset.FromUnixTimeMilliseconds(millis);
    }

    /// <summary>Extends <see cref="TimeParser.Parse"/> with relative times. Returns the problem, or null on success.</summary>
    public static string? Parse(string text, DateTimeOffset now, out long unixMillis)
    {
        text = text.Trim();
        unixMillis = now.ToUnixTimeMilliseconds();
        if (text.Equals("now", StringComparison.OrdinalIgnoreCase))
        {
            return null;
        }

        if (text.StartsWith('-'))
        {
            bool isValid = DurationText.TryParse(text[1..], out TimeSpan ago);
            unixMillis = Math.Max(0, unixMillis - (long)ago.TotalMilliseconds);
            return isValid ? null : $"is not a minus sign followed by {DurationText.Expected}";
        }

        string? problem = TimeParser.Parse(text, out UnixMillis time);
        unixMillis = time.Value;
        return problem;
    }

    /// <summary>RFC 3339 in UTC with milliseconds; the bare number when it is outside the years RFC 3339 knows.</summary>
    public static string Format(long unixMillis) =>
        unixMillis is >= 0 and <= LastMillis
            ? DateTimeOffset.FromUnixTimeMilliseconds(unixMillis).ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture)
            : unixMillis.ToString(CultureInfo.InvariantCulture);
}
