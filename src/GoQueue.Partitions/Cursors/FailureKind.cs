namespace GoQueue.Partitions.Cursors;

/// <summary>Why unsettled messages are set aside. The values are part of the stored format.</summary>
public enum FailureKind
{
    /// <summary>An attempt failed, and the messages wait for the next one.</summary>
    Failed = 0,

    /// <summary>A consumer postponed the messages without using an attempt.</summary>
    Snoozed = 1,

    /// <summary>The messages were cancelled during their lease. They are never redelivered, and are settled when the lease ends.</summary>
    Cancelled = 2,
}
