using System.Net;
using DotNext.Net.Cluster.Consensus.Raft;
using GoQueue.Consensus.Core;

namespace GoQueue.Consensus.DotNext;

/// <content>The DotNext lifecycle and its replication rounds. Each round replicates the log and confirms leadership with a
/// majority.</content>
internal sealed partial class DotNextCore
{
    private readonly PeerStreams streams;
    private readonly Abstention abstention;
    private readonly RoundTimer rounds;
    private readonly List<(long Ticket, long Round)> reads = [];
    private RaftCluster? cluster;
    private Task running = Task.CompletedTask;
    private long startedRound;

    /// <summary>Until then this leader acts as the controller. A sole voter's lease never expires.</summary>
    public TimeSpan LeaseUntil
    {
        get =>
            Role != RaftRole.Leader ? TimeSpan.MinValue
            : Active.IsSoleVoter(Self) ? TimeSpan.MaxValue
            : field;
        private set;
    } = TimeSpan.MinValue;

    public void Begin()
    {
        streams.ResponseTimeout = () => IsElected() ? Timeouts.Max * 2 : DotNextSetup.LowerTimeout(Timeouts) * 0.9;
        streams.IsStalled = IsStalled;
        RaftCluster.CustomTransportConfiguration configuration = DotNextSetup.Configure(Self, streams, options, environment, mayVote);
        lock (gate)
        {
            storage = DotNextSetup.StoreVoters(configuration, Active);
            activated = Active;
            cluster = new RaftCluster(configuration) { AuditTrail = DotNextLogAdapter.For(this) };
        }

        cluster.LeaderChanged += (_, _) => wake();
        cluster.LeaderChanged += (_, _) => rounds.Request(); // A new leader may act only after its first round.
        ServeFollowers();
        Task following = Task.WhenAll(FollowAsync(), demotion.RunAsync(environment, MembersToAskAboutDemotion, ended.Token));
        ElectionTimer timer = new(cluster);
        Task early = new EarlyElection(cluster, timer, options, environment).RunAsync(ended.Token);
        running = Task.WhenAll(RunAsync(cluster), following, early, timer.FollowAsync(Timeouts, environment.LoopTimers, ended.Token));
    }

    public void Abstain(bool abstains)
    {
        abstention.IsWanted = abstains;
        rounds.Request();
    }

    public void End()
    {
        if (!ended.IsCancellationRequested)
        {
            ended.Cancel();
            streams.Close();
        }
    }

    public async ValueTask StopAsync()
    {
        await running;
        if (cluster is not null)
        {
            await cluster.DisposeAsync();
        }
    }

    private async Task RunAsync(RaftCluster raft)
    {
        await Task.Yield();
        try
        {
            await raft.StartAsync(ended.Token);

            while (!ended.IsCancellationRequested)
            {
                await abstention.ApplyAsync(raft, mayVote, ended.Token);
                await rounds.WaitAsync(ended.Token);
                _ = raft.ConsensusToken; // Throws once DotNext has failed permanently on this member.
                await RoundAsync(raft);
            }
        }
        catch (OperationCanceledException) when (ended.IsCancellationRequested)
        {
            // Closing.
        }
        catch (Exception failure)
        {
            // Fail the loop as on a disk error: the node reports the failure and other members take over.
            Post(() => throw new IOException("the DotNext Raft engine stopped on this node", failure));
        }

        await raft.StopAsync(CancellationToken.None);
    }

    /// <summary>Runs a new replication round. Either a majority responds or this member steps down.</summary>
    private async Task RoundAsync(RaftCluster raft)
    {
        long round;
        long term;
        lock (gate)
        {
            if (!IsElected())
            {
                return;
            }

            if (IsStalled() && !Active.IsSoleVoter(Self))
            {
                EnterStandby(); // DotNext would keep sending heartbeats for a leader that cannot write its log.
                return;
            }

            round = ++startedRound;
            term = hard.Term;
        }

        long at = environment.Time.GetTimestamp();
        using CancellationTokenSource timeout = CancellationTokenSource.CreateLinkedTokenSource(ended.Token);
        timeout.CancelAfter(Timeouts.Max * 2);
        try
        {
            await raft.ApplyReadBarrierAsync(ReadBarrierType.Strong, timeout.Token);
        }
        catch (Exception) when (!ended.IsCancellationRequested)
        {
            wake(); // This member may have lost leadership.
            return;
        }

        Post(() => Confirm(term, round, at));
    }

    /// <summary>Extends the lease and completes pending reads after a successful round.</summary>
    private void Confirm(long term, long round, long began)
    {
        if (leadingTerm != term || hard.Term != term)
        {
            return;
        }

        LeaseUntil = now - environment.Time.GetElapsedTime(began) + Timeouts.Lease + rounds.Extension;
        if (!HasCommittedInTerm)
        {
            return;
        }

        foreach ((long ticket, long needed) in reads)
        {
            if (needed <= round)
            {
                effects.Add(new RaftEffect.ReadReady(ticket, commit));
            }
        }

        reads.RemoveAll(read => read.Round <= round);
    }

    private void OnRead(IReadOnlyList<long> tickets)
    {
        foreach (long ticket in tickets)
        {
            if (Role != RaftRole.Leader)
            {
                effects.Add(new RaftEffect.ReadRejected(ticket));
            }
            else if (Active.IsSoleVoter(Self) && HasCommittedInTerm)
            {
                effects.Add(new RaftEffect.ReadReady(ticket, commit));
            }
            else
            {
                reads.Add((ticket, startedRound + 1));
                rounds.Request();
            }
        }
    }

    private void RejectReads()
    {
        effects.AddRange(reads.Select(read => new RaftEffect.ReadRejected(read.Ticket)));
        reads.Clear();
    }

    /// <summary>A member that abstains because of its disk gets only one election timeout.</summary>
    private bool IsStalled() => pendingWork.IsOlderThan(abstention.IsWanted ? options.ElectionTimeoutMax : PendingWork.MaxStall);

    private bool IsElected() => cluster is not null && cluster.TryGetLeaseToken(out _);

    private MemberId? SeenLeader() => cluster?.Leader is { IsRemote: true } seen ? MemberNames.MemberOf(seen.EndPoint) : followed;
}
