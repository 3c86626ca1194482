using GoQueue.Core;

namespace GoQueue.Broker.Tracing;

/// <summary>Something that happened to neighbouring messages, on its way to the files.</summary>
internal sealed record TraceNote(TraceStep Step, TopicPartition Partition, Offset First, int Count, UnixMillis Time)
{
    /// <summary>Recorded whatever the topic says: of messages that failed, now or before.</summary>
    public bool IsForced { get; init; }

    public GroupId? Group { get; init; }

    public string? Consumer { get; init; }

    /// <summary>Of a reset: who asked for it.</summary>
    public string? By { get; init; }

    /// <summary>Of an acknowledgement: it was part of a transaction, which may have stored the message elsewhere.</summary>
    public bool IsInTransaction { get; init; }

    public int Attempt { get; init; }

    public string? Reason { get; init; }

    public UnixMillis Until { get; init; } = UnixMillis.None;

    /// <summary>Of replicated messages: of their batch, so that no more is read than that; else 0.</summary>
    public int Bytes { get; init; }

    /// <summary>Of replicated messages.</summary>
    public UnixMillis Received { get; init; } = UnixMillis.None;

    /// <summary>Of replicated messages: when they were flushed here.</summary>
    public UnixMillis Stored { get; init; } = UnixMillis.None;

    /// <summary>The offset that the first message has from now on, when it got another one in the partition; none else.</summary>
    public Offset Next { get; init; } = Offset.None;

    /// <summary>What the one message says, where it was at hand or no reader gets it; null: it is read from the log when that is needed.</summary>
    public KeptFacts? Message { get; init; }
}
