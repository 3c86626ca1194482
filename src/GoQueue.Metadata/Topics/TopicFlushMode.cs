namespace GoQueue.Metadata.Topics;

/// <summary>When appended data is fsynced. Mirrors the storage layer's three flush modes.</summary>
public enum TopicFlushMode
{
    Flush = 0,
    Interval = 1,
    None = 2,
}
