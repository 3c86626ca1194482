namespace GoQueue.Consensus;

/// <summary>Deliberate bugs that prove that the simulator detects them. Only test processes can enable them (ADR 0015).</summary>
[Flags]
internal enum RaftFaults
{
    None = 0,

    /// <summary>Grants a vote before it is durable, so after a crash the member may vote twice in one term.</summary>
    VoteWithoutFlushing = 1,

    /// <summary>Commits entries of older terms by counting their replicas (Raft paper, figure 8).</summary>
    CommitOlderTermByCounting = 2,

    /// <summary>A leader that was confirmed once serves reads indefinitely without reconfirming its leadership.</summary>
    SkipReadIndexCheckAfterPause = 4,

    /// <summary>Acknowledges and counts entries before they are flushed.</summary>
    CountBeforeFlush = 8,

    /// <summary>Elections and pre-votes are won with one vote fewer than a majority (M1).</summary>
    LeadWithoutMajority = 16,

    /// <summary>A leader starts a membership change before the previous one commits, which can produce disjoint majorities (M7).</summary>
    ChangeBeforeDecided = 32,

    /// <summary>
    /// A leader counts by the last committed configuration instead of the latest one, so a removed voter still counts and an added voter
    /// does not (M7).
    /// </summary>
    CountByDecidedMembers = 64,
}
