namespace GoQueue.Broker.Tracing;

/// <summary>A message's status according to its latest trace event.</summary>
public enum MessageStatus
{
    /// <summary>Stored, with no recorded delivery.</summary>
    Waiting,

    /// <summary>Delayed until its delivery time.</summary>
    Scheduled,

    /// <summary>Leased.</summary>
    InWork,

    /// <summary>Awaiting redelivery after a failure.</summary>
    Retrying,

    Acked,

    Cancelled,

    DeadLettered,

    /// <summary>Dropped because the topic has dead-lettering disabled.</summary>
    Discarded,
}
