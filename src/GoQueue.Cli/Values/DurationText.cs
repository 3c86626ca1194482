using System.Text;
using GoQueue.Core.Text;

namespace GoQueue.Cli.Values;

/// <summary>
/// Durations as people write them: <c>250ms</c>, <c>30s</c>, <c>1h30m</c>, <c>7d</c>, <c>1.5h</c>, <c>5 minutes</c>. A unit is always
/// needed.
/// </summary>
internal static class DurationText
{
    /// <summary>The expected format, for error messages.</summary>
    public const string Expected = DurationParser.Expected + "; 100 years at most";

    // The wire counts milliseconds in 64 bits and instants reach year 9999; a century is beyond any use and far from any overflow.
    private static readonly TimeSpan Longest = TimeSpan.FromDays(36_500);

    /// <summary>Reads a duration of 0 to 100 years. A bare <c>0</c> needs no unit.</summary>
    public static bool TryParse(string text, out TimeSpan duration) => DurationParser.TryParse(text, out duration) && duration <= Longest;

    /// <summary>
    /// The shortest exact form that <see cref="TryParse"/> reads back: <c>7d</c>, <c>1h30m</c>, <c>1500us</c>; <c>0s</c> for zero.
    /// </summary>
    public static string Format(TimeSpan duration)
    {
        if (duration.Ticks < TimeSpan.TicksPerMicrosecond)
        {
            return "0s";
        }

        StringBuilder text = new();
        long rest = duration.Ticks;
        Take("d", TimeSpan.TicksPerDay);
        Take("h", TimeSpan.TicksPerHour);
        Take("m", TimeSpan.TicksPerMinute);
        Take("s", TimeSpan.TicksPerSecond);
        Take("ms", TimeSpan.TicksPerMillisecond);
        Take("us", TimeSpan.TicksPerMicrosecond);
        return text.ToString();

        void Take(string suffix, long ticks)
        {
            if (rest >= ticks)
            {
                text.Append(rest / ticks).Append(suffix);
                rest %= ticks;
            }
        }
    }
}
