using System.Globalization;
using System.Text;
using GoQueue.Cli.Values;
using GoQueue.Client;
using GoQueue.Core.Records;

namespace GoQueue.Cli.Explain;

/// <summary>Describes a message's delay from its headers.</summary>
internal static class DelayText
{
    /// <summary>Returns an empty string for a message that was not delayed.</summary>
    public static string Of(ConsumedMessage message)
    {
        if (
            !long.TryParse(Header(message.Headers, DelayHeaders.DeliverAt), NumberStyles.None, CultureInfo.InvariantCulture, out long dueAt)
        )
        {
            return string.Empty;
        }

        TimeSpan late = TimeSpan.FromMilliseconds(Math.Max(0, message.Timestamp.ToUnixTimeMilliseconds() - dueAt));
        return $"; it was due at {InstantText.Format(dueAt)}{Origin(message.Headers)} and was delivered {DurationText.Format(late)} later";
    }

    /// <summary>Describes the message's schedule or schedule key, if any.</summary>
    public static string Origin(IReadOnlyList<RecordHeader> headers) =>
        Header(headers, DelayHeaders.Schedule) is { } schedule ? $" by schedule {schedule}"
        : Header(headers, DelayHeaders.ScheduleKey) is { } key ? $" under schedule key {key}"
        : string.Empty;

    private static string? Header(IReadOnlyList<RecordHeader> headers, string name) =>
        headers.LastOrDefault(header => header.Key == name) is { Key: not null } header ? Encoding.UTF8.GetString(header.Value.Span) : null;
}
