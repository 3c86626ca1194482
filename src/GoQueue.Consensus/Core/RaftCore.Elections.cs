using GoQueue.Core;
using GoQueue.Metadata.Quorum;

namespace GoQueue.Consensus.Core;

/// <content>Leader election: pre-votes, votes and detection of a lost leader (Raft paper, section 5.2; thesis, sections 3.10 and
/// 9.6).</content>
internal sealed partial class RaftCore
{
    /// <summary>
    /// The number of fast pre-vote attempts after the connection to the leader breaks. The normal election timeout applies afterwards.
    /// </summary>
    private const int MaxQuickTries = 10;

    private readonly Dictionary<MemberId, bool> votes = []; // Only counted, never enumerated.
    private readonly Func<NodeId, bool> mayVoteFor;
    private readonly Func<long> firstUnusedTerm;
    private TimeSpan electionDeadline;
    private TimeSpan lastLeaderContact = TimeSpan.MinValue;

    /// <summary>The leader whose connection broke, and its term.</summary>
    private (MemberId Leader, long Term)? lostLeader;
    private int quickTries;
    private bool abstains;

    /// <summary>
    /// True if this member may start an election: it is a voter, or was one before a change that is not known to be committed. In the
    /// second case it may have the only log that the others can vote for, so excluding it could prevent any election (Raft thesis, section
    /// 4.2.2).
    /// </summary>
    private bool MayCampaign =>
        mayVote
        && (!abstains || Configuration.IsSoleVoter(Self))
        && installing is null
        && (Configuration.IsVoter(Self) || (configurations[^1].Index > Commit && ConfigurationAt(Commit).IsVoter(Self)));

    private int VotesNeeded => Configuration.Majority - (Has(RaftFaults.LeadWithoutMajority) ? 1 : 0);

    private bool HasLostLeader => lostLeader is { } lost && lost.Term == Term;

    private void OnElectionTimeout()
    {
        if (!MayCampaign)
        {
            electionDeadline = now + Timeouts.Draw();
            if (Role != RaftRole.Follower || (Leader is not null && !HasLiveLeader))
            {
                BecomeFollower(Term, null);
            }

            return;
        }

        StartPreVote();
    }

    private void StartPreVote()
    {
        Role = RaftRole.PreCandidate;
        Leader = null;
        votes.Clear();
        votes[Self] = true;
        electionDeadline = now + (IsQuick() ? Timeouts.Draw(options.LinkLossDelay, options.LinkLossDelay * 3) : Timeouts.Draw());
        if (Configuration.IsSoleVoter(Self))
        {
            StartElection(isTransfer: false);
            return;
        }

        SendToVoters(new RaftMessage.PreVote(Term + 1, Log.LastIndex, Log.LastTerm));
    }

    /// <summary>
    /// Returns true, for a limited number of attempts, if the election should be retried early because the leader's connection broke.
    /// </summary>
    private bool IsQuick() => HasLostLeader && quickTries++ < MaxQuickTries;

    private void StartElection(bool isTransfer)
    {
        bool isQuick = HasLostLeader || isTransfer;
        Role = RaftRole.Candidate;
        Leader = null;
        hard = new HardState(Math.Max(Term + 1, firstUnusedTerm()), Self);
        if (lostLeader is { } lost)
        {
            lostLeader = lost with { Term = Term }; // The leader counts as lost until a new one is elected.
        }

        votes.Clear();
        votes[Self] = true;
        electionDeadline = now + (isQuick ? Timeouts.Draw(options.LinkLossDelay * 3, Timeouts.Min) : Timeouts.Draw());
        if (Configuration.IsSoleVoter(Self))
        {
            BecomeLeader();
            return;
        }

        SendToVoters(new RaftMessage.Vote(Term, Log.LastIndex, Log.LastTerm, isTransfer));
    }

    private void SendToVoters(RaftMessage query)
    {
        foreach (QuorumMember voter in Configuration.Voters)
        {
            if (MemberId.Of(voter) != Self)
            {
                Send(MemberId.Of(voter), query);
            }
        }
    }

    private void OnPreVote(MemberId from, RaftMessage.PreVote ask)
    {
        if (!mayVote)
        {
            return;
        }

        bool isNewer = ask.Term > Term || (ask.Term == Term && Leader is null && (hard.Vote is null || hard.Vote == from));
        bool isGranted = isNewer && IsUpToDate(ask.LastIndex, ask.LastTerm) && mayVoteFor(from.Node) && !HasLiveLeader;
        Send(from, new RaftMessage.PreVoteReply(isGranted ? ask.Term : Term, isGranted));
    }

    private void OnPreVoteReply(MemberId from, RaftMessage.PreVoteReply reply)
    {
        if (!reply.IsGranted && reply.Term > Term)
        {
            BecomeFollower(reply.Term, null);
            return;
        }

        if (Role == RaftRole.PreCandidate && (!reply.IsGranted || reply.Term == Term + 1))
        {
            votes[from] = reply.IsGranted;
            if (CountVotes(true) >= VotesNeeded)
            {
                StartElection(isTransfer: false);
            }
        }
    }

    private void OnVote(MemberId from, RaftMessage.Vote ask)
    {
        if (ask.Term < Term)
        {
            Send(from, new RaftMessage.VoteReply(Term, false));
            return;
        }

        if (!mayVote || (ask.Term > Term && !ask.IsTransfer && HasLiveLeader))
        {
            return; // A removed or partly partitioned member must not disrupt the leader (Raft paper, section 6).
        }

        if (ask.Term > Term)
        {
            BecomeFollower(ask.Term, null);
        }

        bool isFree = hard.Vote == from || (hard.Vote is null && Leader is null);
        bool isGranted = isFree && IsUpToDate(ask.LastIndex, ask.LastTerm) && mayVoteFor(from.Node);
        if (isGranted)
        {
            hard = hard with { Vote = from };
            electionDeadline = now + Timeouts.Draw();
        }

        Send(from, new RaftMessage.VoteReply(Term, isGranted));
    }

    private void OnVoteReply(MemberId from, RaftMessage.VoteReply reply)
    {
        if (Role != RaftRole.Candidate || reply.Term != Term)
        {
            return;
        }

        votes[from] = reply.IsGranted;
        if (CountVotes(true) >= VotesNeeded)
        {
            BecomeLeader();
        }
        else if (CountVotes(false) >= Configuration.Majority)
        {
            Role = RaftRole.Follower; // Election lost; keep the current deadline.
        }
    }

    private int CountVotes(bool granted) =>
        Configuration.Voters.Count(voter => votes.TryGetValue(MemberId.Of(voter), out bool vote) && vote == granted);

    /// <summary>Compares a candidate's log with this one by last term, then by length (Raft paper, section 5.4.1).</summary>
    private bool IsUpToDate(long lastIndex, long lastTerm) =>
        lastTerm > Log.LastTerm || (lastTerm == Log.LastTerm && lastIndex >= Log.LastIndex);

    /// <summary>True if a known leader made contact within the minimum election timeout and its connection has not broken since.</summary>
    private bool HasLiveLeader =>
        Role == RaftRole.Leader || (Leader is not null && !HasLostLeader && now - lastLeaderContact < Timeouts.Min);

    private void OnLinkLost(MemberId peer)
    {
        if (options.LeaseReads || Role == RaftRole.Leader || Leader != peer)
        {
            return;
        }

        lostLeader = (peer, Term);
        quickTries = 0;
        TimeSpan soon = now + Timeouts.Draw(TimeSpan.Zero, options.LinkLossDelay);
        electionDeadline = soon < electionDeadline ? soon : electionDeadline;
    }

    private void OnAbstain(bool value)
    {
        abstains = value;
        if (abstains && Role != RaftRole.Follower && !Configuration.IsSoleVoter(Self))
        {
            BecomeFollower(Term, null);
        }
    }

    private void OnTimeoutNow(MemberId from, RaftMessage.TimeoutNow handOver)
    {
        if (handOver.Term == Term && Leader == from && MayCampaign)
        {
            StartElection(isTransfer: true);
        }
    }

    /// <summary>Records a message from the current term's leader and resets the election timer.</summary>
    private void RecordLeaderContact(MemberId from)
    {
        if (Leader != from || Role != RaftRole.Follower)
        {
            BecomeFollower(Term, from);
        }

        lostLeader = null;
        lastLeaderContact = now;
        electionDeadline = now + Timeouts.Draw();
    }

    private void BecomeFollower(long term, MemberId? leader)
    {
        if (term > Term)
        {
            hard = new HardState(term, null);
        }

        if (Role == RaftRole.Leader)
        {
            StopLeading();
            electionDeadline = now + Timeouts.Draw();
        }

        if (leader is not null)
        {
            lostLeader = null;
            lastLeaderContact = now;
        }
        else if (lostLeader is { } lost)
        {
            lostLeader = lost with { Term = Term };
        }

        Role = RaftRole.Follower;
        Leader = leader;
        verified = 0;
        acknowledged = 0;
        votes.Clear();
        assembling = null;
    }
}
