namespace GoQueue.Broker.Groups;

/// <summary>The state of a message in one shared group. The values are part of the peer protocol and of the API.</summary>
public enum JobState
{
    /// <summary>No job has this position or id.</summary>
    Unknown = 0,

    /// <summary>Ready for a consumer, or held back only by an earlier message of its key.</summary>
    Waiting = 1,

    /// <summary>Leased to a consumer.</summary>
    Running = 2,

    /// <summary>Has failed and waits for its next attempt.</summary>
    Retrying = 3,

    /// <summary>Published with a delay that has not ended, or snoozed by a consumer.</summary>
    Delayed = 4,

    /// <summary>Held back by a rate or concurrency limit.</summary>
    Throttled = 5,

    /// <summary>In the dead-letter topic.</summary>
    Dead = 6,

    /// <summary>Cancelled on request.</summary>
    Cancelled = 7,

    /// <summary>Acknowledged. In a topic without a job history, also skipped.</summary>
    Finished = 8,

    /// <summary>Failed permanently and is not in a dead-letter topic: redriven, discarded or deleted there, or never stored in one.</summary>
    Failed = 9,

    /// <summary>Has ended, but the broker no longer knows how.</summary>
    Settled = 10,

    /// <summary>The message expired, or was filtered, purged or deleted. Only in a topic with a job history.</summary>
    Skipped = 11,
}
