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

    /// <summary>Cancelled recently. After a leader change, or after many other outcomes, the job is <see cref="Finished"/>.</summary>
    Cancelled = 7,

    /// <summary>The group does not receive the message again, for whatever reason.</summary>
    Finished = 8,
}
