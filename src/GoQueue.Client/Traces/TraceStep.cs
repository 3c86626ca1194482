namespace GoQueue.Client;

/// <summary>The kind of event in a message trace.</summary>
public enum TraceStep
{
    /// <summary>The partition leader received the message.</summary>
    Received,

    /// <summary>The leader stored the message according to the topic's flush mode.</summary>
    Stored,

    /// <summary>All in-sync replicas have the message, so it is visible to consumers.</summary>
    Replicated,

    /// <summary>The message was scheduled for delayed delivery.</summary>
    Scheduled,

    /// <summary>The delayed message was rescheduled.</summary>
    Moved,

    /// <summary>The delayed message was cancelled.</summary>
    Cancelled,

    /// <summary>The delayed message became due and received a new offset.</summary>
    Due,

    /// <summary>The message was leased to a consumer.</summary>
    Leased,

    /// <summary>A group acknowledged the message.</summary>
    Acked,

    /// <summary>A consumer reported that processing failed.</summary>
    Nacked,

    /// <summary>A consumer reported a permanent failure.</summary>
    Rejected,

    /// <summary>The lease expired before the consumer settled the message.</summary>
    TimedOut,

    /// <summary>The consumer extended the lease.</summary>
    Extended,

    /// <summary>The message was moved to the dead-letter topic.</summary>
    DeadLettered,

    /// <summary>The message finally failed and was discarded.</summary>
    Discarded,

    /// <summary>The message was redriven from the dead-letter topic.</summary>
    Redriven,

    /// <summary>The message's TTL expired before a consumer received it.</summary>
    Expired,
}
