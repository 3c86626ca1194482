using GoQueue.Core;

namespace GoQueue.Broker.Operations;

/// <summary>
/// A request to publish one client-encoded batch to one partition. The broker validates it and sets the base offset and leader epoch.
/// Submitting the request transfers one buffer reference, regardless of the outcome.
/// </summary>
public readonly record struct PublishRequest(TopicPartition Partition, SharedBuffer Batch, Acks Acks)
{
    /// <summary>
    /// For a client that keeps one identity across transactions, that identity's epoch; its sequences continue across all transactions
    /// since then. -1 for other clients.
    /// </summary>
    public short Since { get; init; } = -1;

    /// <summary>
    /// Partition count the sender used to route the keys; 0 skips the check. The publish fails with PreconditionFailed if keys have since
    /// moved to other partitions.
    /// </summary>
    public int KnownPartitions { get; init; }

    /// <summary>Whether the relay of an SNS topic writes to that topic's log, or stores a dead letter. Applies only to local publishes.</summary>
    public bool IsFromRelay { get; init; }
}
