namespace GoQueue.Metadata.Topics;

/// <summary>When the broker frees the settled messages that only a pending message keeps on disk.</summary>
public enum ReleaseSettled
{
    /// <summary>Before a size limit or a storage quota rejects publishes.</summary>
    WhenFull = 0,
    Always = 1,
    Never = 2,
}
