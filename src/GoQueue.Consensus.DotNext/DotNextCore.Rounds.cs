using System.Net;
using DotNext.Net.Cluster.Consensus.Raft;
using DotNext.Net.Cluster.Consensus.Raft.Membership;
using DotNext.Threading;
using GoQueue.Consensus.Core;

namespace GoQueue.Consensus.DotNext;

/// <content>DotNext's own life, and its rounds: each carries the log to the others and proves that a majority still follows.</content>
internal sealed partial class DotNextCore
{
    private readonly PeerStreams streams;
    private readonly AsyncAutoResetEvent roundAsked = new(initialState: false);
    private readonly List<(long Ticket, long Round)> reads = [];
    private RaftCluster? cluster;
    private Task running = Task.CompletedTask;
    private long startedRound;

    /// <summary>A majority followed within a time in which it elects nobody else; for a sole voter it never ends.</summary>
    public TimeSpan LeaseUntil
    {
        get => Role != RaftRole.Leader ? TimeSpan.MinValue : Active.IsSoleVoter(Self) ? TimeSpan.MaxValue : field;
        private set;
    } = TimeSpan.MinValue;

    public void Begin()
    {
        // DotNext gives up the lead after a single round without a majority, so a request has more time than a busy machine takes for it; and a paused or silent peer holds
        // up an election for as long. A member refuses its vote until its own time-out is over, so the last of them counts, not the first: they are drawn from the upper
        // half of the usual range.
        TimeSpan lower = (options.ElectionTimeoutMin + options.ElectionTimeoutMax) / 2;
        RaftCluster.CustomTransportConfiguration configuration = new(MemberNames.EndPointOf(Self), streams, streams)
        {
            ConfigurationStorage = null!, // in memory: the log holds the members
            LowerElectionTimeout = (int)lower.TotalMilliseconds,
            UpperElectionTimeout = (int)options.ElectionTimeoutMax.TotalMilliseconds,
            RequestTimeout = lower * 0.9,
            ColdStart = false,
            Standby = !mayVote,
            IsLeaderLeaseEnabled = true,
            LoggerFactory = new QuietLogging(environment.Logger),
        };
        InMemoryClusterConfigurationStorage<EndPoint> members = (InMemoryClusterConfigurationStorage<EndPoint>)configuration.ConfigurationStorage;
        lock (gate)
        {
            storage = members;
            InMemoryClusterConfigurationStorage<EndPoint>.Builder first = members.CreateInitialConfigurationBuilder();
            activated = Active;
            first.UnionWith(Active.Voters.Select(voter => MemberNames.EndPointOf(MemberId.Of(voter))));
            first.Build();
            cluster = new RaftCluster(configuration) { AuditTrail = DotNextTrail.For(this) };
        }

        cluster.LeaderChanged += (_, _) => wake();
        ServeFollowers();
        running = Task.WhenAll(RunAsync(cluster), FollowAsync());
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
                await roundAsked.WaitAsync(options.HeartbeatInterval * 2, ended.Token);
                _ = raft.ConsensusToken; // throws once DotNext gave up on this member
                await RoundAsync(raft);
            }
        }
        catch (OperationCanceledException) when (ended.IsCancellationRequested)
        {
            // Closing.
        }
        catch (Exception failure)
        {
            // The loop fails as it does with its disk: the node says so, and others take over.
            Ask(() => throw new IOException("the DotNext Raft engine stopped on this node", failure));
        }

        await raft.StopAsync(CancellationToken.None);
    }

    /// <summary>One round from now on: what is in the log goes to the others, and a majority answers or this member stops leading.</summary>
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

            round = ++startedRound;
            term = hard.Term;
        }

        long at = environment.Time.GetTimestamp();
        using CancellationTokenSource patience = CancellationTokenSource.CreateLinkedTokenSource(ended.Token);
        patience.CancelAfter(options.ElectionTimeoutMax);
        try
        {
            await raft.ApplyReadBarrierAsync(ReadBarrierType.Strong, patience.Token);
        }
        catch (Exception) when (!ended.IsCancellationRequested)
        {
            wake(); // it may not lead any more
            return;
        }

        Ask(() => Confirm(term, round, at));
    }

    /// <summary>Every member of that majority refuses its vote for the shortest election time-out after it heard the leader, which was after the round began.</summary>
    private void Confirm(long term, long round, long began)
    {
        if (leadingTerm != term || hard.Term != term)
        {
            return;
        }

        LeaseUntil = now - environment.Time.GetElapsedTime(began) + options.LeaseDuration;
        if (!HasDecidedInTerm)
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
                effects.Add(new RaftEffect.ReadRefused(ticket));
            }
            else if (Active.IsSoleVoter(Self) && HasDecidedInTerm)
            {
                effects.Add(new RaftEffect.ReadReady(ticket, commit));
            }
            else
            {
                reads.Add((ticket, startedRound + 1));
                AskRound();
            }
        }
    }

    private void RefuseReads()
    {
        effects.AddRange(reads.Select(read => new RaftEffect.ReadRefused(read.Ticket)));
        reads.Clear();
    }

    private void AskRound() => roundAsked.Set();

    private bool IsElected() => cluster is not null && cluster.TryGetLeaseToken(out _);

    private MemberId? SeenLeader() => cluster?.Leader is { IsRemote: true } seen ? MemberNames.MemberOf(seen.EndPoint) : followed;
}
