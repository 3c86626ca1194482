namespace GoQueue.Consensus.Core;

internal enum RaftRole : byte
{
    Follower = 0,

    /// <summary>The member is running a pre-vote and has not incremented its term.</summary>
    PreCandidate = 1,

    Candidate = 2,

    Leader = 3,
}
