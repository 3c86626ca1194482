using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Metadata.Transactions;

namespace GoQueue.Broker.Transactions;

/// <summary>Transactions across partitions. Any node serves requests; every decision is stored in the metadata log.</summary>
public interface ITransactionRequests
{
    /// <summary>
    /// Acquires the transactional id, aborting its open transaction and fencing its previous owner. Errors: InvalidArgument,
    /// ConcurrentTransactions (the previous transaction cannot complete yet), and those of the metadata log.
    /// </summary>
    ValueTask<Result<TransactionImage>> BeginAsync(BeginRequest request, CancellationToken cancellationToken);

    /// <summary>
    /// Commits or aborts, and returns the producer's identity for its next transaction. On success the outcome is final and visible in
    /// every reachable partition. Idempotent. Errors: TransactionEnded (opposite outcome or timeout), InvalidProducerEpoch (fenced),
    /// UnknownTransaction, OutcomeUnknown.
    /// </summary>
    ValueTask<Result<ProducerIdentity>> EndAsync(TransactionReference transaction, bool isCommit, CancellationToken cancellationToken);

    /// <summary>
    /// Adds partitions to the transaction with one metadata commit. Optional, since the first write to a partition also registers it.
    /// Returns None on success. Errors: those of <c>EndAsync</c>.
    /// </summary>
    ValueTask<Error> RegisterAsync(
        TransactionReference transaction,
        IReadOnlyList<TopicPartition> partitions,
        CancellationToken cancellationToken
    );

    /// <summary>
    /// Checks that the transactional id, producer id and epoch match and are usable. Advisory: the partitions make the final check. Errors:
    /// those of <c>EndAsync</c>.
    /// </summary>
    ValueTask<Error> CheckAsync(TransactionReference transaction, CancellationToken cancellationToken);

    /// <summary>
    /// Records a producer heartbeat. After the first one, the open transaction is aborted if heartbeats stop. Returns null for a producer
    /// without a transactional id. Errors: UnknownProducer, and those of <c>EndAsync</c>.
    /// </summary>
    ValueTask<Result<TransactionImage?>> HeartbeatAsync(ProducerIdentity producer, CancellationToken cancellationToken);

    /// <summary>
    /// Aborts the id's open transaction for an operator. The client's next call fails. Errors: UnknownTransaction, TransactionEnded (none
    /// is open).
    /// </summary>
    ValueTask<Result<TransactionImage>> CancelAsync(string transactionalId, CancellationToken cancellationToken);

    /// <summary>Returns all transactions, including every change committed before the call. Errors: MetadataUnavailable.</summary>
    ValueTask<Result<TransactionRegistry>> ListAsync(CancellationToken cancellationToken);
}
