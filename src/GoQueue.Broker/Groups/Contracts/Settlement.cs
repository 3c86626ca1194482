namespace GoQueue.Broker.Groups;

/// <summary>How leased messages are settled. The values are part of the peer protocol.</summary>
public enum Settlement
{
    /// <summary>Processed; never redelivered to the group.</summary>
    Acknowledge = 1,

    /// <summary>Failed (nack); redelivered after a backoff, or dead-lettered once the topic's attempts are exhausted.</summary>
    Return = 2,

    /// <summary>Failed permanently; dead-lettered immediately.</summary>
    Reject = 3,

    /// <summary>Extends the lease, or releases the messages without counting a failure.</summary>
    Extend = 4,

    /// <summary>The TTL has expired; dead-lettered if the topic is configured for that, otherwise discarded.</summary>
    Expire = 5,

    /// <summary>Releases messages that were never sent to the consumer, without counting a delivery. Requires format level 2.</summary>
    Withdraw = 6,

    /// <summary>Redelivers the messages after a delay, without counting a failure or a delivery. Requires format level 3.</summary>
    Snooze = 7,
}
