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

    /// <summary>Its topic.</summary>
    public string Topic { get; }

    /// <summary>Its partition.</summary>
    public int Partition { get; }

    /// <summary>Names it in its partition until it is delivered.</summary>
    public long Offset { get; }

    /// <summary>Not before.</summary>
    public DateTimeOffset DeliverAt { get; }

    /// <summary>The name that its publisher gave it; null when it has none.</summary>
    public string? ScheduleKey { get; }

    /// <summary>Who published it, or made its schedule: a user, or an address where nobody is asked who they are. Null when that is not known.</summary>
    public string? Producer { get; }

    /// <summary>When it was published.</summary>
    public DateTimeOffset PublishedAt { get; }

    /// <summary>Its lane.</summary>
    public Core.Records.PriorityLane Priority { get; }

    /// <summary>Null when the message has no key, which differs from an empty one.</summary>
    public byte[]? Key { get; }

    /// <summary>Null when the message has no value.</summary>
    public byte[]? Value { get; }

    /// <summary>In the order they were written; keys may repeat.</summary>
    public IReadOnlyList<RecordHeader> Headers { get; }

    /// <summary>The key as UTF-8 text.</summary>
    public string? KeyText => Key is null ? null : Encoding.UTF8.GetString(Key);

    /// <summary>The value as UTF-8 text.</summary>
    public string? ValueText => Value is null ? null : Encoding.UTF8.GetString(Value);
}
