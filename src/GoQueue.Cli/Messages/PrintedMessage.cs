using GoQueue.Client;
using GoQueue.Contracts.V1;
using GoQueue.Core.Records;
using PriorityLane = GoQueue.Core.Records.PriorityLane;

namespace GoQueue.Cli.Messages;

/// <summary>A message to print. Its spans may refer to the reader's buffer and are valid only until the reader advances.</summary>
internal readonly ref struct PrintedMessage
{
    public required string Topic { get; init; }

    public required int Partition { get; init; }

    public required long Offset { get; init; }

    /// <summary>Milliseconds since 1970.</summary>
    public required long Timestamp { get; init; }

    public required ReadOnlySpan<byte> Key { get; init; }

    public required bool KeyIsNull { get; init; }

    public required ReadOnlySpan<byte> Value { get; init; }

    /// <summary>True for a tombstone.</summary>
    public required bool ValueIsNull { get; init; }

    /// <summary>Empty when the format does not want them.</summary>
    public required IReadOnlyList<RecordHeader> Headers { get; init; }

    public required PriorityLane Priority { get; init; }

    public static PrintedMessage Of(ConsumedMessage message) =>
        new()
        {
            Topic = message.Topic,
            Partition = message.Partition,
            Offset = message.Offset,
            Timestamp = message.Timestamp.ToUnixTimeMilliseconds(),
            Key = message.Key,
            KeyIsNull = message.Key is null,
            Value = message.Value,
            ValueIsNull = message.Value is null,
            Headers = message.Headers,
            Priority = message.Priority,
        };

    public static PrintedMessage Of(string topic, Message message) =>
        new()
        {
            Topic = topic,
            Partition = message.Partition,
            Offset = message.Offset,
            Timestamp = message.TimestampMs,
            Key = message.Key.Span,
            KeyIsNull = !message.HasKey,
            Value = message.Value.Span,
            ValueIsNull = !message.HasValue,
            Headers = [.. message.Headers.Select(static header => new RecordHeader(header.Key, header.Value.Memory))],
            Priority = (PriorityLane)message.Priority,
        };

    /// <summary>Converts a schedule's message template, which has no offset or publish time yet.</summary>
    public static PrintedMessage Of(ScheduleDescription schedule) =>
        new()
        {
            Topic = schedule.Topic,
            Partition = schedule.Partition,
            Offset = 0,
            Timestamp = schedule.NextRun.ToUnixTimeMilliseconds(),
            Key = schedule.Message?.Key is { } key ? key.Span : default,
            KeyIsNull = schedule.Message?.Key is null,
            Value = schedule.Message?.Value is { } value ? value.Span : default,
            ValueIsNull = schedule.Message?.Value is null,
            // added on each occurrence
            Headers = [.. (schedule.Message?.Headers.ToArray() ?? []).Where(static header => header.Key != DelayHeaders.Schedule)],
            Priority = schedule.Message?.Priority ?? PriorityLane.Normal,
        };

    public static PrintedMessage Of(WaitingMessage message) =>
        new()
        {
            Topic = message.Topic,
            Partition = message.Partition,
            Offset = message.Offset,
            Timestamp = message.PublishedAt.ToUnixTimeMilliseconds(),
            Key = message.Key,
            KeyIsNull = message.Key is null,
            Value = message.Value,
            ValueIsNull = message.Value is null,
            Headers = message.Headers,
            Priority = message.Priority,
        };
}
