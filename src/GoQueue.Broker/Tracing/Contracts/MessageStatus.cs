namespace GoQueue.Broker.Tracing;

/// <summary>What the last recorded step made of a message.</summary>
public enum MessageStatus
{
    /// <summary>Stored, and delivered to no group that was recorded.</summary>
    Waiting,

    /// <summary>Waits for its time.</summary>
    Scheduled,

    /// <summary>Leased.</summary>
    InWork,

    /// <summary>Comes again after a failure.</summary>
    Retrying,

    Acked,

    Cancelled,

    DeadLettered,

    /// <summary>Given up, of a topic that keeps no dead letters.</summary>
    Discarded,
}
