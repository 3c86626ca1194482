namespace GoQueue.Client;

/// <summary>The tracing statistics of one node.</summary>
/// <param name="Node">The node id.</param>
/// <param name="IsKnown">False if the node did not respond. The other values are then empty.</param>
/// <param name="Bytes">The size of the node's trace files.</param>
/// <param name="MaxBytes">The size limit of the trace files, or 0 if the node records no traces.</param>
/// <param name="Recorded">Events written since the node started.</param>
/// <param name="Dropped">Events dropped since the node started, because the write queue was full or a disk write failed.</param>
/// <param name="Oldest">The time of the oldest retained event, or null if there is none.</param>
public sealed record TraceStatistics(
    string Node,
    bool IsKnown,
    long Bytes,
    long MaxBytes,
    long Recorded,
    long Dropped,
    DateTimeOffset? Oldest
);
