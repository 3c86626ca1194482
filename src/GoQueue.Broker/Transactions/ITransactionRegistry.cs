using GoQueue.Broker.Operations;
using GoQueue.Core;

namespace GoQueue.Broker.Transactions;

/// <summary>
/// Lets partition leaders verify that a transaction may write, and register the partition with the coordinator (docs/internals/rules.md
/// T4).
/// </summary>
public interface ITransactionRegistry
{
    /// <summary>
    /// Durably adds the partition to an open transaction, so that it gets an end marker. Called before the first write and after a leader
    /// change; fast if already registered. Returns None on success. Errors: UnknownTransaction (never begun), InvalidProducerEpoch
    /// (fenced), TransactionEnded, ConcurrentTransactions (retriable: the previous transaction's markers are pending), and those of the
    /// metadata log.
    /// </summary>
    /// <param name="transaction">The producer id and epoch, which identify one transaction.</param>
    ValueTask<Error> RegisterAsync(ProducerIdentity transaction, TopicPartition partition, CancellationToken cancellationToken);

    /// <summary>
    /// Reports that the transaction is open, so that the coordinator starts its timeout if it has not yet. Returns false on failure.
    /// Separate from the first write, which need not wait if the transaction reuses its predecessor's partitions.
    /// </summary>
    ValueTask<bool> ReportAsync(ProducerIdentity transaction, TopicPartition partition);
}
