using DotNext.Net.Cluster;
using GoQueue.Consensus.Core;
using GoQueue.Core;

namespace GoQueue.Consensus.DotNext;

/// <summary>
/// Replaces <see cref="RaftCore"/> with DotNext's Raft. DotNext runs elections and replication on its own threads and calls this class for
/// log access. The Raft loop still owns the log, flushing, the commit index and all higher layers.
/// </summary>
/// <remarks>
/// Each call from DotNext is queued for the loop's next step and completes when its result is durable. Only log reads bypass the loop; they
/// hold <c>gate</c>.
/// <code>
/// DotNext --calls--> work --Step--> effects --written and flushed--> response
/// </code>
/// This class computes the commit index from the match index that each voter reports, because DotNext uses the median of only the earliest
/// responses.
/// </remarks>
internal sealed partial class DotNextCore : IRaftEngine
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    private readonly RaftOptions options;
    private readonly RaftEnvironment environment;
    private readonly Action wake;
    private readonly bool mayVote;
    private readonly Lock gate = new();
    private readonly PendingWork pendingWork;
    private readonly CancellationTokenSource ended = new();
    private HardState hard;
    private long durableTerm;
    private long durable;
    private long commit;
    private TimeSpan now;
    private TimeSpan announcedDeadline = TimeSpan.MaxValue;
    private List<RaftEffect> effects = [];
    private long announcedApply;
    private bool isBegun;

    public DotNextCore(RaftStart start, RaftOptions options, RaftEnvironment environment, Action wake)
    {
        this.options = options;
        this.environment = environment;
        this.wake = wake;
        pendingWork = new PendingWork(gate, environment.Time);
        Self = start.Self;
        mayVote = start.MayVote;
        abstention = new Abstention(start);
        hard = start.HardState;
        durableTerm = hard.Term;
        Snapshot = start.Snapshot;
        long baseIndex = start.Entries.Count > 0 ? start.Entries[0].Index - 1 : start.Snapshot?.Index ?? 0;
        Log = new RaftLog(baseIndex, start.BaseTerm);
        RecordConfiguration(start.Snapshot?.Index ?? 0, start.Snapshot?.Configuration ?? start.Configuration);
        foreach (RaftEntry entry in start.Entries)
        {
            Log.Append(entry);
            RecordConfiguration(entry);
        }

        durable = Log.LastIndex;
        written = durable;
        commit = Math.Max(start.Snapshot?.Index ?? 0, Math.Min(start.Commit, durable));
        announcedApply = start.Snapshot?.Index ?? 0;
        rounds = new RoundTimer(options, environment.LoopTimers);
        streams = new PeerStreams(environment, Self, new ElectionTimeouts(options, new Random(environment.Seed)));
    }

    public MemberId Self { get; }

    public ElectionTimeouts Timeouts => streams.Timeouts;

    public RaftRole Role { get; private set; }

    public long Term => hard.Term;

    public HardState HardState => hard;

    public MemberId? Leader { get; private set; }

    public RaftLog Log { get; }

    public long Commit => Volatile.Read(ref commit);

    public long Durable => Volatile.Read(ref durable);

    public RaftSnapshot? Snapshot { get; private set; }

    /// <summary>The last term that was flushed to disk. This is the term reported to other members.</summary>
    public long DurableTerm => Volatile.Read(ref durableTerm);

    public void Step(RaftInput input, TimeSpan at, List<RaftEffect> into)
    {
        lock (gate)
        {
            if (ended.IsCancellationRequested)
            {
                return;
            }

            now = at;
            effects = into;
            if (!isBegun)
            {
                isBegun = true;
                BeginAlone();
            }

            // The loop has just checked leadership for a proposal or change, so keep the role stable regardless of what DotNext did since.
            // This is safe because only this member creates entries in this term.
            if (input is not (RaftInput.Propose or RaftInput.Change))
            {
                RefreshRole();
            }

            Take(input);
            while (pendingWork.TryDequeue(out Action? work))
            {
                work();
            }

            RefreshRole();
            AnnounceApply();
            AnnounceDeadline();
            _ = IsPushedTo && !needsSnapshot && Leader is not null ? mustFollow.Reset() : mustFollow.Set();
        }
    }

    /// <summary>Runs work in the loop's next step and waits for the result. Fails if the log is closed or has failed.</summary>
    private async Task<T> InvokeAsync<T>(Action<TaskCompletionSource<T>> work, CancellationToken token = default)
    {
        TaskCompletionSource<T> response = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Post(() => work(response));
        using CancellationTokenSource either = CancellationTokenSource.CreateLinkedTokenSource(ended.Token, token);
        try
        {
            return await response.Task.WaitAsync(either.Token);
        }
        catch (OperationCanceledException closed) when (ended.IsCancellationRequested && !token.IsCancellationRequested)
        {
            throw new IOException("the metadata log is closed", closed);
        }
    }

    private void Post(Action work)
    {
        pendingWork.Enqueue(work);
        wake();
    }

    private void Take(RaftInput input)
    {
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
            case RaftInput.Change change:
                OnChange(change.What);
                break;
            case RaftInput.Transfer transferring:
                OnTransfer(transferring.Target);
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
            case RaftInput.LinkOpened opened:
                OnLinkOpened(opened.Peer);
                break;
            case RaftInput.LinkLost:
                break; // EarlyElection watches the links itself.
            default:
                throw new InvariantViolationException($"input {input.GetType().Name} has no rule");
        }
    }

    /// <summary>Persists the hard state before any later effect becomes visible to other members.</summary>
    private void Save(HardState next, Action whenDurable)
    {
        hard = next;
        effects.Add(new RaftEffect.SaveHardState(next, IsFlushed: true));
        effects.Add(
            new RaftEffect.InvokeCallback(() =>
            {
                Volatile.Write(ref durableTerm, next.Term);
                whenDurable();
            })
        );
    }

    private void AnnounceApply()
    {
        long upTo = Math.Min(commit, durable);
        if (upTo > announcedApply)
        {
            announcedApply = upTo;
            effects.Add(new RaftEffect.Apply(upTo));
        }
    }

    private void AnnounceDeadline()
    {
        TimeSpan deadline = pendingTermStart is not null || transfer is not null ? now + RetryDelay : TimeSpan.MaxValue;
        if (deadline != announcedDeadline)
        {
            announcedDeadline = deadline;
            effects.Add(new RaftEffect.SetTimer(deadline));
        }
    }

    public bool IsVotedFor(in ClusterMemberId id)
    {
        lock (gate)
        {
            return mayVote && abstention.MayVoteFor(id, configurations) && (hard.Vote is not { } vote || MemberNames.IdOf(vote) == id);
        }
    }
}
