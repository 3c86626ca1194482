using GoQueue.Core;

namespace GoQueue.Broker.Operations;

/// <summary>What a feature asks of whoever leads a partition, in the same bytes for this node and another.</summary>
/// <param name="Body">As the kind defines it; stays as it is until the answer is there.</param>
public readonly record struct PartitionOperation(OperationKind Kind, ReadOnlyMemory<byte> Body)
{
    /// <summary>How long the answer may wait for something to happen.</summary>
    public TimeSpan MaxWait { get; init; }

    /// <summary>How long another node may take beyond the wait, and no waiting for a leader where there is none: the caller has other partitions to ask. Null: as for every request.</summary>
    public TimeSpan? Timeout { get; init; }

    /// <summary>Whether it may be asked again when nobody knows what became of the first time.</summary>
    public bool IsRepeatable { get; init; }
}
