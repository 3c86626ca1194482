using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Broker.Delivery.Leasing;

/// <summary>Tells retention which messages a delivery holds, and applies the decisions that retention has stored. Thread-safe.</summary>
/// <param name="polls">The lease requests in progress. Guarded by the gate.</param>
/// <param name="knowsLeases">See <see cref="ClaimedMessages.KnowsLeases"/>.</param>
internal sealed class RetentionClaims(DeliveryState state, IEnumerable<Poll> polls, Func<bool> knowsLeases) : IHeldMessages
{
    private readonly GroupLeases leases = state.Leases;
    private readonly MessageTransitions transitions = state.Transitions;

    private bool IsCurrent => state.Leadership == state.Partition.LeadingEpoch;

    public IEnumerable<OffsetRange> Unsettled()
    {
        using Lock.Scope held = state.Gate.EnterScope();
        return [.. leases.Leased(), .. Ending()];
    }

    /// <summary>Returns the messages whose lease has ended, and whose failure, dead letter or transaction is not stored yet.</summary>
    public IEnumerable<OffsetRange> Ending()
    {
        using Lock.Scope held = state.Gate.EnterScope();
        return [.. leases.Rejected(), .. transitions.Pending.RangesOf(ChangeKinds.Holding & ~ChangeKinds.Acknowledging)];
    }

    public ClaimedMessages? Claim(Offset revokedBelow)
    {
        using Lock.Scope held = state.Gate.EnterScope();
        if (!IsCurrent)
        {
            return null;
        }

        transitions.IsClaimed = true;

        // The leases of an exclusive group never expire, but they are void once the group has no members.
        if (leases.InFlight > 0 && !polls.Any() && state.Services.IsVacant(state.Group))
        {
            transitions.ReturnLeases();
        }

        OffsetRange[] revoked = transitions.Revoke(revokedBelow);
        return new ClaimedMessages(
            [
                .. leases.Leased(),
                .. leases.Rejected(),
                .. transitions.Pending.RangesOf(ChangeKinds.All),
                .. polls.SelectMany(static poll => poll.Dropped.Expired, static (_, run) => run.Range),
            ],
            revoked,
            knowsLeases()
        );
    }

    /// <summary>The messages stay in their queues. The poll that reaches one finds it in the marks.</summary>
    public void Adopt(GroupCursor cursor, OffsetSet ended, IReadOnlyList<FailedMessages> rejected)
    {
        using Lock.Scope held = state.Gate.EnterScope();
        if (!IsCurrent)
        {
            return;
        }

        transitions.Adopt(cursor, state.Partition.LogEnd, []);
        foreach (FailedMessages run in rejected)
        {
            transitions.Reject(run);
        }

        leases.EndBackoffs(ended);
        leases.Keys?.Release(ended);
        leases.PassTo(state.Lanes is null ? cursor.SkipSettled(leases.Next) : leases.Next);
    }

    public void Release()
    {
        using Lock.Scope held = state.Gate.EnterScope();
        transitions.IsClaimed = false;
        state.Wake();
    }
}
