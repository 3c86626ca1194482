namespace GoQueue.Broker.Policies;

/// <summary>Why messages leave a lease or a queue without an acknowledgement.</summary>
internal enum FailureCause
{
    None,
    Nack,
    LeaseExpiry,
    Snooze,

    /// <summary>A consumer or retention demands the dead letter.</summary>
    Rejection,

    Ttl,
}
