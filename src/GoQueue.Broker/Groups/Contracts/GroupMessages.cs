using GoQueue.Core;

namespace GoQueue.Broker.Groups;

/// <summary>
/// A group's delivery state for an offset range, as seen by the partition leader. Unlisted messages await their first delivery.
/// </summary>
/// <param name="Start">The committed offset; None if the group has none.</param>
/// <param name="Known">The end of the range covered. Query again from here for more.</param>
/// <param name="Settled">The ranges settled out of order, sorted by offset.</param>
public sealed record GroupMessages(
    Offset Start,
    Offset Known,
    IReadOnlyList<OffsetRange> Settled,
    IReadOnlyList<InFlightMessages> InWork,
    IReadOnlyList<MessagesToRetry> ToRetry
)
{
    /// <summary>For a query of one message, whether the group's current filter rejects it.</summary>
    public bool IsFiltered { get; init; }

    /// <summary>For a query of one settled message, whether another filter may have applied, so that its delivery is unknown.</summary>
    public bool IsBeforeFilterChange { get; init; }

    /// <summary>For a query of one message, the limit that holds it back.</summary>
    public DeliveryLimit Limit { get; init; }

    /// <summary>For a query of one message, its state as a job. Unknown from a leader below format level 4.</summary>
    public JobState State { get; init; }

    /// <summary>The deliveries in <see cref="InWork"/> that are not known to have reached a client. Empty below format level 6.</summary>
    public IReadOnlyList<long> Unconfirmed { get; init; } = [];

    public bool IsDone(Offset message) => message < Start || Settled.Any(range => message >= range.First && message < range.End);
}

/// <summary>Consecutive messages leased to one consumer.</summary>
/// <param name="Attempt">1 for the first delivery.</param>
/// <param name="MillisLeft">The remaining lease time; -1 if the lease lasts as long as the assignment.</param>
/// <param name="Delivery">The delivery id in their <see cref="Receipt"/>.</param>
public readonly record struct InFlightMessages(OffsetRange Range, int Attempt, string Consumer, long MillisLeft, long Delivery);

/// <summary>Consecutive messages that have failed and are not settled.</summary>
/// <param name="RetryAt">The earliest redelivery time.</param>
public readonly record struct MessagesToRetry(OffsetRange Range, int Failures, UnixMillis RetryAt);
