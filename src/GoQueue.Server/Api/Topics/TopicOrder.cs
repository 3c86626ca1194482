namespace GoQueue.Server.Api.Topics;

/// <summary>What stands first in a list of topics. The numbers are those of the protocol.</summary>
internal enum TopicOrder
{
    Name,

    /// <summary>The most bytes.</summary>
    Size,

    /// <summary>The most of them.</summary>
    Partitions,

    /// <summary>The newest.</summary>
    Created,

    /// <summary>The most messages in the last hour.</summary>
    Busy,

    /// <summary>The longest without a message or the progress of a group.</summary>
    Idle,
}
