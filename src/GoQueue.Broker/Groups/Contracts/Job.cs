using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Broker.Groups;

/// <summary>A message as one shared group sees it.</summary>
/// <param name="Offset">For a delayed message that is not due, the offset that identifies it until then.</param>
public sealed record Job(TopicPartition Partition, Offset Offset, JobState State)
{
    /// <summary>The hash of a unique job's token, which its copies share. It is 0 for other jobs, and below format level 5.</summary>
    public long RunId { get; init; }

    /// <summary>The attempts that have failed. For a running job, the number of the current attempt.</summary>
    public int Attempts { get; init; }

    /// <summary>The attempt limit of the message, the group or the topic; 0 if there is none.</summary>
    public int MaxAttempts { get; init; }

    /// <summary>The cause of the last failure or snooze, or the reason for which the job was dead-lettered.</summary>
    public string? Error { get; init; }

    /// <summary>When a retrying or delayed job is due.</summary>
    public UnixMillis NextRun { get; init; } = UnixMillis.None;

    /// <summary>Whether the job is a delayed message of the topic, which all groups wait for.</summary>
    public bool IsScheduled { get; init; }

    public DeliveryLimit Limit { get; init; }

    /// <summary>Null unless the job is running.</summary>
    public JobRun? Run { get; init; }

    /// <summary>The position of a dead job's copy. Null unless the caller may read that copy.</summary>
    public (TopicPartition Partition, Offset Offset)? DeadLetter { get; init; }

    /// <summary>Null if the message was not requested or no longer exists.</summary>
    public JobMessage? Message { get; init; }

    /// <summary>This and the following properties come from the job history.</summary>
    public UnixMillis EndedAt { get; init; } = UnixMillis.None;

    public string? Result { get; init; }

    /// <summary>The run id of the job that has replaced this cancelled one, or 0.</summary>
    public long ReplacedBy { get; init; }

    /// <summary>Orders a list of ended jobs.</summary>
    internal long Stamp { get; init; }
}

/// <summary>The lease of a running job.</summary>
/// <param name="Consumer">Empty while a transaction settles the job.</param>
/// <param name="Millis">The time since the delivery; -1 if an earlier leader made the delivery.</param>
/// <param name="LeaseMillisLeft">-1 if the lease has no expiry yet.</param>
/// <param name="IsCancelling">Whether the job is cancelled and its consumer has not stopped yet.</param>
public sealed record JobRun(string Consumer, long Millis, long LeaseMillisLeft, string? Progress, bool IsCancelling);

/// <summary>The beginning of a job's message. Every part has a size limit, so that a page of jobs has one too.</summary>
/// <param name="ValueSize">The size of the whole value.</param>
public sealed record JobMessage(
    UnixMillis Timestamp,
    PriorityLane Lane,
    ReadOnlyMemory<byte>? Key,
    ReadOnlyMemory<byte>? Value,
    int ValueSize,
    IReadOnlyList<RecordHeader> Headers
)
{
    public const int MaxKeyBytes = 1024;
    public const int MaxValueBytes = 4096;
    public const int MaxHeaders = 32;
    public const int MaxHeaderBytes = 256;
}
