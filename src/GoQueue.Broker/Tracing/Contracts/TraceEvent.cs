using GoQueue.Core;

namespace GoQueue.Broker.Tracing;

/// <summary>Something that happened to a message.</summary>
/// <param name="Node">That did it.</param>
/// <param name="Place">Where the message stood: a delayed one, a dead letter and one that is sent again each get a place of their own.</param>
public sealed record TraceEvent(UnixMillis Time, TraceStep Step, string Node, TracePlace Place)
{
    public string? Group { get; init; }

    public string? Consumer { get; init; }

    /// <summary>Counted by delivery to the group, from 1; 0 when it is no delivery.</summary>
    public int Attempt { get; init; }

    public string? Reason { get; init; }

    /// <summary>When the lease ends, the message is due or comes again; none for other steps.</summary>
    public UnixMillis Until { get; init; } = UnixMillis.None;
}
