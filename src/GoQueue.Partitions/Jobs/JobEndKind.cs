using GoQueue.Partitions.Cursors;

namespace GoQueue.Partitions.Jobs;

/// <summary>How jobs have ended. The values are part of the stored format, and include those of <see cref="OutcomeKind"/>.</summary>
public enum JobEndKind
{
    /// <summary>The leader built the settlement before it knew that the topic has a history.</summary>
    Unknown = 0,

    Cancelled = 1,

    /// <summary>The jobs failed permanently, and no dead-letter topic received them.</summary>
    Failed = 2,

    DeadLettered = 3,

    Acknowledged = 4,

    /// <summary>The broker ended the jobs without a worker.</summary>
    Skipped = 5,
}
