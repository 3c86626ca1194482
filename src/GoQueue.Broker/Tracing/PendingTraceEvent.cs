using GoQueue.Core;

namespace GoQueue.Broker.Tracing;

/// <summary>A trace event for consecutive messages that is waiting to be written.</summary>
internal sealed record PendingTraceEvent(TraceStep Step, TopicPartition Partition, Offset First, int Count, UnixMillis Time)
{
    /// <summary>Whether to record the event regardless of the topic's sampling, as for messages that have failed.</summary>
    public bool IsForced { get; init; }

    public GroupId? Group { get; init; }

    public string? Consumer { get; init; }

    /// <summary>For a reset, the requester.</summary>
    public string? By { get; init; }

    /// <summary>For an acknowledgement, whether it was part of a transaction, which may have republished the message.</summary>
    public bool IsInTransaction { get; init; }

    public int Attempt { get; init; }

    public string? Reason { get; init; }

    public UnixMillis Until { get; init; } = UnixMillis.None;

    /// <summary>For a Replicated event, the batch size, which limits the reread; otherwise 0.</summary>
    public int Bytes { get; init; }

    /// <summary>For a Replicated event, when the batch was received.</summary>
    public UnixMillis Received { get; init; } = UnixMillis.None;

    /// <summary>For a Replicated event, when the batch was flushed locally.</summary>
    public UnixMillis Stored { get; init; } = UnixMillis.None;

    /// <summary>The first message's new offset if it moved within the partition; otherwise None.</summary>
    public Offset Next { get; init; } = Offset.None;

    /// <summary>
    /// The details of a single message that was already decoded or cannot be fetched. If null, they are read from the log when needed.
    /// </summary>
    public CachedMessageFacts? Message { get; init; }
}
