using GoQueue.Core;

namespace GoQueue.Replication;

/// <content>
/// ISR changes (R5, R6, R9). At most one is in flight. A replica being added counts as soon as the leader decides to propose it (R3).
/// <code>
/// none ---a follower may join, or lags---> wanted ---taken by the host---> proposed
/// proposed ---rejected, and no earlier attempt is in doubt---> none (next proposal after a backoff)
/// proposed ---outcome unknown---> in doubt: retried after a backoff; its base epoch lets it commit at most once
/// in doubt ---rejected---> in doubt: the committed ISR is now proposed, which resolves the doubt by raising the epoch
/// any ---a view with a higher partition epoch---> none
/// </code>
/// A rejection does not resolve the doubt. The original may have committed with its response lost, so that the retry fails on the raised
/// epoch before the new view arrives. Ignoring the new member then would commit records that not every electable replica has.
/// </content>
public sealed partial class PartitionReplica
{
    private InSyncProposal? pending; // the change that counts toward the high watermark
    private InSyncProposal? proposing; // what is sent: that change, or the committed ISR to resolve a doubt
    private NodeId? joining;
    private bool isProposalTaken;
    private bool isInDoubt;
    private TimeSpan proposeNotBefore = TimeSpan.MinValue;

    /// <summary>A proposal waits for <see cref="TakeProposal"/>.</summary>
    public bool HasProposal => proposing is not null && !isProposalTaken;

    /// <summary>The undecided ISR change, if any. A replica that it adds already counts (R3).</summary>
    public InSyncProposal? PendingProposal => pending;

    /// <summary>
    /// Returns the proposal to submit to the metadata quorum, or null. The caller must report its outcome to <see cref="ProposalEnded"/>,
    /// as unknown after a timeout if necessary.
    /// </summary>
    public InSyncProposal? TakeProposal()
    {
        if (!HasProposal)
        {
            return null;
        }

        isProposalTaken = true;
        return proposing;
    }

    /// <summary>
    /// Records a proposal's outcome. Returns true if the high watermark or log start advanced, which a rejected expansion can allow.
    /// </summary>
    public bool ProposalEnded(InSyncProposal proposal, ProposalOutcome outcome, TimeSpan now)
    {
        if (!ReferenceEquals(proposing, proposal))
        {
            return false; // a newer view or leadership has settled it
        }

        proposeNotBefore = now + options.ProposalRetry;
        switch (outcome)
        {
            case ProposalOutcome.Accepted:
                isInDoubt = true; // until the new view arrives
                return false;

            case ProposalOutcome.Unknown:
                isInDoubt = true;
                return false;

            default:
                if (isInDoubt)
                {
                    proposing = Draft(with: null, without: null);
                    return false;
                }

                ForgetProposal();
                return AdvanceAsLeader(now);
        }
    }

    private void ForgetProposal()
    {
        pending = null;
        proposing = null;
        joining = null;
        isProposalTaken = false;
        isInDoubt = false;
    }

    private void RetryProposal(TimeSpan now)
    {
        if (proposing is not null && isProposalTaken && isInDoubt && now >= proposeNotBefore)
        {
            isProposalTaken = false;
        }
    }

    /// <summary>Proposes adding a follower to the ISR, based only on its progress in its current broker epoch (R5, R6).</summary>
    private void ProposeExpansion(FollowerProgress fetching, TimeSpan now)
    {
        if (pending is not null || now < proposeNotBefore)
        {
            return;
        }

        if (!options.Has(DeliberateBugs.CountStaleBrokerEpoch))
        {
            ProposeIfInSync(fetching);
            return;
        }

        foreach (FollowerProgress any in followers)
        {
            ProposeIfInSync(any);
        }
    }

    /// <summary>
    /// Proposes adding caught-up followers without waiting for a fetch, since they send no new position. They may have caught up during
    /// another proposal or while fenced. Their progress remains valid, and the lag window covers liveness.
    /// </summary>
    private void ProposeCaughtUp(TimeSpan now)
    {
        if (now < proposeNotBefore)
        {
            return;
        }

        foreach (FollowerProgress follower in followers)
        {
            if (IsCaughtUp(follower, now))
            {
                ProposeIfInSync(follower);
            }
        }
    }

    private void ProposeIfInSync(FollowerProgress follower)
    {
        if (
            pending is null
            && !follower.View.IsInSync
            && MayJoin(follower)
            && follower.DurableEnd >= HighWatermark
            && follower.DurableEnd >= EpochStart
            && follower.PromisedStart >= LeastPromise
        )
        {
            joining = follower.Node;
            Want(Draft(with: follower, without: null));
        }
    }

    private bool MayJoin(FollowerProgress follower) =>
        follower.View.IsEligible
        && !follower.IsStuck
        && !follower.DurableEnd.IsNone
        && (follower.BrokerEpoch == follower.View.BrokerEpoch || options.Has(DeliberateBugs.CountStaleBrokerEpoch));

    private void ProposeShrink(TimeSpan now)
    {
        if (pending is not null || now < proposeNotBefore)
        {
            return;
        }

        foreach (FollowerProgress follower in followers)
        {
            if (follower.View.IsInSync && !IsCaughtUp(follower, now))
            {
                Want(Draft(with: null, without: now));
                return;
            }
        }
    }

    private void Want(InSyncProposal proposal)
    {
        pending = proposal;
        proposing = proposal;
        isProposalTaken = false;
        isInDoubt = false;
    }

    /// <param name="with">The follower to add, if any.</param>
    /// <param name="without">Removes the followers that are not caught up at this time; null keeps all.</param>
    private InSyncProposal Draft(FollowerProgress? with, TimeSpan? without)
    {
        List<InSyncMember> members = new(View.Replicas.Count);
        for (int index = 0; index < View.Replicas.Count; index++)
        {
            ReplicaView replica = View.Replicas[index];
            FollowerProgress? follower = Find(replica.Node);
            bool stays = replica.IsInSync && (follower is null || without is not { } now || IsCaughtUp(follower, now));
            if (stays || (with is not null && replica.Node == with.Node))
            {
                bool hasFetched = follower is { BrokerEpoch.IsNone: false } && !options.Has(DeliberateBugs.CountStaleBrokerEpoch);
                members.Add(new InSyncMember(replica.Node, hasFetched ? follower!.BrokerEpoch : replica.BrokerEpoch));
            }
        }

        return new InSyncProposal(Epoch, View.PartitionEpoch, members, IsExpansion: with is not null);
    }
}
