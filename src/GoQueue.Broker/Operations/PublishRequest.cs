using GoQueue.Core;

namespace GoQueue.Broker.Operations;

/// <summary>
/// One record batch for one partition. The batch is as a client encoded it (base offset and leader epoch are ours to set); the broker
/// validates it. Handing the request over hands over one reference of the buffer, whatever the answer is.
/// </summary>
public readonly record struct PublishRequest(TopicPartition Partition, SharedBuffer Batch, Acks Acks)
{
    /// <summary>Of a client that keeps its identity over transactions: the epoch of that. Its sequences go on from transaction to transaction since then. -1 for others.</summary>
    public short Since { get; init; } = -1;

    /// <summary>Partitions of the topic that were known when the messages were given to this one by their keys; 0: not said. PreconditionFailed when others have some of those keys by now.</summary>
    public int KnownPartitions { get; init; }
}
