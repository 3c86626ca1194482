namespace GoQueue.Metadata.Quorum;

/// <summary>A member's role in the quorum.</summary>
public enum QuorumRole : byte
{
    /// <summary>Receives the log, but does not vote or count towards a majority.</summary>
    Learner = 0,

    /// <summary>Votes and counts towards a majority.</summary>
    Voter = 1,
}
