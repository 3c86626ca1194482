using GoQueue.Core;

namespace GoQueue.Broker.Tracing;

/// <summary>One node's tracing statistics.</summary>
/// <param name="Node">The node's name.</param>
/// <param name="IsKnown">False if the node did not respond; the other values are then empty.</param>
public sealed record TraceStats(NodeId Node, bool IsKnown)
{
    /// <summary>The size of the trace files.</summary>
    public long Bytes { get; init; }

    /// <summary>The size limit of the trace files.</summary>
    public long MaxBytes { get; init; }

    /// <summary>Events written since the node started.</summary>
    public long Recorded { get; init; }

    /// <summary>Events dropped since the node started, because the buffer was full or a write failed.</summary>
    public long Dropped { get; init; }

    /// <summary>The time of the oldest retained event, or None.</summary>
    public UnixMillis Oldest { get; init; } = UnixMillis.None;
}
