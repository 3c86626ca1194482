using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Metadata.Transactions;

namespace GoQueue.Broker.Transactions;

/// <summary>Transactions over any partitions. Any node answers; every decision stands in the metadata log.</summary>
public interface ITransactionRequests
{
    /// <summary>
    /// Takes the transactional id: its open transaction is aborted, and whoever had it before is fenced. Codes: InvalidArgument, ConcurrentTransactions (the one before cannot be ended
    /// everywhere now), and those of the metadata log.
    /// </summary>
    ValueTask<Result<TransactionImage>> BeginAsync(BeginRequest request, CancellationToken cancellationToken);

    /// <summary>
    /// Commits or aborts. Decided for good when it is answered, and shown by every partition that could be reached meanwhile. Repeating it is answered like the first time. The answer is the
    /// producer's identity in its next transaction. Codes: TransactionEnded (the other way, or by a time-out), InvalidProducerEpoch (fenced), UnknownTransaction, OutcomeUnknown.
    /// </summary>
    ValueTask<Result<ProducerIdentity>> EndAsync(TransactionReference transaction, bool isCommit, CancellationToken cancellationToken);

    /// <summary>The transaction will write to the partitions. The first write says so by itself; known before, it costs one decision for all of them. None when done. Codes: those of an end.</summary>
    ValueTask<Error> RegisterAsync(TransactionReference transaction, IReadOnlyList<TopicPartition> partitions, CancellationToken cancellationToken);

    /// <summary>Whether the three values belong together and may be used, as far as this node knows. The partitions decide. Codes: those of an end.</summary>
    ValueTask<Error> CheckAsync(TransactionReference transaction, CancellationToken cancellationToken);

    /// <summary>The producer lives. Once heard of, its open transaction is aborted when it falls silent. Null for one without transactional id. Codes: UnknownProducer, those of an end.</summary>
    ValueTask<Result<TransactionImage?>> HeartbeatAsync(ProducerIdentity producer, CancellationToken cancellationToken);

    /// <summary>Aborts what is open under this id, for an operator; its client is told with the next call. Codes: UnknownTransaction, TransactionEnded (nothing is open).</summary>
    ValueTask<Result<TransactionImage>> CancelAsync(string transactionalId, CancellationToken cancellationToken);

    /// <summary>Everything decided before the call. Codes: MetadataUnavailable.</summary>
    ValueTask<Result<TransactionRegistry>> ListAsync(CancellationToken cancellationToken);
}
