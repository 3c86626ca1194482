using System.Diagnostics.CodeAnalysis;
using GoQueue.Core;
using GoQueue.Metadata.Quorum;

namespace GoQueue.Consensus.Core;

/// <content>The leader role: proposals, replication and the commit rule (Raft paper, sections 5.3 and 5.4).</content>
internal sealed partial class RaftCore
{
    /// <summary>The progress of all other members, sorted by node id. Preserved across membership changes.</summary>
    private readonly List<MemberProgress> peers = [];
    private TimeSpan heartbeatDue;
    private long termStart;

    /// <summary>The time without an acknowledgement after which in-flight entries are considered lost.</summary>
    private TimeSpan ResendAfter => options.HeartbeatInterval * 4 * Timeouts.Factor;

    /// <summary>The configuration used to commit entries: the latest one, as soon as it is in the log (Raft paper, section 6).</summary>
    private RaftConfiguration Counting => Has(RaftFaults.CountByDecidedMembers) ? ConfigurationAt(Commit) : Configuration;

    private TimeSpan LeaderDeadline =>
        // No peer needs heartbeats, and wake-ups are most of an idle node's work.
        peers.Count == 0
            ? heartbeatDue + Timeouts.Max
        : transfer is { } handOver && handOver.Until < heartbeatDue ? handOver.Until
        : heartbeatDue;

    /// <summary>
    /// True if the leader has committed an entry in its term and therefore knows all earlier commits (Raft paper, section 8).
    /// </summary>
    public bool HasCommittedInTerm => Role == RaftRole.Leader && (Commit >= termStart || Configuration.IsSoleVoter(Self));

    /// <summary>The error with which proposals are currently rejected; null if they are accepted.</summary>
    public Error? ProposalError =>
        Role != RaftRole.Leader ? new Error(ErrorCode.NotController, $"node {Self} is not the leader of the metadata quorum")
        : transfer is not null
            ? new Error(ErrorCode.MetadataUnavailable, "a leadership transfer of the metadata quorum is in progress; retry")
        : null;

    /// <summary>
    /// Returns a member's replication progress. Null if this node is not the leader, or if the id is its own or not a member's.
    /// </summary>
    public MemberProgress? ProgressOf(MemberId id) => Role == RaftRole.Leader ? peers.Find(peer => peer.Id == id) : null;

    /// <summary>Returns true if the member is alive and its lag is small enough for it to vote without delaying commits.</summary>
    public bool IsCaughtUp(MemberProgress peer) =>
        peer.IsCounted && peer.Match + options.PromoteLagEntries >= Log.LastIndex && now - peer.LastContact < Timeouts.Max;

    private void BecomeLeader()
    {
        Role = RaftRole.Leader;
        Leader = Self;
        lostLeader = null;
        votes.Clear();
        peers.Clear();
        AlignPeers();
        termStart = Log.LastIndex + 1;
        confirmedRound = round;
        leaseUntil = TimeSpan.MinValue;
        isLeaseVoid = false;
        AppendOwn([new RaftEntry(termStart, Term, RaftEntryKind.NoOp, default)]);
        SendHeartbeats();
        AdvanceCommit();
    }

    private void StopLeading()
    {
        peers.Clear();
        transfer = null;
        RejectReads();
    }

    /// <summary>Keeps one progress entry for each other member of the latest configuration.</summary>
    private void AlignPeers()
    {
        foreach (QuorumMember member in Counting.Members)
        {
            MemberId id = MemberId.Of(member);
            if (id == Self)
            {
                continue;
            }

            bool isVoter = Counting.IsVoter(id);
            if (peers.Find(peer => peer.Id == id) is { } known)
            {
                known.IsVoter = isVoter;
                continue;
            }

            MemberProgress added = new(member, isVoter)
            {
                LastContact = now,
                LastMovement = now,
                AcknowledgedRound = 0,
            };
            added.BecomeProbe(Log.LastIndex + 1);
            peers.Add(added);
        }

        peers.RemoveAll(peer => !Counting.IsMember(peer.Id));
        peers.Sort((one, other) => one.Id.CompareTo(other.Id));
    }

    /// <summary>Finds the member's match index again, because its disk may have been replaced with an older copy.</summary>
    private void OnLinkOpened(MemberId id)
    {
        if (ProgressOf(id) is { Match: > 0, State: not ProgressState.Snapshot } peer)
        {
            peer.Match = 0;
            peer.BecomeProbe(Log.LastIndex + 1);

            // A leader that was paused may have been replaced, and an older copy would not know that.
            if (HasLiveMajority())
            {
                SendEntries(peer);
            }
        }
    }

    private void OnLeaderTimer()
    {
        if (transfer is { } handOver && now >= handOver.Until)
        {
            transfer = null;
        }

        // The controller needs a lease. After a transfer has timed out, only a new term has one.
        bool hasLostLease = isLeaseVoid && transfer is null;
        if (now < heartbeatDue && !hasLostLease)
        {
            return;
        }

        if (hasLostLease || !HasLiveMajority())
        {
            BecomeFollower(Term, null); // Otherwise clients would wait on a leader that cannot commit (Raft thesis, section 6.2).
            return;
        }

        SendHeartbeats();
    }

    private bool HasLiveMajority()
    {
        int heard = Configuration.IsVoter(Self) ? 1 : 0;
        foreach (MemberProgress peer in peers)
        {
            heard += peer.IsVoter && now - peer.LastContact < Timeouts.Max ? 1 : 0;
        }

        return heard >= Configuration.Majority;
    }

    private void OnPropose(IReadOnlyList<ReadOnlyMemory<byte>> commands)
    {
        Invariant.Check(ProposalError is null, "only a leader that accepts proposals gets them");
        List<RaftEntry> entries = new(commands.Count);
        long index = Log.LastIndex;
        foreach (ReadOnlyMemory<byte> command in commands)
        {
            entries.Add(new RaftEntry(++index, Term, RaftEntryKind.Command, command));
        }

        AppendOwn(entries);
    }

    private void AppendOwn(List<RaftEntry> entries)
    {
        foreach (RaftEntry entry in entries)
        {
            Log.Append(entry);
            RecordConfiguration(entry);
        }

        effects.Add(new RaftEffect.AppendEntries(entries));
        foreach (MemberProgress peer in peers)
        {
            SendEntries(peer);
        }

        if (Has(RaftFaults.CountBeforeFlush))
        {
            AdvanceCommit();
        }
    }

    /// <summary>Sends as many entries as the member's in-flight limits allow.</summary>
    private void SendEntries(MemberProgress peer)
    {
        while (true)
        {
            bool isBlocked = peer.State switch
            {
                ProgressState.Probe => peer.IsProbeSent,
                ProgressState.Replicate => peer.InflightCount >= options.MaxInflightAppends
                    || peer.InflightBytes >= options.MaxInflightBytes,
                _ => true,
            };
            if (isBlocked)
            {
                return;
            }

            if (peer.Next <= Log.BaseIndex)
            {
                StartSnapshot(peer);
                return;
            }

            RaftEntry[] entries = Log.Slice(peer.Next, options.MaxAppendBytes, out int bytes);
            bool hasNews = entries.Length > 0 || peer.State == ProgressState.Probe || peer.SentCommit < Commit;
            if (!hasNews)
            {
                return;
            }

            SendAppend(peer, entries, bytes);
        }
    }

    private void SendAppend(MemberProgress peer, RaftEntry[] entries, int bytes)
    {
        long previous = peer.Next - 1;
        Send(peer.Id, new RaftMessage.Append(Term, previous, Log.TermAt(previous), Commit, entries));
        peer.SentCommit = Commit;
        if (peer.State == ProgressState.Probe)
        {
            peer.IsProbeSent = true;
        }
        else if (entries.Length > 0)
        {
            if (peer.InflightCount == 0)
            {
                peer.LastMovement = now;
            }

            peer.Next += entries.Length;
            peer.Sent(peer.Next - 1, bytes);
        }
    }

    private void OnAppendAccepted(MemberId from, RaftMessage.AppendAccepted accepted)
    {
        if (!TryRecordContact(from, accepted.Term, out MemberProgress? peer))
        {
            return;
        }

        peer.IsCounted = accepted.IsCounted;
        if (accepted.Match > Log.LastIndex)
        {
            return; // The member acknowledges entries that were never sent to it.
        }

        RecordMatch(peer, accepted.Match);
        AdvanceCommit();
        if (Role == RaftRole.Leader)
        {
            SendEntries(peer);
            HandOverWhenReady(peer);
        }
    }

    private void RecordMatch(MemberProgress peer, long match)
    {
        bool isNews = match > peer.Match;
        if (isNews)
        {
            peer.Match = match;
            peer.LastMovement = now;
        }

        peer.Acknowledged(match);
        if (peer.State == ProgressState.Probe && (isNews || match >= peer.Next - 1))
        {
            peer.BecomeReplicate();
        }

        peer.Next = Math.Max(peer.Next, peer.Match + 1);
    }

    private void OnAppendRejected(MemberId from, RaftMessage.AppendRejected rejected)
    {
        if (!TryRecordContact(from, rejected.Term, out MemberProgress? peer) || peer.State == ProgressState.Snapshot)
        {
            return;
        }

        bool isStale =
            peer.State == ProgressState.Replicate ? rejected.PreviousIndex <= peer.Match : rejected.PreviousIndex != peer.Next - 1;
        if (isStale)
        {
            return;
        }

        // Both sides skip whole terms. The hint is the member's last entry that could match, and only leader entries whose term is not
        // above the hint's term can match (the optimization in section 5.3 of the Raft paper).
        long agree = Log.FindConflict(Math.Min(rejected.HintIndex, rejected.PreviousIndex - 1), rejected.HintTerm);
        peer.BecomeProbe(Math.Max(agree, peer.Match) + 1);
        SendEntries(peer);
    }

    /// <summary>Records contact with a member. Returns false if the message is from an earlier term or from a non-member.</summary>
    private bool TryRecordContact(MemberId from, long term, [NotNullWhen(true)] out MemberProgress? peer)
    {
        peer = Role == RaftRole.Leader && term == Term ? peers.Find(known => known.Id == from) : null;
        if (peer is not null)
        {
            peer.LastContact = now;
        }

        return peer is not null;
    }

    /// <summary>Resends unacknowledged data, because the transport may drop messages.</summary>
    private void ResendLost(MemberProgress peer)
    {
        switch (peer.State)
        {
            case ProgressState.Probe:
                peer.IsProbeSent = false;
                break;
            case ProgressState.Replicate when peer.InflightCount > 0 && now - peer.LastMovement >= ResendAfter:
                peer.BecomeProbe(peer.Match + 1);
                peer.LastMovement = now;
                break;
            case ProgressState.Snapshot when now - peer.LastMovement >= ResendAfter * 4:
                SendChunk(peer);
                break;
        }

        SendEntries(peer);
    }

    /// <summary>
    /// Commits up to the highest index that a majority of voters has flushed, if that entry is from the current term (Raft paper, section
    /// 5.4.2). A sole voter skips the term check, because no other member can have committed different entries.
    /// </summary>
    private void AdvanceCommit()
    {
        Span<long> matches = stackalloc long[Genesis.MaxVoters];
        int voters = 0;
        foreach (MemberProgress peer in peers)
        {
            if (peer.IsVoter)
            {
                matches[voters++] = peer.IsCounted ? peer.Match : 0;
            }
        }

        if (Counting.IsVoter(Self))
        {
            matches[voters++] = Has(RaftFaults.CountBeforeFlush) ? Log.LastIndex : Durable;
        }

        Invariant.Check(voters == Counting.Voters.Count, "every voter counts once", Counting.Voters.Count, voters);
        matches = matches[..voters];
        matches.Sort();
        long decided = matches[voters - Counting.Majority];
        bool isOfTerm =
            decided > Commit
            && (Log.TermAt(decided) == Term || Configuration.IsSoleVoter(Self) || Has(RaftFaults.CommitOlderTermByCounting));
        if (!isOfTerm)
        {
            return;
        }

        RaiseCommit(decided);
        OnCommitRaised();
    }

    private void OnCommitRaised()
    {
        ServeReads();
        if (Has(RaftFaults.CountByDecidedMembers))
        {
            AlignPeers();
        }

        foreach (MemberProgress peer in peers)
        {
            SendEntries(peer); // Sends the commit index even without entries; followers need it to respond to their callers.
        }

        StepDownWhenRemoved();
    }

    /// <summary>
    /// Handles a failed write on the leader. None of the failed entries were sent. The leader steps down, unless it is the sole voter,
    /// which accepts proposals again when disk space is available.
    /// </summary>
    private void OnLeaderAppendFailed(long from)
    {
        termStart = Math.Min(termStart, Log.LastIndex + 1);
        if (Configuration.IsSoleVoter(Self))
        {
            foreach (MemberProgress learner in peers)
            {
                learner.BecomeProbe(Math.Min(learner.Next, from));
            }

            return;
        }

        BecomeFollower(Term, null);
        electionDeadline = now + (Timeouts.Max * 2);
        Invariant.Check(from == Log.LastIndex + 1, "the failed entries are forgotten", Log.LastIndex + 1, from);
    }
}
