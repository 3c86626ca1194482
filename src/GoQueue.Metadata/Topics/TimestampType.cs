namespace GoQueue.Metadata.Topics;

/// <summary>The source of message timestamps. The numbers are part of the metadata format.</summary>
public enum TimestampType
{
    /// <summary>The time at which the producer created the message.</summary>
    Create = 0,

    /// <summary>The time at which the leader appended the message.</summary>
    Append = 1,
}
