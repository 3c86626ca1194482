namespace GoQueue.Metadata.Topics;

/// <summary>How a topic determines the subject under which a message's schema must be registered. The numbers are stored.</summary>
public enum SubjectStrategy
{
    /// <summary>Any subject of the topic's tenant.</summary>
    Any = 0,

    /// <summary><c>TOPIC-value</c>.</summary>
    TopicName = 1,

    /// <summary>The fully qualified record name.</summary>
    RecordName = 2,

    /// <summary><c>TOPIC-RECORD</c>.</summary>
    TopicRecordName = 3,

    /// <summary>One subject that the setting names.</summary>
    Fixed = 4,
}
