using GoQueue.Core;

namespace GoQueue.Broker.Retention;

/// <summary>The state of a partition leader in one retention pass.</summary>
/// <param name="Promised">The current start of the log.</param>
/// <param name="Expired">The start by age and size, within the limits of <c>keepUnsettled</c> and of pending dead letters.</param>
/// <param name="Settled">The start by <c>deleteSettledAfterMs</c>.</param>
internal sealed record RetentionInputs(Offset Promised, Offset HighWatermark, Offset Expired, Offset Settled)
{
    /// <summary>The messages below this offset are due for deletion.</summary>
    public Offset Due => Offset.Max(Promised, Offset.Min(HighWatermark, Offset.Max(Expired, Settled)));

    /// <summary>The groups that have unsettled messages below <see cref="Due"/>.</summary>
    public IReadOnlyList<GroupInputs> Groups { get; init; } = [];
}

/// <summary>One group's unsettled messages that are due for deletion.</summary>
/// <param name="Backlog">In offset order.</param>
/// <param name="End">The end of the examined part. The next pass continues there.</param>
internal sealed record GroupInputs(GroupId Group, RetentionRole Role, IReadOnlyList<DueMessages> Backlog, Offset End);

/// <summary>Consecutive offsets whose messages have the same state.</summary>
internal readonly record struct DueMessages(OffsetRange Range, DueState State, int Failures = 0);

internal enum DueState
{
    /// <summary>Neither held nor failed.</summary>
    Waiting,

    /// <summary>Waiting for a retry or for the end of a snooze.</summary>
    Failed,

    /// <summary>The TTL has elapsed.</summary>
    Expired,

    /// <summary>Filtered, compacted or redriven for another group.</summary>
    Hidden,

    /// <summary>Leased, in a transaction, or being settled.</summary>
    Held,

    /// <summary>Leased until this pass, which has stopped waiting.</summary>
    Revoked,

    /// <summary>Waiting for the dead-letter topic.</summary>
    Rejected,
}

/// <summary>What retention does for a group.</summary>
[Flags]
internal enum RetentionRole
{
    /// <summary>Retention only counts the group's losses.</summary>
    None = 0,

    /// <summary>Retention settles the messages that the group loses. Kafka groups, SQS queues and redrives keep their own offsets.</summary>
    Settles = 1,

    /// <summary>Retention waits for held messages, and dead-letters the failed ones.</summary>
    KeepsFailures = 2,

    /// <summary>Retention also dead-letters the messages whose TTL has elapsed.</summary>
    KeepsExpired = 4,
}
