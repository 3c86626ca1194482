using GoQueue.Broker.Operations;
using GoQueue.Core;

namespace GoQueue.Broker.Transactions;

/// <summary>Where the leaders of partitions learn whether a transaction may write to them, and its coordinator that it does (docs/rules.md T4).</summary>
public interface ITransactionRegistry
{
    /// <summary>
    /// None when the transaction is open and its coordinator knows, for good, that it has something in the partition: then the partition gets a marker at its end. Asked before the first write
    /// and after a change of the leader; quick when it was registered before. Codes: UnknownTransaction (nobody began it), InvalidProducerEpoch (fenced by a newer client),
    /// TransactionEnded, ConcurrentTransactions (retriable: the one before has its decision and not all of its markers), and those of the metadata log.
    /// </summary>
    /// <param name="transaction">A producer at one epoch is one transaction.</param>
    ValueTask<Error> RegisterAsync(ProducerIdentity transaction, TopicPartition partition, CancellationToken cancellationToken);

    /// <summary>
    /// The transaction has been open in the partition for a moment: its coordinator counts its time from now on, if it did not know. False when that cannot be said now. Asked apart from the first
    /// write, which need not wait for it when the transaction goes on where the one before was.
    /// </summary>
    ValueTask<bool> ReportAsync(ProducerIdentity transaction, TopicPartition partition);
}
