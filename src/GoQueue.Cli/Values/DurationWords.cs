using System.Globalization;

namespace GoQueue.Cli.Values;

/// <summary>Formats a duration with full unit names, such as <c>1 hour 30 minutes</c>, so that a mistyped unit is noticed.</summary>
internal static class DurationWords
{
    public static string Format(TimeSpan duration)
    {
        if (duration == Timeout.InfiniteTimeSpan)
        {
            return "unlimited";
        }

        (int Count, string Unit)[] parts =
        [
            (duration.Days, "day"),
            (duration.Hours, "hour"),
            (duration.Minutes, "minute"),
            (duration.Seconds, "second"),
            (duration.Milliseconds, "millisecond"),
        ];
        return string.Join(
            ' ',
            parts
                .Where(static part => part.Count > 0)
                .Select(static part =>
                    string.Create(CultureInfo.InvariantCulture, $"{part.Count} {part.Unit}{(part.Count == 1 ? null : "s")}")
                )
                .DefaultIfEmpty("0 seconds")
        );
    }
}
