using System.Text;
using GoQueue.Contracts.V1;
using GoQueue.Core.Records;

namespace GoQueue.Client;

/// <summary>A delayed message that has not been delivered yet.</summary>
public sealed class WaitingMessage
{
    internal WaitingMessage(string topic, DelayedMessage message)
    {
        Message content = message.Message;
        Topic = topic;
        Partition = content.Partition;
        Offset = content.Offset;
        DeliverAt = DateTimeOffset.FromUnixTimeMilliseconds(message.DeliverAtMs);
        ScheduleKey = message.ScheduleKey.Length > 0 ? message.ScheduleKey : null;
        Producer = message.Producer.Length > 0 ? message.Producer : null;
        PublishedAt = DateTimeOffset.FromUnixTimeMilliseconds(content.TimestampMs);
        Priority = (Core.Records.PriorityLane)content.Priority;
        Key = content.HasKey ? content.Key.ToByteArray() : null;
        Value = content.HasValue ? content.Value.ToByteArray() : null;
        Headers = [.. content.Headers.Select(static header => new RecordHeader(header.Key, header.Value.Memory))];
    }

    /// <summary>The message's topic.</summary>
    public string Topic { get; }

    /// <summary>The message's partition.</summary>
    public int Partition { get; }

    /// <summary>The offset that identifies the message in its partition until it is delivered.</summary>
    public long Offset { get; }

    /// <summary>The earliest delivery time.</summary>
    public DateTimeOffset DeliverAt { get; }

    /// <summary>The schedule key that the producer set, or null if there is none.</summary>
    public string? ScheduleKey { get; }

    /// <summary>
    /// The user who published the message or created its schedule, or the client address if authentication is off. Null if unknown.
    /// </summary>
    public string? Producer { get; }

    /// <summary>When the message was published.</summary>
    public DateTimeOffset PublishedAt { get; }

    /// <summary>The message priority.</summary>
    public Core.Records.PriorityLane Priority { get; }

    /// <summary>The key, or null if the message has none. A null key differs from an empty key.</summary>
    public byte[]? Key { get; }

    /// <summary>The value, or null if the message has none.</summary>
    public byte[]? Value { get; }

    /// <summary>The headers in the order in which they were written. Header keys may repeat.</summary>
    public IReadOnlyList<RecordHeader> Headers { get; }

    /// <summary>The key as UTF-8 text.</summary>
    public string? KeyText => Key is null ? null : Encoding.UTF8.GetString(Key);

    /// <summary>The value as UTF-8 text.</summary>
    public string? ValueText => Value is null ? null : Encoding.UTF8.GetString(Value);
}
