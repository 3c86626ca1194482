namespace GoQueue.Metadata.Transactions;

/// <summary>How a transaction ended: by a commit, or by an abort with its cause. The numbers are part of the formats.</summary>
public enum TransactionEnd
{
    None = 0,
    Committed = 1,

    /// <summary>The client aborted the transaction.</summary>
    Aborted = 2,

    /// <summary>The transaction exceeded its timeout.</summary>
    TimedOut = 3,

    /// <summary>A newer client began with the same transactional id.</summary>
    Replaced = 4,

    /// <summary>An operator aborted the transaction.</summary>
    Cancelled = 5,

    /// <summary>The transaction was opened automatically after the previous one and expired unused.</summary>
    Lapsed = 6,
}
