using System.Buffers;
using System.Globalization;

namespace GoQueue.Core.Text;

/// <summary>Parses durations for every interface: <c>250ms</c>, <c>1h30m</c>, <c>1.5h</c>, <c>1w</c> or <c>5 minutes</c>.</summary>
public static class DurationParser
{
    /// <summary>Describes the syntax, for use after "expected" in an error message.</summary>
    public const string Expected =
        "a number with a unit (ms, s, m, h, d or w), such as \"10m\" or \"1h30m\" "
        + "(M is ambiguous: write m for minutes, and months or years in days)";

    private const int MaxLength = 100;

    // About 10,000 years, so that adding a duration to a time cannot overflow.
    private const long MaxTicks = 3_650_000 * TimeSpan.TicksPerDay;

    private static readonly SearchValues<char> NumberCharacters = SearchValues.Create("0123456789.");

    /// <summary>Parses a non-negative duration. Only <c>0</c> needs no unit. Does not allocate.</summary>
    public static bool TryParse(ReadOnlySpan<char> text, out TimeSpan duration)
    {
        duration = default;
        text = text.Trim();
        if (text.IsEmpty || text.Length > MaxLength || text is "0")
        {
            return text is "0";
        }

        decimal ticks = 0;
        long previousUnit = 0;
        while (!text.IsEmpty)
        {
            ReadOnlySpan<char> name = ReadTerm(text, out ReadOnlySpan<char> number, out text);
            long unit = TicksPerUnit(name);
            if (
                unit == 0
                || CouldMeanMonths(name, previousUnit, TicksPerUnit(ReadTerm(text, out _, out _)))
                || !decimal.TryParse(number, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out decimal amount)
                || amount > (MaxTicks - ticks) / unit
            )
            {
                return false;
            }

            ticks += amount * unit;
            previousUnit = unit;
        }

        duration = TimeSpan.FromTicks((long)ticks);
        return true;
    }

    /// <summary>Parses a duration that is stored in milliseconds. A fraction of a millisecond is rejected instead of rounded.</summary>
    public static bool TryParseWholeMillis(ReadOnlySpan<char> text, out TimeSpan duration) =>
        TryParse(text, out duration) && duration.Ticks % TimeSpan.TicksPerMillisecond == 0;

    /// <summary>Splits off the first number and its unit, and returns the unit.</summary>
    private static ReadOnlySpan<char> ReadTerm(ReadOnlySpan<char> text, out ReadOnlySpan<char> number, out ReadOnlySpan<char> rest)
    {
        number = text.IndexOfAnyExcept(NumberCharacters) is >= 0 and int unitStart ? text[..unitStart] : text;
        text = text[number.Length..];
        rest = text.IndexOfAny(NumberCharacters) is >= 0 and int nextTerm ? text[nextTerm..] : [];
        return text[..^rest.Length].Trim();
    }

    /// <summary><c>6M</c> and <c>1m15d</c> could mean months. <c>1H30M</c> and <c>5M30S</c> cannot.</summary>
    private static bool CouldMeanMonths(ReadOnlySpan<char> name, long previousUnit, long nextUnit) =>
        name is "M"
            ? previousUnit != TimeSpan.TicksPerHour && nextUnit != TimeSpan.TicksPerSecond
            : name is "m" && nextUnit >= TimeSpan.TicksPerDay;

    /// <summary>Returns 0 for an unknown unit.</summary>
    private static long TicksPerUnit(ReadOnlySpan<char> name)
    {
        Span<char> lowerCase = stackalloc char[MaxLength];
        return lowerCase[..name.ToLowerInvariant(lowerCase)] switch
        {
            "us" => TimeSpan.TicksPerMicrosecond,
            "ms" or "millisecond" or "milliseconds" => TimeSpan.TicksPerMillisecond,
            "s" or "sec" or "secs" or "second" or "seconds" => TimeSpan.TicksPerSecond,
            "m" or "min" or "mins" or "minute" or "minutes" => TimeSpan.TicksPerMinute,
            "h" or "hr" or "hrs" or "hour" or "hours" => TimeSpan.TicksPerHour,
            "d" or "day" or "days" => TimeSpan.TicksPerDay,
            "w" or "week" or "weeks" => 7 * TimeSpan.TicksPerDay,
            _ => 0,
        };
    }
}
