using GoQueue.Client;
using GoQueue.Core.Records;

namespace GoQueue.Cli.Produce;

/// <summary>One message to send. The memory is valid until the next one is asked for.</summary>
/// <param name="Key">Null: no key.</param>
/// <param name="Value">Null: a tombstone.</param>
internal readonly record struct OutgoingMessage(ReadOnlyMemory<byte>? Key, ReadOnlyMemory<byte>? Value)
{
    /// <summary>The message's own headers, which precede the template's headers.</summary>
    public IReadOnlyList<RecordHeader>? Headers { get; init; }

    /// <summary>Null: the time of sending.</summary>
    public DateTimeOffset? Timestamp { get; init; }

    /// <summary>The priority; null uses the default.</summary>
    public PriorityLane? Priority { get; init; }

    /// <summary>The deduplication ID; null uses the template's ID.</summary>
    public string? MessageId { get; init; }

    /// <param name="template">The properties shared by all messages.</param>
    /// <param name="priority">Overrides the message's priority, unless null.</param>
    public ProducerMessage Onto(ProducerMessage template, PriorityLane? priority) =>
        template with
        {
            Key = Key,
            Value = Value,
            Headers = Headers is { Count: > 0 } own ? (RecordHeader[])[.. own, .. template.Headers.Span] : template.Headers,
            Timestamp = Timestamp,
            MessageId = MessageId ?? template.MessageId,
            Priority = priority ?? Priority ?? PriorityLane.Normal,
        };
}
