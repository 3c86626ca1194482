using GoQueue.Broker.Operations;

namespace GoQueue.Broker.Transactions;

/// <summary>A transaction as its client names it: the three values that its begin was answered with.</summary>
public readonly record struct TransactionReference(string TransactionalId, ProducerIdentity Producer)
{
    /// <summary>With an end: the client begins its next transaction at once and writes to the same partitions, which need not ask then.</summary>
    public bool GoesOn { get; init; }

    /// <summary>With an end: the client names its next transaction by the identity that it has (<see cref="KeptTransactions"/>).</summary>
    public bool KeepsIdentity { get; init; }

    /// <summary>With a registration: the transaction is opened by it, with or without partitions, and refused with PreconditionFailed when it is open.</summary>
    public bool Opens { get; init; }
}
