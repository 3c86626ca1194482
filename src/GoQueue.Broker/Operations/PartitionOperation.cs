using GoQueue.Core;

namespace GoQueue.Broker.Operations;

/// <summary>A feature-specific request to a partition leader, encoded identically for local and remote leaders.</summary>
/// <param name="Body">The operation-specific payload. Must not change until the response arrives.</param>
public readonly record struct PartitionOperation(OperationKind Kind, ReadOnlyMemory<byte> Body)
{
    /// <summary>The long-poll time.</summary>
    public TimeSpan MaxWait { get; init; }

    /// <summary>
    /// The forwarding timeout, in addition to the long-poll time. If set, the request also does not wait for a leader election, so that the
    /// caller can try other partitions. Null uses the defaults.
    /// </summary>
    public TimeSpan? Timeout { get; init; }

    /// <summary>Whether the operation is safe to retry after an unknown outcome.</summary>
    public bool IsIdempotent { get; init; }

    /// <summary>Whether the outcome stays unknown if a repetition fails. An operator must not conclude that nothing has changed.</summary>
    public bool IsAdministrative { get; init; }

    /// <summary>Whether a single node also waits for a partition that is still opening, as a cluster waits for a leader.</summary>
    public bool WaitsForOpening { get; init; }
}
