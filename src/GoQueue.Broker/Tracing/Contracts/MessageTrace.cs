using GoQueue.Core;

namespace GoQueue.Broker.Tracing;

/// <summary>The trace of one message, across all partitions and offsets at which it was stored.</summary>
/// <param name="TraceId">32 hexadecimal digits: the producer's trace id, or an id derived from the message's first location.</param>
/// <param name="Place">The message's first location.</param>
/// <param name="Events">In order of time; never empty.</param>
public sealed record MessageTrace(string TraceId, TraceLocation Place, MessageStatus Status, IReadOnlyList<TraceEvent> Events)
{
    /// <summary>The producer's <c>traceparent</c> header; null if absent or invalid.</summary>
    public string? TraceParent { get; init; }

    /// <summary>The key; null if it is absent, too long or not text.</summary>
    public string? Key { get; init; }

    /// <summary>The key and trace context at each location. A client can write the header that links a message to another one.</summary>
    internal IReadOnlyList<(string Topic, string? Key, string? TraceParent)> Details { get; init; } = [];

    public UnixMillis Started => Events[0].Time;

    /// <summary>The time from the first trace event to the last.</summary>
    public TimeSpan Duration => TimeSpan.FromMilliseconds(Events[^1].Time.Value - Started.Value);
}
