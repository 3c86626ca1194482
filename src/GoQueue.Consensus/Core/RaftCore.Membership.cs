using GoQueue.Core;
using GoQueue.Metadata.Quorum;

namespace GoQueue.Consensus.Core;

/// <content>Membership changes and leadership transfer (Raft paper, section 6; thesis, sections 3.10, 4.1 and 4.2).</content>
internal sealed partial class RaftCore
{
    private Transferring? transfer;

    /// <summary>The target of the leadership transfer in progress; null if there is none.</summary>
    public MemberId? TransferTarget => transfer?.Target;

    /// <summary>
    /// Returns null if the membership change is allowed now, or else the error. Changes run one at a time, and only after the leader has
    /// committed an entry in its term. Until then a previous leader's change may still be pending, and two concurrent changes can produce
    /// disjoint majorities (Raft thesis, section 4.1, and the erratum of July 2015).
    /// </summary>
    public Error? Check(MembershipChange change)
    {
        if (ProposalError is { } refused)
        {
            return refused;
        }

        if (!Configuration.With(change).TryGet(out RaftConfiguration? changed, out Error error))
        {
            return error;
        }

        if (changed == Configuration && configurations[^1].Index <= Commit)
        {
            return null;
        }

        if (configurations[^1].Index > Commit && !Has(RaftFaults.ChangeBeforeDecided))
        {
            return new Error(ErrorCode.PreconditionFailed, "another quorum membership change is in progress; retry when it has completed");
        }

        if (Commit < termStart && !Has(RaftFaults.ChangeBeforeDecided))
        {
            return new Error(ErrorCode.MetadataUnavailable, "the leader has not committed an entry in its term yet; retry");
        }

        if (
            change is MembershipChange.Promote promote
            && ProgressOf(new MemberId(promote.Node, promote.Incarnation)) is { } peer
            && !IsCaughtUp(peer)
        )
        {
            return new Error(
                ErrorCode.PreconditionFailed,
                $"node {promote.Node} has replicated the log up to entry {peer.Match} of {Log.LastIndex}; it can become a voter when "
                    + "it has caught up"
            );
        }

        return null;
    }

    private void OnChange(MembershipChange change)
    {
        if (Check(change) is not null)
        {
            return; // A peer that was caught up when the host checked has since been unresponsive for too long.
        }

        RaftConfiguration changed = Configuration.With(change).Value;
        if (changed == Configuration)
        {
            return;
        }

        List<MemberProgress> removed = peers.FindAll(peer => !changed.IsMember(peer.Id));
        List<RaftEntry> entry = [new(Log.LastIndex + 1, Term, RaftEntryKind.Configuration, changed.ToBytes())];
        AppendOwn(entry);
        foreach (MemberProgress gone in removed)
        {
            SendEntries(gone); // Best effort: this last message informs the member of its removal.
        }

        AlignPeers();
        foreach (MemberProgress peer in peers)
        {
            SendEntries(peer);
        }
    }

    /// <summary>Steps down once the leader's own removal is committed, and transfers leadership to the most up-to-date voter.</summary>
    private void StepDownWhenRemoved()
    {
        if (Role != RaftRole.Leader || Configuration.IsVoter(Self) || configurations[^1].Index > Commit)
        {
            return;
        }

        MemberProgress? heir = null;
        foreach (MemberProgress peer in peers)
        {
            heir = peer.IsVoter && peer.IsCounted && peer.Match > (heir?.Match ?? 0) ? peer : heir;
        }

        if (heir is not null)
        {
            Send(heir.Id, new RaftMessage.TimeoutNow(Term));
        }

        BecomeFollower(Term, null);
    }

    private void OnTransfer(MemberId target)
    {
        if (
            Role != RaftRole.Leader
            || peers.Find(peer => peer.Id == target) is not { IsVoter: true, IsCounted: true } heir
            || transfer?.Target == target
        )
        {
            return;
        }

        transfer = new Transferring(target, now + Timeouts.Max);
        HandOverWhenReady(heir);
        SendEntries(heir);
    }

    /// <summary>
    /// Asks the transfer target to start an election once it has the whole log. This invalidates the lease, because the target may win
    /// before the lease expires.
    /// </summary>
    private void HandOverWhenReady(MemberProgress peer)
    {
        if (transfer is { IsSent: false } handOver && handOver.Target == peer.Id && peer.Match == Log.LastIndex)
        {
            transfer = handOver with { IsSent = true };
            leaseUntil = TimeSpan.MinValue;
            isLeaseVoid = true;
            Send(peer.Id, new RaftMessage.TimeoutNow(Term));
        }
    }

    private sealed record Transferring(MemberId Target, TimeSpan Until, bool IsSent = false);
}
