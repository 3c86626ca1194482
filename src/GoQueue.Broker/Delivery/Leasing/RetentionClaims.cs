using GoQueue.Broker.Delivery.Actions;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Tracing;
using GoQueue.Core;
using GoQueue.Partitions;
using GoQueue.Partitions.Cursors;
using GoQueue.Partitions.Jobs;

namespace GoQueue.Broker.Delivery.Leasing;

/// <summary>Tells retention and replacements which messages a delivery holds, and applies their stored decisions. Thread-safe.</summary>
/// <param name="polls">The lease requests in progress. Guarded by the gate.</param>
/// <param name="knowsLeases">See <see cref="ClaimedMessages.KnowsLeases"/>.</param>
internal sealed class RetentionClaims(DeliveryState state, IEnumerable<Poll> polls, Func<bool> knowsLeases) : IHeldMessages
{
    private readonly GroupLeases leases = state.Leases;
    private readonly MessageTransitions transitions = state.Transitions;

    public bool KnowsLeases => IsCurrent && knowsLeases();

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

    public Action<GroupCursor>? ClaimWaiting(List<Offset> messages, OffsetSet stored, Func<Offset, Successor> successorOf)
    {
        using Lock.Scope held = state.Gate.EnterScope();
        if (!IsCurrent || messages.Count == 0)
        {
            return null;
        }

        OffsetSet busy = OffsetSet.Of(
            leases
                .Leased()
                .Concat(leases.Rejected())
                .Concat(transitions.Pending.RangesOf(ChangeKinds.All))
                .Where(one => one.First <= messages[^1] && messages[0] < one.End)
        );
        Predicate<Offset> isHeld = message => busy.Contains(message, out _) || stored.Contains(message, out _);
        messages.FindAll(isHeld).ForEach(message => state.Runs.Supersede(message, successorOf(message)));
        messages.RemoveAll(isHeld);
        PendingChange claim = new(ChangeKinds.Claimed, MessageRun.Of(messages));
        if (messages.Count == 0 || transitions.TryClaim(claim) is not null)
        {
            return null;
        }

        // A successor must not overtake the earlier messages of its key.
        foreach (Offset message in messages.Where(one => !leases.IsOrdered && !successorOf(one).Offset.IsNone))
        {
            state.Marks!.Places.Add(message, successorOf(message).Offset);
        }

        return cursor => state.Tasks.Observe(EndAsync(claim, cursor, state.Partition.Loop.EndOffset), "ending replaced runs");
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

    /// <summary>Adopts the settlements that followed the cursor from which the delivery was loaded. Runs on the partition loop.</summary>
    public bool CatchUp(GroupCursor loaded, PartitionState stored)
    {
        if (stored.Cursors.TryGet(state.Group, out GroupCursor? cursor))
        {
            IEnumerable<FailedMessages> changed = loaded.Failures.Where(run =>
                cursor.CountUnsettledOffsets(new(run.First, run.End)) < run.End - run.First
            );
            Adopt(cursor, OffsetSet.Of(changed.Select(static run => new OffsetRange(run.First, run.End))), []);
        }

        return cursor is not null;
    }

    public void Release()
    {
        using Lock.Scope held = state.Gate.EnterScope();
        transitions.IsClaimed = false;
        state.Wake();
    }

    /// <summary>A settlement releases the key of its message, so polls must not see it before the commit.</summary>
    private async Task EndAsync(PendingChange claim, GroupCursor cursor, Offset logEnd)
    {
        using DeliveryUsage.Pin pin = state.Usage.Hold();
        await state.Partition.WaitUntilCommittedAsync(logEnd, DeliveryState.MaxWait, CancellationToken.None);
        while (IsCurrent && !state.Partition.Loop.HasEnded && state.Partition.HighWatermark < logEnd)
        {
            await Task.Delay(JobMarks.Recheck, state.Services.Time, CancellationToken.None);
        }

        using Lock.Scope held = state.Gate.EnterScope();
        transitions.Adopt(cursor, logEnd, []);
        transitions.Unclaim(claim, []);
        leases.PassTo(state.Lanes is null ? cursor.SkipSettled(leases.Next) : leases.Next);
        claim
            .Runs.FindAll(run => IsCurrent && cursor.IsSettled(run.First))
            .ForEach(run => state.Tracer.Failed(TraceStep.Discarded, run, JobEnd.Replaced));
    }
}
