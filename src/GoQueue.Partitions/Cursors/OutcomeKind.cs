namespace GoQueue.Partitions.Cursors;

/// <summary>How a group has ended messages that it has not processed. The values are part of the stored format.</summary>
public enum OutcomeKind
{
    /// <summary>The cursor no longer knows the outcome.</summary>
    Unknown = 0,

    Cancelled = 1,

    /// <summary>The messages failed permanently, and no dead-letter topic received them.</summary>
    Failed = 2,

    DeadLettered = 3,
}
