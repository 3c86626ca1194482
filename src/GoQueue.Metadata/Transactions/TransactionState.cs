namespace GoQueue.Metadata.Transactions;

/// <summary>The state of a transactional id. The numbers are part of the formats.</summary>
public enum TransactionState
{
    /// <summary>No transaction is open.</summary>
    Empty = 0,

    Ongoing = 1,

    /// <summary>The commit is final, but some partitions may not have their marker yet.</summary>
    Committing = 2,

    /// <summary>The abort is final, but some partitions may not have their marker yet.</summary>
    Aborting = 3,

    /// <summary>
    /// The next transaction may write to the previous one's partitions without registering them, and no write has been reported yet.
    /// </summary>
    Ready = 4,
}
