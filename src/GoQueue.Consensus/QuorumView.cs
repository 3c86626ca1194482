using GoQueue.Consensus.Core;
using GoQueue.Metadata.Quorum;

namespace GoQueue.Consensus;

/// <summary>Describes the quorum's members as this node sees them.</summary>
internal static class QuorumView
{
    public static QuorumStatus StatusOf(StatusFacts facts, TimeSpan now) =>
        new()
        {
            Sequence = facts.Sequence,
            Leader = facts.Leader?.Node,
            IsLeader = facts.MayAct && now < facts.LeaseUntil,
            Term = facts.Term,
            CommitIndex = facts.Commit,
            AppliedIndex = facts.Applied,
            Members =
            [
                .. facts.Members.Select(member => new QuorumMemberStatus(
                    member.Member,
                    member.Role,
                    member.Match,
                    member.LastContact is { } at
                        ? now > at
                            ? now - at
                            : TimeSpan.Zero
                        : null,
                    member.IsCaughtUp
                )),
            ],
        };

    public static MemberFacts FactsOf(IRaftCore core, MemberId self, QuorumMember member, TimeSpan at)
    {
        MemberId id = MemberId.Of(member);
        QuorumRole role = core.Configuration.IsVoter(id) ? QuorumRole.Voter : QuorumRole.Learner;
        if (id == self)
        {
            bool isLeader = core.Role == RaftRole.Leader;
            return new MemberFacts(member, role, core.Durable, isLeader ? at : null, isLeader);
        }

        return core.ProgressOf(id) is { } progress
            ? new MemberFacts(member, role, progress.Match, progress.LastContact, core.IsCaughtUp(progress))
            : new MemberFacts(member, role, null, null, false);
    }
}
