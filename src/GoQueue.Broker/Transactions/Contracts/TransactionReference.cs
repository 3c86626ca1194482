using GoQueue.Broker.Operations;

namespace GoQueue.Broker.Transactions;

/// <summary>Identifies a transaction by the transactional id, producer id and epoch that begin returned.</summary>
public readonly record struct TransactionReference(string TransactionalId, ProducerIdentity Producer)
{
    /// <summary>
    /// On end: the client immediately starts another transaction on the same partitions, which then need no registration.
    /// </summary>
    public bool GoesOn { get; init; }

    /// <summary>On end: the client keeps its identity for the next transaction (<see cref="KeptTransactions"/>).</summary>
    public bool KeepsIdentity { get; init; }

    /// <summary>
    /// On registration: opens the transaction, with or without partitions. Fails with PreconditionFailed if it is already open.
    /// </summary>
    public bool Opens { get; init; }
}
