using System.ComponentModel;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace GoQueue.Server.Api.Reading;

/// <summary>A range of messages from a partition.</summary>
internal sealed record MessagesAnswer
{
    public required IReadOnlyList<MessageAnswer> Messages { get; init; }

    [Description("The offset to read next. It can skip offsets after the last message that hold internal records or expired messages.")]
    public required long NextOffset { get; init; }

    [Description(
        "Leader epoch of the record before nextOffset. Send it with nextOffset to detect log truncation (LOG_TRUNCATED). Absent at the "
            + "start of the log."
    )]
    public int? LastEpoch { get; init; }

    [Description("First offset that cannot be read yet.")]
    public required long HighWatermark { get; init; }

    [Description("Log start offset; -1 if a new leader does not know it yet.")]
    public required long LogStartOffset { get; init; }

    [Description(
        "Id of the topic that nextOffset belongs to. Send it with nextOffset to detect that the topic was deleted and re-created "
            + "(LOG_TRUNCATED)."
    )]
    public required string TopicId { get; init; }
}

/// <summary>A message as it is read.</summary>
internal record MessageAnswer
{
    public required int Partition { get; init; }

    public required long Offset { get; init; }

    public required long Timestamp { get; init; }

    public string? Key { get; init; }

    [Description("Replaces key if the key is not valid UTF-8.")]
    public string? KeyBase64 { get; init; }

    [Description("Null for a tombstone.")]
    public string? Value { get; init; }

    [Description("Replaces value if the value is not valid UTF-8.")]
    public string? ValueBase64 { get; init; }

    public required IReadOnlyDictionary<string, JsonElement> Headers { get; init; }

    public required string Priority { get; init; }
}

/// <summary>The readable range of a partition.</summary>
internal sealed record OffsetsAnswer
{
    public required string Topic { get; init; }

    public required int Partition { get; init; }

    [Description("Log start offset: the first retained offset.")]
    public required long LogStartOffset { get; init; }

    [Description("The offset after the last readable message.")]
    public required long HighWatermark { get; init; }

    [Description(
        "Last stable offset, where read-committed consumers stop: highWatermark, or the first offset of the earliest open transaction."
    )]
    public required long LastStableOffset { get; init; }

    [Description("If time is specified: the first offset with a timestamp at or after that time; null if there is none.")]
    public long? Offset { get; init; }
}
