using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Topics;

namespace GoQueue.Cli.Values;

/// <summary>A time at which something is to be published, as the REST interface reads it: without a zone it could be hours away from what was meant, and a leap second is the second behind it.</summary>
internal static class DeliveryTime
{
    private const string LeapSecond = ":59:60";

    /// <exception cref="CommandFailure">It is no such time.</exception>
    public static DateTimeOffset Read(Session session, string text)
    {
        int clock = text.IndexOf(':', StringComparison.Ordinal);
        if (clock > 0 && text.AsSpan(clock).IndexOfAny("Zz+-") < 0)
        {
            throw CommandFailure.Usage($"'{text}' has no time zone", "append Z for UTC, or an offset such as +01:00");
        }

        return text.Contains(LeapSecond, StringComparison.Ordinal)
            ? OffsetsCommand.ReadTime(session, text.Replace(LeapSecond, ":59:59", StringComparison.Ordinal)).AddSeconds(1)
            : OffsetsCommand.ReadTime(session, text);
    }
}
