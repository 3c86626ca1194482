using GoQueue.Core;

namespace GoQueue.Broker.Groups;

/// <summary>A group's place in one partition.</summary>
/// <param name="Member">Who reads it; null: nobody, or everybody.</param>
/// <param name="Committed">Everything before it is done; none when the group has not read here, or nobody can say now.</param>
/// <param name="End">Behind the last message, or where the group stands when that is further.</param>
/// <param name="Lag">Messages that are not done, those leased now among them.</param>
/// <param name="LagMillis">Age of the oldest of them.</param>
/// <param name="InFlight">Leased now.</param>
/// <param name="Error">Why the figures are missing.</param>
public sealed record GroupPartition(string Topic, TopicPartition Partition, string? Member, Offset Committed, Offset End, long Lag, long LagMillis, int InFlight, Error Error)
{
    /// <summary>As <see cref="Committed"/>, but behind the last message when the group would get none of those that follow.</summary>
    public Offset Done => Lag == 0 && !Committed.IsNone ? Offset.Max(Committed, End) : Committed;

    /// <summary>Why messages that the group gave up are not among the dead letters yet; null when none waits for that. They stay in the partition and are tried again.</summary>
    public string? DeadLetterError { get; init; }

    /// <summary>Where the group starts if it has no committed offset. None when the leader did not respond.</summary>
    public Offset Start { get; init; } = Offset.None;

    /// <summary>An open transaction may move the position.</summary>
    public bool IsUndecided { get; init; }
}
