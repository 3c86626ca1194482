using System.Text.Unicode;

namespace GoQueue.Core.Records;

/// <summary>Headers by which a delayed message says where it comes from. They are text in UTF-8.</summary>
public static class DelayHeaders
{
    /// <summary>When the message was due, in ms since 1970. Written when it is delivered.</summary>
    public const string DeliverAt = "goqueue-deliver-at";

    /// <summary>Name of the schedule that publishes the message.</summary>
    public const string Schedule = "goqueue-schedule";

    /// <summary>A name that its publisher gave the message: while it waits, another one of the same name takes its place.</summary>
    public const string ScheduleKey = "goqueue-schedule-key";

    private const int MaxScheduleKeyBytes = 249;

    /// <summary>Who published the message: its last header while it waits. No client sees it.</summary>
    public static ReadOnlySpan<byte> Producer => "goqueue-producer"u8;

    /// <summary>What is wrong with a schedule key in UTF-8, or null.</summary>
    public static string? WhyNotScheduleKey(ReadOnlySpan<byte> key) =>
        key.IsEmpty || key.Length > MaxScheduleKeyBytes ? $"a schedule key must have 1 to {MaxScheduleKeyBytes} bytes, not {key.Length}"
        : key.IndexOfAnyInRange((byte)0, (byte)31) >= 0 || key.Contains((byte)'/') || !Utf8.IsValid(key) ? "a schedule key must be text without / or control characters"
        : null;

    /// <summary>The schedule key of a batch with one message; empty when it has none.</summary>
    public static byte[] ScheduleKeyOf(ReadOnlySpan<byte> batch)
    {
        using RecordBatchReader reader = RecordBatchReader.OpenStored(batch);
        foreach (Record record in reader)
        {
            if (record.Headers.Count > 0 && record.Headers.TryGetLast("goqueue-schedule-key"u8, out RecordHeaderView header))
            {
                return header.Value.ToArray();
            }
        }

        return [];
    }
}
