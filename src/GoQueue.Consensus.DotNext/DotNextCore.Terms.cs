using DotNext.Net.Cluster;
using GoQueue.Consensus.Core;
using GoQueue.Core;

namespace GoQueue.Consensus.DotNext;

/// <content>Terms, votes, and who leads.</content>
internal sealed partial class DotNextCore
{
    /// <summary>The term whose first entry this member made: nobody else makes entries of it.</summary>
    private long leadingTerm = -1;
    private long termStart = long.MaxValue;
    private bool isCandidate;

    /// <summary>A won election whose first entry is not on the device yet.</summary>
    private TaskCompletionSource<long>? owedStart;
    private long owedTerm;

    public bool HasDecidedInTerm => Role == RaftRole.Leader && commit >= termStart;

    public Error? RefusesProposals => Role != RaftRole.Leader
        ? new Error(ErrorCode.NotController, $"node {Self} is not the leader of the metadata quorum")
        : transfer is not null ? new Error(ErrorCode.MetadataUnavailable,
            "a leadership transfer of the metadata quorum is in progress; retry") : null;

    /// <summary>A new term with this member's vote for itself.</summary>
    public Task<long> BeginCandidacyAsync() => AskAsync<long>(answer =>
    {
        long next = hard.Term + 1;
        isCandidate = true;
        isCandidacyVoid = !KnowsActiveMembers();
        followed = null;
        Save(new HardState(next, Self), () => answer.TrySetResult(next));
    });

    /// <summary>A vote is given once in a term: it goes only with the term.</summary>
    public Task RaiseTermAsync(long term) => AskAsync<long>(answer =>
    {
        if (term < hard.Term)
        {
            answer.SetResult(hard.Term);
            return;
        }

        isCandidate = false;
        followed = null;
        Save(new HardState(term, term > hard.Term ? null : hard.Vote), () => answer.TrySetResult(term));
    });

    /// <summary>A vote for a member that nobody here knows, or of a member that lost what it promised before, is not given.</summary>
    public Task VoteForAsync(ClusterMemberId id) => AskAsync<long>(answer =>
    {
        MemberId? member = configurations.SelectMany(entry => entry.Configuration.Members).Select(MemberId.Of).Cast<MemberId?>()
            .FirstOrDefault(candidate => MemberNames.IdOf(candidate!.Value) == id);
        if (member is null || !mayVote)
        {
            answer.SetException(new InvalidOperationException("cannot vote for an unknown member"));
            return;
        }

        Save(hard with { Vote = member }, () => answer.TrySetResult(hard.Term));
    });

    /// <summary>This member won the election of <paramref name="term"/>: the empty entry that makes everything before it countable.</summary>
    public Task<long> BeginTermAsync(long term, CancellationToken token) => AskAsync<long>(
        answer =>
        {
            if (term != hard.Term || isCandidacyVoid)
            {
                StandAside(); // a later term overtook it, or the votes were those of former members
                return;
            }

            owedStart = answer;
            owedTerm = term;
            BeginOwed();
        },
        token);

    private void BeginOwed()
    {
        if (owedStart is null || leadingTerm == hard.Term)
        {
            return;
        }

        if (hard.Vote != Self || hard.Term != owedTerm)
        {
            owedStart = null; // a later term overtook it
            return;
        }

        peers.Clear();
        leadingTerm = hard.Term;
        termStart = Log.LastIndex + 1;
        LeaseUntil = TimeSpan.MinValue;
        Append([new RaftEntry(termStart, hard.Term, RaftEntryKind.NoOp, default)]);
    }

    /// <summary>A sole voter needs nobody: it leads from its first step on, in a term of its own.</summary>
    private void BeginAlone()
    {
        if (!Active.IsSoleVoter(Self))
        {
            return;
        }

        Save(new HardState(hard.Term + 1, Self), static () => { });
        leadingTerm = hard.Term;
        termStart = Log.LastIndex + 1;
        Append([new RaftEntry(termStart, hard.Term, RaftEntryKind.NoOp, default)]);
    }

    private void LookAtLeadership()
    {
        bool wasLeader = Role == RaftRole.Leader;
        bool isLeader = leadingTerm == hard.Term && (Active.IsSoleVoter(Self) || IsElected());
        MemberId? seen = isLeader ? Self : SeenLeader();
        isCandidate &= seen is null;
        Role = isLeader ? RaftRole.Leader : isCandidate ? RaftRole.Candidate : RaftRole.Follower;
        Leader = seen;
        if (wasLeader && !isLeader)
        {
            LeaseUntil = TimeSpan.MinValue;
            RefuseReads();
        }
    }
}
