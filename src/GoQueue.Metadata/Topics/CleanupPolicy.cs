namespace GoQueue.Metadata.Topics;

/// <summary>How old data is removed from a partition.</summary>
public enum CleanupPolicy
{
    /// <summary>Deletes whole segments by age and size.</summary>
    Delete = 0,

    /// <summary>Removes records superseded by a later record with the same key.</summary>
    Compact = 1,

    /// <summary>Applies both compaction and retention.</summary>
    CompactDelete = 2,

    /// <summary>Applies neither compaction nor retention.</summary>
    None = 3,
}
