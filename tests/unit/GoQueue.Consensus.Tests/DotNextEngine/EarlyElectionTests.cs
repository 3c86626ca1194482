using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;
using DotNext.Net.Cluster.Consensus.Raft;
using GoQueue.Consensus.DotNext;
using GoQueue.Consensus.Tests.Cluster;
using GoQueue.Consensus.Tests.Contract;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata;
using GoQueue.Storage.Directories;
using GoQueue.Testing;
using static GoQueue.Consensus.Tests.Contract.MetadataCommands;

namespace GoQueue.Consensus.Tests.DotNextEngine;

/// <summary>The election timeout exceeds the deadline of every wait here, so only an early election can produce a leader.</summary>
public sealed class EarlyElectionTests
{
    private static readonly RaftOptions LongTimeouts = new()
    {
        ElectionTimeoutMin = TimeSpan.FromSeconds(70),
        ElectionTimeoutMax = TimeSpan.FromSeconds(80),
    };

    private readonly List<DotNextCore> engines = [];

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public async Task Each_leader_that_refuses_connections_is_replaced_before_the_election_timeout(int voters)
    {
        await using TestCluster cluster = await StartAsync(voters);

        for (int kills = 1; kills <= voters / 2; kills++)
        {
            await CommitOnAllNodesAsync(cluster, kills);
            (await cluster.LeaderAsync()).Crash(CrashMode.KeepAll);

            TestNode successor = await cluster.LeaderAsync();
            await TestCluster.CatchUpAsync(successor);
            Assert.Equal(kills, successor.Log.Image.TopicCount);
        }
    }

    [Fact]
    public async Task A_candidate_has_a_whole_timeout_if_the_thread_that_expired_its_timer_stalls()
    {
        await using TestCluster cluster = TestCluster.Start(3, LongTimeouts, Open);
        await Eventually.TrueAsync(AreAllStarted, "the engines run");
        RaftCluster first = ClusterOf(engines[0])!;

        // The steps of ElectionTimer.ExpireAsync, without the last one.
        Assert.True(await first.EnableStandbyModeAsync());
        typeof(RaftCluster<RaftClusterMember>)
            .GetField("electionTimeout", BindingFlags.Instance | BindingFlags.NonPublic)!
            .SetValue(first, 1);
        Assert.True(await first.RevertToNormalModeAsync());

        Assert.Same(cluster[1], await cluster.LeaderAsync());
        Assert.Equal(1, cluster[1].Status.Term);
        Assert.True(first.ElectionTimeout >= LongTimeouts.ElectionTimeoutMin);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task The_next_voter_wins_if_the_first_one_lacks_a_committed_entry()
    {
        await using TestCluster cluster = await StartAsync(3);
        await CommitOnAllNodesAsync(cluster, 1);
        cluster.Network.Cut(cluster[1].Member.Node, cluster[2].Member.Node);
        await cluster[1].Log.DecideAsync<MetadataOutcome.TopicCreated>(Create(2));

        cluster[1].Crash(CrashMode.KeepAll);

        Assert.Same(cluster[3], await cluster.LeaderAsync());
        await CommitOnAllNodesAsync(cluster, 3);
    }

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    [Trait("Speed", "Slow")]
    public async Task A_successor_that_a_late_candidate_deposes_campaigns_again(int voters)
    {
        await using TestCluster cluster = await StartAsync(voters);
        await CommitOnAllNodesAsync(cluster, 1);
        cluster[1].Crash(CrashMode.KeepAll);
        await CommitOnAllNodesAsync(cluster, 2);
        TestNode successor = await cluster.LeaderAsync();
        long term = successor.Status.Term;

        await engines[cluster.Nodes.FindLastIndex(node => node != successor)].RaiseTermAsync(term + 1);
        await successor.Log.ReadIndexAsync(CancellationToken.None); // The round reveals the new term.

        await Eventually.TrueAsync(() => cluster.LeaderOrNone?.Status.Term > term, "a node leads in a later term");
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_voter_campaigns_after_a_term_in_which_it_has_neither_voted_nor_seen_a_leader()
    {
        await using TestCluster cluster = TestCluster.Start(3, LongTimeouts, Open);
        await Eventually.TrueAsync(AreAllStarted, "the engines run");

        await ClusterOf(engines[0])!.AuditTrail.UpdateTermAsync(1, resetLastVote: true, CancellationToken.None); // as for a rejected candidate

        Assert.Same(cluster[1], await cluster.LeaderAsync());
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task One_voter_cannot_replace_a_leader_that_the_majority_still_reaches()
    {
        await using TestCluster cluster = await StartAsync(3);
        await CommitOnAllNodesAsync(cluster, 1);
        long term = cluster[1].Status.Term;
        cluster.Network.Cut(cluster[1].Member.Node, cluster[2].Member.Node);

        ReportLeaderLink(cluster, 2, PeerLinkState.Refused);
        ReportLeaderLink(cluster, 3, PeerLinkState.Closed);
        ReportLeaderLink(cluster, 3, PeerLinkState.Silent);

        await Eventually.TrueAsync(() => cluster[2].Status.Leader != cluster[1].Member.Node, "the voter has completed a pre-vote");
        ExpireRequests(engines[0], cluster[2].Member.Node);
        cluster.Network.Heal();
        ReportLeaderLink(cluster, 2, PeerLinkState.Up);
        await CommitOnAllNodesAsync(cluster, 2);
        Assert.All(cluster.Nodes, node => Assert.Equal(term, node.Status.Term));
    }

    /// <summary>Starts a cluster in which node 1 is the leader.</summary>
    private async Task<TestCluster> StartAsync(int voters)
    {
        Task<TestCluster> starting = TestCluster.StartAsync(voters, LongTimeouts, Open);
        await Eventually.TrueAsync(
            async () =>
            {
                if (engines[0].DurableTerm == 0 && ClusterOf(engines[0]) is { } first && AreAllStarted())
                {
                    await new ElectionTimer(first).ExpireAsync(CancellationToken.None);
                }

                return starting.IsCompleted;
            },
            "node 1 wins the first election"
        );
        return await starting;
    }

    private bool AreAllStarted() => engines.TrueForAll(static engine => ClusterOf(engine)?.Readiness.IsCompleted == true);

    private RaftMetadataLog Open(ILogDirectory directory, Genesis genesis, RaftOptions options, RaftEnvironment environment) =>
        RaftMetadataLog.OpenWith(
            (start, wake) =>
            {
                engines.Add(new DotNextCore(start, options, environment, wake));
                return engines[^1];
            },
            directory,
            genesis,
            options,
            environment
        );

    private static async Task CommitOnAllNodesAsync(TestCluster cluster, int topic)
    {
        await (await cluster.LeaderAsync()).Log.DecideAsync<MetadataOutcome.TopicCreated>(Create(topic));
        await Eventually.TrueAsync(
            () => cluster.Nodes.TrueForAll(node => !node.IsRunning || node.Log.Image.TopicCount == topic),
            "every running node has the topic"
        );
    }

    private static void ReportLeaderLink(TestCluster cluster, int node, PeerLinkState state)
    {
        MemoryTransport transport = cluster.Network.Find(cluster[node].Member.Node, cluster[node].Member.Node)!;
        transport.Post(() => transport.Tell(new PeerLinkChange(cluster[1].Member.Node, cluster[1].Member.Incarnation, state)));
    }

    /// <summary>A cut can drop the response to a heartbeat. The request timeout, which repairs that, is twice the election timeout.</summary>
    private static void ExpireRequests(DotNextCore leader, NodeId follower)
    {
        foreach (PeerStream stream in OpenOf(StreamsOf(leader)).Values.Where(stream => stream.Peer.Node == follower))
        {
            stream.Abort();
        }
    }

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "streams")]
    private static extern ref PeerStreams StreamsOf(DotNextCore engine);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "open")]
    private static extern ref ConcurrentDictionary<(GoQueue.Consensus.Core.MemberId, long, bool), PeerStream> OpenOf(PeerStreams streams);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "cluster")]
    private static extern ref RaftCluster? ClusterOf(DotNextCore engine);
}
