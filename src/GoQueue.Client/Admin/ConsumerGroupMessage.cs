namespace GoQueue.Client;

/// <summary>The delivery state of a message in a consumer group.</summary>
public enum ConsumerGroupMessageState
{
    /// <summary>The group has not read this partition.</summary>
    NotRead,

    /// <summary>The message awaits its first delivery.</summary>
    Waiting,

    /// <summary>The message is in flight: it is leased to a consumer.</summary>
    InWork,

    /// <summary>The message failed and awaits redelivery.</summary>
    Retrying,

    /// <summary>The group has passed the message; see <see cref="ConsumerGroupMessage.Outcome"/>.</summary>
    Done,

    /// <summary>The group has not settled the message, but it is expired, removed, aborted or redriven to another group.</summary>
    Skipped,
}

/// <summary>The delivery status of a message in one consumer group.</summary>
/// <param name="State">The delivery state.</param>
/// <param name="Consumer">
/// The self-reported name of the consumer that holds the lease. Null if there is no lease or the consumer has no name.
/// </param>
/// <param name="Attempt">The current attempt or, for a message that awaits redelivery, the number of failures so far.</param>
/// <param name="LeaseLeft">The remaining lease time. Null if the lease lasts as long as the consumer owns the partition.</param>
/// <param name="RetryAt">When the message will be redelivered.</param>
public sealed record ConsumerGroupMessage(
    ConsumerGroupMessageState State,
    string? Consumer,
    int Attempt,
    TimeSpan? LeaseLeft,
    DateTimeOffset? RetryAt
)
{
    /// <summary>
    /// For a done message: <c>acked</c>, <c>dead-lettered</c>, <c>discarded</c>, <c>cancelled</c>, <c>redriven</c>,
    /// <c>skipped</c> (by an offset reset), <c>replayed</c> (passed again after an offset reset, with no later trace) or <c>unknown</c>.
    /// Without a trace the outcome is unknown: the message may also have been purged, or may precede the group's start
    /// position. Null in other states, and from an older broker.
    /// </summary>
    public string? Outcome { get; init; }

    /// <summary>When an offset reset skipped the message. Null if no reset did, or if no node still has a record of the reset.</summary>
    public DateTimeOffset? SkippedAt { get; init; }

    /// <summary>The user or client address that requested the reset, or null if unknown.</summary>
    public string? SkippedBy { get; init; }

    /// <summary>Whether a consumer has postponed a retrying message without a failure. As a job, it is delayed.</summary>
    public bool IsSnoozed { get; init; }

    /// <summary>Whether the message is not in flight and does not match the group's current filter.</summary>
    public bool IsFiltered { get; init; }

    /// <summary>Whether the message is done and an earlier filter may have skipped it, so that its delivery is unknown.</summary>
    public bool IsBeforeFilterChange { get; init; }

    /// <inheritdoc cref="ConsumerGroupPosition.ThrottledBy"/>
    public string? ThrottledBy { get; init; }
}
