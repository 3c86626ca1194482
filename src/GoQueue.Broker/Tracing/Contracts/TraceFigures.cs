using GoQueue.Core;

namespace GoQueue.Broker.Tracing;

/// <summary>What one node has recorded.</summary>
/// <param name="Node">Its name.</param>
/// <param name="IsKnown">False when it did not answer; the rest is empty then.</param>
public sealed record TraceFigures(NodeId Node, bool IsKnown)
{
    /// <summary>In its files.</summary>
    public long Bytes { get; init; }

    /// <summary>Most that its files may take.</summary>
    public long MaxBytes { get; init; }

    /// <summary>Steps written since the node began.</summary>
    public long Recorded { get; init; }

    /// <summary>Steps that were not written because too much waited or the disk refused, since the node began.</summary>
    public long Dropped { get; init; }

    /// <summary>The oldest step that is kept; none without one.</summary>
    public UnixMillis Oldest { get; init; } = UnixMillis.None;
}
