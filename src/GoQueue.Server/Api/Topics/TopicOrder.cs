namespace GoQueue.Server.Api.Topics;

/// <summary>The sort order of a topic listing. The values match the protobuf enum.</summary>
internal enum TopicOrder
{
    Name,

    /// <summary>Largest first.</summary>
    Size,

    /// <summary>Most partitions first.</summary>
    Partitions,

    /// <summary>Newest first.</summary>
    Created,

    /// <summary>Most messages in the last hour first.</summary>
    Busy,

    /// <summary>Longest time without a message or group progress first.</summary>
    Idle,
}
