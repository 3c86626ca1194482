using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Net;
using GoQueue.Core.Text;

namespace GoQueue.Server.Configuration;

/// <summary>Factories for each option type, with its syntax and bounds.</summary>
internal static class OptionKinds
{
    private static readonly (string Suffix, long Factor)[] ByteUnits = [("KiB", 1L << 10), ("MiB", 1L << 20), ("GiB", 1L << 30), ("B", 1)];

    private static readonly (string Suffix, TimeSpan Unit)[] TimeUnits =
    [
        ("ms", TimeSpan.FromMilliseconds(1)),
        ("s", TimeSpan.FromSeconds(1)),
        ("m", TimeSpan.FromMinutes(1)),
        ("h", TimeSpan.FromHours(1)),
        ("d", TimeSpan.FromDays(1)),
    ];

    public static Option<string> Text(string key, string fallback, string allowed, Func<string, bool> accepts, string summary) =>
        new(key, fallback, allowed, summary, (string text, [MaybeNullWhen(false)] out string value) =>
        {
            value = text;
            return accepts(text);
        });

    /// <summary>One of a few lower-case words. The value is in lower case, however it was typed.</summary>
    public static Option<string> Keyword(string key, string fallback, string[] words, string summary) =>
        new(key, fallback, string.Join(" or ", words), summary, (string text, [MaybeNullWhen(false)] out string value) =>
        {
            value = text.Trim().ToLowerInvariant();
            return words.Contains(value, StringComparer.Ordinal);
        });

    public static Option<int> Number(string key, int fallback, int least, int most, string unit, string summary) =>
        new(
            key,
            fallback.ToString(CultureInfo.InvariantCulture),
            $"{least} to {most} {unit}".TrimEnd(),
            summary,
            (string text, out int value) =>
                int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out value)
                && value >= least
                && value <= most
        );

    public static Option<int> Port(string key, int fallback, string summary) =>
        new(
            key,
            fallback.ToString(CultureInfo.InvariantCulture),
            "0 to 65535; 0 selects a free port",
            summary,
            (string text, out int value) =>
                int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out value) && value <= ushort.MaxValue
        );

    /// <summary>Creates an optional port option; "none" parses as -1.</summary>
    public static Option<int> PortOrNone(string key, string summary) =>
        new(key, ClusterTexts.None, $"{ClusterTexts.None}, or 0 to 65535; 0 selects a free port", summary, (string text, out int value) =>
        {
            value = -1;
            return ClusterTexts.IsNone(text)
                || (int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out value) && value <= ushort.MaxValue);
        });

    public static Option<bool> Switch(string key, string summary, bool fallback = false) =>
        new(key, fallback ? "true" : "false", "true or false", summary, (string text, out bool value) => bool.TryParse(text, out value));

    public static Option<T> Choice<T>(string key, T fallback, string summary)
        where T : struct, Enum =>
        new(key, Name(fallback), string.Join(", ", Enum.GetValues<T>().Select(Name)), summary, (string text, out T value) =>
        {
            foreach (T candidate in Enum.GetValues<T>())
            {
                if (text.Trim().Equals(Name(candidate), StringComparison.OrdinalIgnoreCase))
                {
                    value = candidate;
                    return true;
                }
            }

            value = default;
            return false;
        }) { Normalize = static text => text.Trim().ToLowerInvariant() };

    public static Option<IPAddress> Address(string key, string fallback, string summary) =>
        new(key, fallback, "an IPv4 or IPv6 address, or localhost", summary, (string text, [MaybeNullWhen(false)] out IPAddress value) =>
        {
            if (text.Equals("localhost", StringComparison.OrdinalIgnoreCase))
            {
                value = IPAddress.Loopback;
                return true;
            }

            // IPAddress.Parse would accept "1" as 0.0.0.1, which is never intended.
            value = null;
            return (text.Contains(':') || text.Count(c => c == '.') == 3) && IPAddress.TryParse(text, out value);
        });

    public static Option<long> Bytes(string key, string fallback, string least, string most, string summary)
    {
        long lower = ParseBytes(least);
        long upper = ParseBytes(most);
        return new(key, fallback, $"{least} to {most}; bytes, or a number with KiB, MiB or GiB", summary, (string text, out long value) =>
            TryBytes(text, out value) && value >= lower && value <= upper
        )
        {
            Normalize = NormalizeBytes,
        };
    }

    /// <summary>Creates a byte size option in which 0 means unlimited.</summary>
    public static Option<long> BytesOrNone(string key, string least, string most, string summary)
    {
        long lower = ParseBytes(least);
        long upper = ParseBytes(most);
        return new(
            key,
            "0",
            $"0 for none, or {least} to {most}; bytes, or a number with KiB, MiB or GiB",
            summary,
            (string text, out long value) => TryBytes(text, out value) && (value == 0 || (value >= lower && value <= upper))
        )
        {
            Normalize = NormalizeBytes,
        };
    }

    public static Option<TimeSpan> Duration(string key, string fallback, string least, string most, string summary)
    {
        TimeSpan lower = ParseDuration(least);
        TimeSpan upper = ParseDuration(most);
        return new(key, fallback, $"{least} to {most}; a number with ms, s, m, h, d or w", summary, (string text, out TimeSpan value) =>
            TryDuration(text, out value) && value >= lower && value <= upper
        )
        {
            Normalize = static text => DurationText(ParseDuration(text)) is not "0" and var normal ? normal : "0s",
        };
    }

    private static string Name<T>(T value)
        where T : struct, Enum => value.ToString().ToLowerInvariant();

    private static string NormalizeBytes(string text) => text.ToUpperInvariant().Replace('I', 'i');

    private static long ParseBytes(string text) => TryBytes(text, out long value) ? value : throw new FormatException(text);

    private static TimeSpan ParseDuration(string text) => TryDuration(text, out TimeSpan value) ? value : throw new FormatException(text);

    private static bool TryBytes(string text, out long value)
    {
        foreach ((string suffix, long factor) in ByteUnits)
        {
            if (text.EndsWith(suffix, StringComparison.OrdinalIgnoreCase))
            {
                return TryWhole(text[..^suffix.Length], out value) && TryScale(ref value, factor);
            }
        }

        return TryWhole(text, out value);
    }

    public static bool TryDuration(string text, out TimeSpan value) => DurationParser.TryParseWholeMillis(text, out value);

    /// <summary>Formats a duration for <see cref="TryDuration"/>, in the largest unit that divides it evenly.</summary>
    public static string DurationText(TimeSpan value)
    {
        (string suffix, TimeSpan unit) = TimeUnits.Where(unit => value.Ticks % unit.Unit.Ticks == 0).MaxBy(static unit => unit.Unit);
        return value == TimeSpan.Zero ? "0" : string.Create(CultureInfo.InvariantCulture, $"{value.Ticks / unit.Ticks}{suffix}");
    }

    private static bool TryWhole(string text, out long value) =>
        long.TryParse(text.TrimEnd(' '), NumberStyles.None, CultureInfo.InvariantCulture, out value);

    private static bool TryScale(ref long value, long factor)
    {
        if (value > long.MaxValue / factor)
        {
            return false;
        }

        value *= factor;
        return true;
    }
}
