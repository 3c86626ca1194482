using System.Text.Unicode;

namespace GoQueue.Core.Records;

/// <summary>The headers that describe the origin of a delayed message. Their values are UTF-8 text.</summary>
public static class DelayHeaders
{
    /// <summary>The due time of the message as Unix time in milliseconds. Added on delivery.</summary>
    public const string DeliverAt = "goqueue-deliver-at";

    /// <summary>Name of the schedule that publishes the message.</summary>
    public const string Schedule = "goqueue-schedule";

    /// <summary>A name set by the producer. A new message with the same schedule key replaces the pending one.</summary>
    public const string ScheduleKey = "goqueue-schedule-key";

    private const int MaxScheduleKeyBytes = 249;

    /// <summary>The publisher of a pending message, stored as its last header. Clients never see this header.</summary>
    public static ReadOnlySpan<byte> Producer => "goqueue-producer"u8;

    /// <summary>Returns why a UTF-8 schedule key is invalid, or null if it is valid.</summary>
    public static string? WhyNotScheduleKey(ReadOnlySpan<byte> key) =>
        key.IsEmpty || key.Length > MaxScheduleKeyBytes ? $"a schedule key must have 1 to {MaxScheduleKeyBytes} bytes, not {key.Length}"
        : key.IndexOfAnyInRange((byte)0, (byte)31) >= 0 || key.Contains((byte)'/') || !Utf8.IsValid(key)
            ? "a schedule key must be text without / or control characters"
        : null;

    /// <summary>Returns the name of the schedule that has published a record, or an empty span.</summary>
    public static ReadOnlySpan<byte> ScheduleOf(in Record record) =>
        record.Headers.TryGetLast("goqueue-schedule"u8, out RecordHeaderView header) ? header.Value : default;

    /// <summary>Returns the schedule key of a single-message batch, or an empty array if it has none.</summary>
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
