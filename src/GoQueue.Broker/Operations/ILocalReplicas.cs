using GoQueue.Core;

namespace GoQueue.Broker.Operations;

/// <summary>Queries on this node's replicas that are never forwarded to another node.</summary>
public interface ILocalReplicas
{
    /// <summary>Like <see cref="IPartitionRequests.WaitForMessagesAsync"/>, but messages of open transactions also end the wait.</summary>
    ValueTask WaitForUncommittedAsync(TopicPartition partition, Offset from, TimeSpan timeout, CancellationToken cancellationToken);

    /// <summary>Waits up to the timeout while the replica is being opened or its write queue is nearly full.</summary>
    ValueTask WaitUntilWritableAsync(TopicPartition partition, int bytes, TimeSpan timeout, CancellationToken cancellationToken);

    /// <summary>Returns the leader epoch of an offset, the current epoch at the log end, or None if it is unknown.</summary>
    LeaderEpoch EpochAt(TopicPartition partition, Offset offset);

    /// <summary>Returns whether a range is known to hold no message, even if the range has been deleted.</summary>
    ValueTask<Result<bool>> HasNoMessagesAsync(TopicPartition partition, OffsetRange range);

    /// <summary>Returns whether this node leads the partition and has a write of the transaction, but not its marker.</summary>
    bool HasOpenTransaction(TopicPartition partition, ProducerIdentity transaction);

    /// <summary>Lists the producers that the replica has state for. Errors: UnknownPartition, NotLeader, StorageFailure.</summary>
    ValueTask<Result<ActiveProducer[]>> ListProducersAsync(TopicPartition partition);
}
