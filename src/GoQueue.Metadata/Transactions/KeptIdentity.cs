namespace GoQueue.Metadata.Transactions;

/// <summary>
/// The state of a producer id and epoch that a client keeps across transactions, as Kafka clients before version 4 do (ADR 0043). The
/// numbers are part of the formats.
/// </summary>
public enum KeptIdentity
{
    /// <summary>The client uses a new epoch for each transaction.</summary>
    None = 0,

    /// <summary>The identity refers to the current transaction.</summary>
    Valid = 1,

    /// <summary>
    /// The transaction was ended by another party, or the epochs are exhausted. The client can use the identity only to reinitialize.
    /// </summary>
    Over = 2,

    /// <summary>The client has reinitialized with this identity, and may retry that request if the response was lost.</summary>
    Exchanged = 3,
}
