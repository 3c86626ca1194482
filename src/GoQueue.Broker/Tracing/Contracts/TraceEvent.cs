using GoQueue.Core;

namespace GoQueue.Broker.Tracing;

/// <summary>One event in a message's trace.</summary>
/// <param name="Node">The node that recorded the event.</param>
/// <param name="Place">The message's location. Delayed delivery, dead-lettering and redrive each create a new one.</param>
public sealed record TraceEvent(UnixMillis Time, TraceStep Step, string Node, TraceLocation Place)
{
    public string? Group { get; init; }

    public string? Consumer { get; init; }

    /// <summary>The delivery attempt in the group, starting at 1; 0 for events unrelated to a delivery.</summary>
    public int Attempt { get; init; }

    public string? Reason { get; init; }

    /// <summary>The lease expiry, due time or redelivery time; None for other events.</summary>
    public UnixMillis Until { get; init; } = UnixMillis.None;
}
