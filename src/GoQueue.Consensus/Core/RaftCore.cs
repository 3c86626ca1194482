using GoQueue.Core;

namespace GoQueue.Consensus.Core;

/// <summary>
/// The state machine of one Raft member, which maps timestamped inputs to effects. It uses no I/O, clock or threads: the same inputs, times
/// and seed produce the same effects. Comments cite the Raft paper by Ongaro and Ousterhout and the thesis by Ongaro.
/// </summary>
/// <remarks>
/// <code>
/// Follower     --election timeout, or leader connection lost--> PreCandidate
/// PreCandidate --a majority grants the pre-vote---------------> Candidate   (increments the term)
/// Candidate    --a majority grants the vote-------------------> Leader
/// Leader       --majority unreachable, removed, or disk full--> Follower
/// any          --a higher term, or a leader of this term------> Follower
/// </code>
/// Safety rests on three rules. Hard state and entries count only after the host loop reports them as durable. A commit needs a majority of
/// all voters at an entry of the current term. Member ids include the disk incarnation.
/// </remarks>
internal sealed partial class RaftCore : IRaftCore
{
    private readonly RaftOptions options;
    private readonly bool mayVote;
    private readonly List<(long Index, RaftConfiguration Configuration)> configurations = [];
    private HardState hard;
    private HardState savedHard;
    private TimeSpan now;
    private TimeSpan announcedDeadline = TimeSpan.MinValue;
    private List<RaftEffect> effects = [];
    private long announcedApply;

    /// <param name="random">Seeded by the host loop; used only for election timeouts.</param>
    public RaftCore(RaftStart start, RaftOptions options, Random random, TimeSpan now)
    {
        this.options = options;
        Timeouts = new ElectionTimeouts(options, random);
        this.now = now;
        Self = start.Self;
        hard = start.HardState;
        savedHard = hard;
        mayVote = start.MayVote;
        abstains = start.Abstains;
        mayVoteFor = start.MayVoteFor;
        firstUnusedTerm = start.FirstUnusedTerm;
        Snapshot = start.Snapshot;
        long baseIndex = start.Entries.Count > 0 ? start.Entries[0].Index - 1 : start.Snapshot?.Index ?? 0;
        Log = new RaftLog(baseIndex, start.BaseTerm);
        configurations.Add((start.Snapshot?.Index ?? 0, start.Snapshot?.Configuration ?? start.Configuration));
        foreach (RaftEntry entry in start.Entries)
        {
            Log.Append(entry);
            if (entry.Index > (start.Snapshot?.Index ?? 0))
            {
                RecordConfiguration(entry);
            }
        }

        Invariant.Check(hard.Term >= Log.LastTerm, "the term is not below the log's", Log.LastTerm, hard.Term);
        Durable = Log.LastIndex;
        Commit = Math.Max(start.Snapshot?.Index ?? 0, Math.Min(start.Commit, Durable));
        announcedApply = start.Snapshot?.Index ?? 0;
        electionDeadline = Configuration.IsSoleVoter(Self) ? now : now + Timeouts.Draw();
    }

    public MemberId Self { get; }

    public ElectionTimeouts Timeouts { get; }

    public RaftRole Role { get; private set; }

    public long Term => hard.Term;

    public HardState HardState => hard;

    /// <summary>The current leader; null if unknown.</summary>
    public MemberId? Leader { get; private set; }

    public RaftLog Log { get; }

    /// <summary>The commit index.</summary>
    public long Commit { get; private set; }

    /// <summary>The highest index that is flushed on this member.</summary>
    public long Durable { get; private set; }

    /// <summary>This member's latest snapshot.</summary>
    public RaftSnapshot? Snapshot { get; private set; }

    /// <summary>The latest configuration in the log, committed or not (Raft paper, section 6).</summary>
    public RaftConfiguration Configuration => configurations[^1].Configuration;

    /// <summary>Returns the configuration in effect at <paramref name="index"/>, which must not be below the log's base index.</summary>
    public RaftConfiguration ConfigurationAt(long index) =>
        configurations.FindLast(entry => entry.Index <= index).Configuration ?? configurations[0].Configuration;

    /// <summary>Processes one input and appends the resulting effects to the list.</summary>
    /// <param name="at">The time on the host loop's monotonic clock.</param>
    public void Step(RaftInput input, TimeSpan at, List<RaftEffect> into)
    {
        Invariant.Check(at >= now, "the clock of a member never falls", now.Ticks, at.Ticks);
        now = at;
        Timeouts.Advance(Term, now);
        effects = into;
        int first = into.Count;
        switch (input)
        {
            case RaftInput.TimerFired:
                OnTimer();
                break;
            case RaftInput.Received received:
                OnMessage(received.From, received.Message);
                break;
            case RaftInput.Flushed flushed:
                OnFlushed(flushed.Index, flushed.Term);
                break;
            case RaftInput.AppendFailed failed:
                OnAppendFailed(failed.FromIndex);
                break;
            case RaftInput.Propose propose:
                OnPropose(propose.Commands);
                break;
            case RaftInput.Read read:
                OnRead(read.Tickets);
                break;
            case RaftInput.LinkLost lost:
                OnLinkLost(lost.Peer);
                break;
            case RaftInput.LinkOpened opened:
                OnLinkOpened(opened.Peer);
                break;
            case RaftInput.Abstain abstain:
                OnAbstain(abstain.Abstains);
                break;
            case RaftInput.Change change:
                OnChange(change.What);
                break;
            case RaftInput.Transfer transfer:
                OnTransfer(transfer.Target);
                break;
            case RaftInput.SnapshotTaken taken:
                OnSnapshotTaken(taken.Snapshot, taken.CompactTo);
                break;
            case RaftInput.SnapshotInstalled installed:
                OnSnapshotInstalled(installed.Snapshot);
                break;
            case RaftInput.SnapshotFailed:
                OnSnapshotFailed();
                break;
            default:
                throw new InvariantViolationException($"input {input.GetType().Name} has no rule");
        }

        if (hard != savedHard)
        {
            // Save before this step's messages are sent, so that no peer sees a term or vote that a crash could undo.
            into.Insert(first, new RaftEffect.SaveHardState(hard, !Has(RaftFaults.VoteWithoutFlushing)));
            savedHard = hard;
        }

        AnnounceApply();
        AnnounceDeadline();
    }

    private bool Has(RaftFaults fault) => options.Has(fault);

    private void Send(MemberId to, RaftMessage message) => effects.Add(new RaftEffect.Send(to, message));

    private void OnTimer()
    {
        if (Role == RaftRole.Leader)
        {
            OnLeaderTimer();
        }
        else if (now >= electionDeadline)
        {
            OnElectionTimeout();
        }
    }

    private void AnnounceDeadline()
    {
        TimeSpan deadline = Role == RaftRole.Leader ? LeaderDeadline : electionDeadline;
        if (deadline != announcedDeadline)
        {
            announcedDeadline = deadline;
            effects.Add(new RaftEffect.SetTimer(deadline));
        }
    }

    private void OnMessage(MemberId from, RaftMessage message)
    {
        if (from.Node == Self.Node)
        {
            return; // The sender claims this node's id: an echo or a duplicate node id.
        }

        // Accept a sender whose incarnation differs from the local configuration, because the configuration may be stale. Its responses do
        // not count towards a majority: votes, matches and rounds are tracked by member id, which includes the incarnation.
        switch (message)
        {
            case RaftMessage.PreVote ask:
                OnPreVote(from, ask);
                return;
            case RaftMessage.PreVoteReply reply:
                OnPreVoteReply(from, reply);
                return;
            case RaftMessage.Vote ask:
                OnVote(from, ask);
                return;
        }

        if (message.Term > Term)
        {
            bool isFromLeader = message is RaftMessage.Append or RaftMessage.Heartbeat or RaftMessage.SnapshotChunk;
            BecomeFollower(message.Term, isFromLeader ? from : null);
        }

        switch (message)
        {
            case RaftMessage.VoteReply voteReply:
                OnVoteReply(from, voteReply);
                break;
            case RaftMessage.Append append:
                OnAppend(from, append);
                break;
            case RaftMessage.AppendAccepted accepted:
                OnAppendAccepted(from, accepted);
                break;
            case RaftMessage.AppendRejected rejected:
                OnAppendRejected(from, rejected);
                break;
            case RaftMessage.Heartbeat heartbeat:
                OnHeartbeat(from, heartbeat);
                break;
            case RaftMessage.HeartbeatAck ack:
                OnHeartbeatAck(from, ack);
                break;
            case RaftMessage.SnapshotChunk chunk:
                OnSnapshotChunk(from, chunk);
                break;
            case RaftMessage.SnapshotAck snapshotAck:
                OnSnapshotAck(from, snapshotAck);
                break;
            case RaftMessage.TimeoutNow handOver:
                OnTimeoutNow(from, handOver);
                break;
            default:
                throw new InvariantViolationException($"message {message.GetType().Name} has no rule");
        }
    }

    /// <summary>Adopts a configuration as soon as it is in the log (Raft paper, section 6).</summary>
    private void RecordConfiguration(in RaftEntry entry)
    {
        if (entry.Kind == RaftEntryKind.Configuration)
        {
            RaftConfiguration? read = RaftConfiguration.TryRead(entry.Payload.Span);
            Invariant.Check(read is not null, "a configuration in the log can be read");
            configurations.Add((entry.Index, read));
        }
    }

    private void ForgetConfigurationsFrom(long index) => configurations.RemoveAll(entry => entry.Index >= index && entry.Index > 0);

    private void OnFlushed(long index, long term)
    {
        if (Log.TermAt(index) != term || index <= Durable)
        {
            return; // The flushed entries have since been replaced.
        }

        Durable = index;
        if (Role == RaftRole.Leader)
        {
            AdvanceCommit();
        }
        else
        {
            AcknowledgeDurable();
        }
    }

    private void RaiseCommit(long to) => Commit = Math.Max(Commit, to);

    /// <summary>
    /// Requests the application of entries that are both committed and locally durable, so that the state is never ahead of the log.
    /// </summary>
    private void AnnounceApply()
    {
        long upTo = Math.Min(Commit, Has(RaftFaults.CountBeforeFlush) ? Log.LastIndex : Durable);
        if (upTo > announcedApply)
        {
            announcedApply = upTo;
            effects.Add(new RaftEffect.Apply(upTo));
        }
    }
}
