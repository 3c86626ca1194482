namespace GoQueue.Consensus.Core;

/// <content>Leadership confirmation: heartbeats, linearizable reads and the lease (Raft thesis, sections 6.4 and 6.4.1).</content>
internal sealed partial class RaftCore
{
    /// <summary>
    /// The maximum number of unacknowledged heartbeat rounds. Older rounds are dropped, which only forfeits their lease extension.
    /// </summary>
    private const int MaxOpenRounds = 1024;

    private readonly Queue<(long Round, TimeSpan SentAt)> openRounds = new();
    private readonly List<(long Ticket, long Round)> reads = [];
    private long round;
    private long confirmedRound;
    private TimeSpan leaseUntil = TimeSpan.MinValue;

    /// <summary>True once another member has been asked to start an election, which it may do at any later time in this term.</summary>
    private bool isLeaseVoid;

    /// <summary>
    /// The end of the leader lease, measured from the last heartbeat that a majority acknowledged. It excludes another leader only
    /// with <see cref="RaftOptions.LeaseReads"/>. A sole voter's lease never expires.
    /// </summary>
    public TimeSpan LeaseUntil =>
        Role != RaftRole.Leader ? TimeSpan.MinValue
        : Configuration.IsSoleVoter(Self) ? TimeSpan.MaxValue
        : leaseUntil;

    /// <summary>Starts a new heartbeat round with all members.</summary>
    private void SendHeartbeats()
    {
        round++;
        heartbeatDue = now + options.HeartbeatInterval;
        openRounds.Enqueue((round, now));
        if (openRounds.Count > MaxOpenRounds)
        {
            openRounds.Dequeue();
        }

        foreach (MemberProgress peer in peers)
        {
            Send(peer.Id, new RaftMessage.Heartbeat(Term, round, Math.Min(peer.Match, Commit)));
        }

        ConfirmRounds();
    }

    private void OnHeartbeatAck(MemberId from, RaftMessage.HeartbeatAck ack)
    {
        if (!TryRecordContact(from, ack.Term, out MemberProgress? peer))
        {
            return;
        }

        peer.IsCounted = ack.IsCounted;
        if (ack.Round > round)
        {
            return; // This round was never sent.
        }

        peer.AcknowledgedRound = Math.Max(peer.AcknowledgedRound, ack.Round);
        ConfirmRounds();
        ResendLost(peer);
    }

    /// <summary>Confirms the latest round that a majority of voters has acknowledged.</summary>
    private void ConfirmRounds()
    {
        Span<long> answered = stackalloc long[Genesis.MaxVoters];
        int voters = 0;
        foreach (MemberProgress peer in peers)
        {
            if (peer.IsVoter)
            {
                answered[voters++] = peer.IsCounted ? peer.AcknowledgedRound : 0;
            }
        }

        if (Configuration.IsVoter(Self))
        {
            answered[voters++] = round;
        }

        answered = answered[..voters];
        answered.Sort();
        long confirmed = answered[voters - Configuration.Majority];
        if (confirmed <= confirmedRound)
        {
            return;
        }

        confirmedRound = confirmed;
        while (openRounds.TryPeek(out (long Round, TimeSpan SentAt) oldest) && oldest.Round <= confirmed)
        {
            Timeouts.RecordRoundTrip(now - oldest.SentAt);
            leaseUntil = isLeaseVoid ? TimeSpan.MinValue : oldest.SentAt + Timeouts.Lease;
            openRounds.Dequeue();
        }

        ServeReads();
    }

    private void OnRead(IReadOnlyList<long> tickets)
    {
        if (Role != RaftRole.Leader)
        {
            foreach (long ticket in tickets)
            {
                effects.Add(new RaftEffect.ReadRejected(ticket));
            }

            return;
        }

        // Use this step's time, so that a lease that expired during a process pause is detected.
        bool isLeased = options.LeaseReads && now < LeaseUntil;
        bool isBelieved = Has(RaftFaults.SkipReadIndexCheckAfterPause) && confirmedRound > 0;
        long needed = isLeased || isBelieved ? 0 : round + 1;
        foreach (long ticket in tickets)
        {
            reads.Add((ticket, needed));
        }

        if (needed > 0)
        {
            SendHeartbeats();
        }

        ServeReads();
    }

    /// <summary>
    /// Releases reads at the current commit index once a majority has acknowledged a heartbeat sent after the read arrived. The leader must
    /// also have committed an entry in its term; until then its commit index may be stale.
    /// </summary>
    private void ServeReads()
    {
        if (reads.Count == 0 || !HasCommittedInTerm)
        {
            return;
        }

        int kept = 0;
        for (int i = 0; i < reads.Count; i++)
        {
            (long ticket, long needed) = reads[i];
            if (needed <= confirmedRound)
            {
                effects.Add(new RaftEffect.ReadReady(ticket, Commit));
            }
            else
            {
                reads[kept++] = (ticket, needed);
            }
        }

        reads.RemoveRange(kept, reads.Count - kept);
    }

    private void RejectReads()
    {
        foreach ((long ticket, _) in reads)
        {
            effects.Add(new RaftEffect.ReadRejected(ticket));
        }

        reads.Clear();
        openRounds.Clear();
    }
}
