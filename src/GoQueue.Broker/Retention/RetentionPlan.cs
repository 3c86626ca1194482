using GoQueue.Core;

namespace GoQueue.Broker.Retention;

/// <summary>The decision of one retention pass (ADR 0100). It is a pure function of the inputs.</summary>
/// <param name="Start">The next start of the log. It takes effect once the records of the decisions are committed.</param>
/// <param name="Awaited">The groups that must settle or dead-letter a message before retention can delete it.</param>
/// <param name="PausedAt">The first offset that a further pass must examine, or None.</param>
internal sealed record RetentionPlan(Offset Start, IReadOnlyList<GroupDecision> Decisions, IReadOnlyList<GroupId> Awaited, Offset PausedAt)
{
    public static RetentionPlan Keep(Offset start) => new(start, [], [], Offset.None);

    public static RetentionPlan Of(RetentionInputs inputs)
    {
        Offset start = inputs.Due;
        List<GroupDecision> decisions = [];
        List<GroupId> awaited = [];
        foreach (GroupInputs group in inputs.Groups)
        {
            GroupDecision decision = new(group.Group, group.Backlog.ToLookup(messages => FateOf(messages.State, group.Role)));
            Offset? first = decision[Fate.Wait].Concat(decision[Fate.Reject]).Min(static one => (Offset?)one.Range.First);
            start = Offset.Min(start, Offset.Min(group.End, first ?? group.End));
            awaited.AddRange(first is null ? [] : [group.Group]);
            decisions.Add(decision);
        }

        // A group whose losses are only counted is examined again from the start of the log.
        Offset? pause = inputs
            .Groups.Where(group => group.End < inputs.Due && (group.Role.HasFlag(RetentionRole.Settles) || group.End == start))
            .Min(static group => (Offset?)group.End);
        return new(Offset.Max(inputs.Promised, start), decisions, awaited, pause ?? Offset.None);
    }

    public static Fate FateOf(DueState state, RetentionRole role) =>
        state switch
        {
            DueState.Held or DueState.Rejected => role.HasFlag(RetentionRole.KeepsFailures) ? Fate.Wait : Fate.Count,
            DueState.Failed or DueState.Revoked when role.HasFlag(RetentionRole.KeepsFailures) => Fate.Reject,
            DueState.Expired when role.HasFlag(RetentionRole.KeepsExpired) => Fate.Reject,
            DueState.Expired or DueState.Hidden => role.HasFlag(RetentionRole.Settles) ? Fate.Skip : Fate.Ignore,
            _ => role.HasFlag(RetentionRole.Settles) ? Fate.Lose : Fate.Count,
        };
}

/// <summary>One group's due messages by their fate, each in offset order.</summary>
internal sealed record GroupDecision(GroupId Group, ILookup<Fate, DueMessages> Messages)
{
    public IEnumerable<DueMessages> this[Fate fate] => Messages[fate];
}

internal enum Fate
{
    /// <summary>The log keeps the messages.</summary>
    Wait,

    /// <summary>A record rejects the messages. The log keeps them until they are dead-lettered.</summary>
    Reject,

    /// <summary>One batch settles the messages and counts them as lost.</summary>
    Lose,

    /// <summary>A record settles the messages, which the group would not have received.</summary>
    Skip,

    /// <summary>The messages count as lost when the start of the log passes them.</summary>
    Count,

    /// <summary>The group would not have received the messages.</summary>
    Ignore,
}
