using GoQueue.Core;

namespace GoQueue.Broker.Groups;

/// <summary>A group's committed offset and lag in one partition.</summary>
/// <param name="Member">The assigned member; null if the partition is unassigned or the group is shared.</param>
/// <param name="Committed">The committed offset; None if there is none or it is unavailable.</param>
/// <param name="End">The offset after the last message, or the committed offset if that is higher.</param>
/// <param name="Lag">The number of unsettled messages, including leased ones.</param>
/// <param name="LagMillis">The age of the oldest unsettled message.</param>
/// <param name="InFlight">The number of leased messages.</param>
/// <param name="Error">Why the values are unavailable, if they are.</param>
public sealed record GroupPartition(
    string Topic,
    TopicPartition Partition,
    string? Member,
    Offset Committed,
    Offset End,
    long Lag,
    long LagMillis,
    int InFlight,
    Error Error
)
{
    /// <summary>Like <see cref="Committed"/>, but the offset after the last message if the group has nothing left to receive.</summary>
    public Offset Done => Lag + Expired == 0 && !Committed.IsNone ? Offset.Max(Committed, End) : Committed;

    /// <summary>The error that currently blocks dead-lettering, or null. Blocked messages stay in the partition and are retried.</summary>
    public string? DeadLetterError { get; init; }

    /// <summary>Where the group starts if it has no committed offset. None when the leader did not respond.</summary>
    public Offset Start { get; init; } = Offset.None;

    /// <summary>An open transaction may move the position.</summary>
    public bool IsUndecided { get; init; }

    /// <summary>Unsettled messages whose TTL has expired. They are not part of <see cref="Lag"/>.</summary>
    public long Expired { get; init; }

    /// <summary>The number of messages that retention deleted before the group settled them.</summary>
    public long Lost { get; init; }

    /// <summary>Whether the lag is an upper bound, because the group's filter has not been evaluated for the whole backlog.</summary>
    public bool IsLagEstimate { get; init; }

    /// <summary>The limit that currently holds back messages.</summary>
    public DeliveryLimit Limit { get; init; }
}
