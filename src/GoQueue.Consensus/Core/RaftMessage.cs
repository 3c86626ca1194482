namespace GoQueue.Consensus.Core;

/// <summary>
/// A message between quorum members; a closed hierarchy. For the wire format, see docs/internals/protocols/raft-messages.md.
/// </summary>
/// <param name="Term">The sender's term. In a pre-vote, the term that the sender would start.</param>
internal abstract record RaftMessage(long Term)
{
    /// <summary>Asks whether the receiver would grant a vote, without changing any state (Raft thesis, section 9.6).</summary>
    public sealed record PreVote(long Term, long LastIndex, long LastTerm) : RaftMessage(Term);

    /// <param name="Term">The request's term if granted; otherwise the responder's term.</param>
    public sealed record PreVoteReply(long Term, bool IsGranted) : RaftMessage(Term);

    /// <param name="IsTransfer">True if the leader requested this election to transfer leadership.</param>
    public sealed record Vote(long Term, long LastIndex, long LastTerm, bool IsTransfer) : RaftMessage(Term);

    public sealed record VoteReply(long Term, bool IsGranted) : RaftMessage(Term);

    public sealed record Append(long Term, long PreviousIndex, long PreviousTerm, long Commit, IReadOnlyList<RaftEntry> Entries)
        : RaftMessage(Term);

    /// <summary>The follower's log matches the leader's and is flushed up to <paramref name="Match"/>.</summary>
    /// <param name="IsCounted">
    /// False if the sender has lost its right to vote. It stores the entries, but they do not count towards a commit.
    /// </param>
    public sealed record AppendAccepted(long Term, long Match, bool IsCounted) : RaftMessage(Term);

    /// <summary>
    /// The follower lacks the entry that precedes those sent. The logs can match at most up to <paramref name="HintIndex"/>.
    /// </summary>
    public sealed record AppendRejected(long Term, long PreviousIndex, long HintIndex, long HintTerm) : RaftMessage(Term);

    /// <param name="Round">The sequence number of the leadership confirmation round.</param>
    /// <param name="Commit">The commit index, capped at the receiver's match index.</param>
    public sealed record Heartbeat(long Term, long Round, long Commit) : RaftMessage(Term);

    public sealed record HeartbeatAck(long Term, long Round, bool IsCounted) : RaftMessage(Term);

    /// <param name="TotalBytes">The size of the whole snapshot.</param>
    /// <param name="TotalChecksum">CRC-32C of the whole snapshot.</param>
    /// <param name="Checksum">CRC-32C of <paramref name="Data"/>.</param>
    public sealed record SnapshotChunk(
        long Term,
        long Index,
        long IndexTerm,
        long TotalBytes,
        uint TotalChecksum,
        long Position,
        uint Checksum,
        ReadOnlyMemory<byte> Data
    ) : RaftMessage(Term);

    /// <summary>Reports how much of a snapshot the member has received.</summary>
    /// <param name="Match">0 while the snapshot is incomplete; afterwards as in <see cref="AppendAccepted"/>.</param>
    public sealed record SnapshotAck(long Term, long Index, long NextPosition, long Match, bool IsCounted) : RaftMessage(Term);

    /// <summary>Asks the target of a leadership transfer to start an election immediately (Raft thesis, section 3.10).</summary>
    public sealed record TimeoutNow(long Term) : RaftMessage(Term);
}
