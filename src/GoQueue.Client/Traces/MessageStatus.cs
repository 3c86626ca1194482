namespace GoQueue.Client;

/// <summary>The status of a message after its last recorded event.</summary>
public enum MessageStatus
{
    /// <summary>Stored, with no recorded delivery to a group.</summary>
    Waiting,

    /// <summary>Delayed and not yet due.</summary>
    Scheduled,

    /// <summary>Leased to a consumer.</summary>
    InWork,

    /// <summary>Failed and awaiting redelivery.</summary>
    Retrying,

    /// <summary>Acknowledged.</summary>
    Acked,

    /// <summary>Cancelled before it was due.</summary>
    Cancelled,

    /// <summary>Moved to the dead-letter topic.</summary>
    DeadLettered,

    /// <summary>Finally failed in a topic with dead-lettering disabled.</summary>
    Discarded,
}
