using System.Buffers;
using GoQueue.Consensus.State;
using GoQueue.Consensus.Tests.Contract;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Events;
using GoQueue.Metadata.Quorum;
using GoQueue.Storage.Directories;
using GoQueue.Testing;
using static GoQueue.Consensus.Tests.Contract.MetadataCommands;

namespace GoQueue.Consensus.Tests.Cluster;

/// <summary>What a quorum does as a whole. The other engine derives a class, and owes the same.</summary>
public class ClusterTests
{
    private protected virtual OpenLog Engine => RaftMetadataLog.Open;

    [Fact]
    public async Task A_proposal_on_any_node_is_decided_and_shows_there_and_everywhere()
    {
        await using TestCluster cluster = await StartAsync();
        for (int i = 1; i <= 3; i++)
        {
            await cluster[i].Log.DecideAsync<MetadataOutcome.TopicCreated>(Create(i));
            Assert.True(cluster[i].Log.Image.TryGetTopic(Id(i), out _));
        }

        foreach (TestNode node in cluster.Nodes)
        {
            await TestCluster.CatchUpAsync(node);
            Assert.Equal(3, node.Log.Image.TopicCount);
        }

        AssertAllEqual(cluster);
    }

    /// <summary>Only the first node has the second topic. The other two would form a majority without it.</summary>
    [Fact]
    [Trait("Speed", "Slow")]
    public async Task An_older_copy_and_a_lagging_voter_wait_for_the_third_voter()
    {
        await using TestCluster cluster = await StartAsync();
        Action restore = await CopyWithOneTopicAsync(cluster[2]);
        await TestCluster.CatchUpAsync(cluster[3]);
        cluster[3].Crash(CrashMode.DropUnflushed);
        await cluster[1].Log.DecideAsync<MetadataOutcome.TopicCreated>(Create(2));
        cluster[1].Crash(CrashMode.DropUnflushed);
        cluster[2].Crash(CrashMode.DropUnflushed);
        restore();

        cluster[2].Start();
        cluster[3].Start();
        Assert.False((await cluster[2].Log.ReadIndexAsync(CancellationToken.None)).IsOk);
        cluster[1].Start();

        foreach (TestNode node in cluster.Nodes)
        {
            await TestCluster.CatchUpAsync(node);
            Assert.True(node.Log.Image.TryGetTopic(Id(2), out _));
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Speed", "Slow")]
    public async Task An_older_copy_does_not_vote_for_a_lagging_voter_that_has_not_restarted(bool isEmpty)
    {
        await using TestCluster cluster = await StartAsync();
        await ReturnWithOlderCopyBesideLaggingVoterAsync(cluster, isEmpty);

        Assert.False((await cluster[3].Log.ReadIndexAsync(CancellationToken.None)).IsOk);
        cluster[1].Start();

        foreach (TestNode node in cluster.Nodes)
        {
            await TestCluster.CatchUpAsync(node);
            Assert.True(node.Log.Image.TryGetTopic(Id(2), out _));
        }
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_voter_without_its_log_waits_for_the_absent_voter_beyond_the_restart_wait()
    {
        await using TestCluster cluster = await StartAsync(options: new RaftOptions { RestartWait = TimeSpan.FromMilliseconds(500) });
        await ReturnWithOlderCopyBesideLaggingVoterAsync(cluster, isEmpty: true);

        Assert.False((await cluster[3].Log.ReadIndexAsync(CancellationToken.None)).IsOk);
        Assert.False(cluster[2].Status.IsUnconfirmed);
        cluster[1].Start();

        await TestCluster.CatchUpAsync(cluster[2]);
        Assert.True(cluster[2].Log.Image.TryGetTopic(Id(2), out _));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_voter_that_has_not_restarted_learns_that_the_quorum_is_unconfirmed()
    {
        await using TestCluster cluster = await StartAsync(options: new RaftOptions { RestartWait = TimeSpan.FromSeconds(1) });
        await ReturnWithOlderCopyBesideLaggingVoterAsync(cluster);

        await cluster.LeaderAsync();

        Assert.True(cluster[2].Status.IsUnconfirmed);
        await Eventually.TrueAsync(() => cluster[3].Status.IsUnconfirmed, "the lagging voter receives the state");
    }

    /// <summary>Two leaders of one term would write different entries that have the same index and term.</summary>
    [Fact]
    [Trait("Speed", "Slow")]
    public async Task An_unconfirmed_quorum_reuses_neither_the_term_nor_the_producer_ids_of_an_absent_leader()
    {
        await using TestCluster cluster = await StartAsync(options: new RaftOptions { RestartWait = TimeSpan.FromSeconds(1) });
        TestNode lagging = await cluster.LeaderAsync();
        TestNode forgetful = cluster.Nodes.First(node => node != lagging);
        Action restore = await CopyWithOneTopicAsync(forgetful);
        TestNode absent = cluster.Nodes.First(node => node != forgetful && node != lagging);
        lagging.Crash(CrashMode.DropUnflushed);
        await absent.Log.DecideAsync<MetadataOutcome.TopicCreated>(Create(2));
        AllocateProducerIdsCommand allocate = new(1000);
        long lostId = (await absent.Log.DecideAsync<MetadataOutcome.ProducerIdsAllocated>(allocate)).First.Value;
        long lostTerm = absent.Status.Term;
        absent.Crash(CrashMode.DropUnflushed);
        forgetful.Crash(CrashMode.DropUnflushed);
        restore();

        forgetful.Start();
        lagging.Start();
        TestNode leader = await cluster.LeaderAsync();

        Assert.True(leader.Status.Term > lostTerm + 1000, $"term {leader.Status.Term} is too close to the lost term {lostTerm}");
        Assert.True((await leader.Log.DecideAsync<MetadataOutcome.ProducerIdsAllocated>(allocate)).First.Value >= lostId + 1000);
        long next = leader.Log.Image.NextProducerId.Value;
        await lagging.StopAsync();
        lagging.Start();
        await TestCluster.CatchUpAsync(lagging);
        Assert.True(lagging.Log.Image.NextProducerId.Value >= next, "a replay skips the same ids");
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task An_older_copy_catches_up_with_a_leader_that_has_seen_its_newer_log()
    {
        await using TestCluster cluster = await StartAsync();
        TestNode follower = await cluster.FollowerAsync();
        Action restore = await CopyWithOneTopicAsync(follower);
        await follower.Log.DecideAsync<MetadataOutcome.TopicCreated>(Create(2));
        follower.Crash(CrashMode.DropUnflushed);
        restore();

        follower.Start();

        await TestCluster.CatchUpAsync(follower);
        Assert.True(follower.Log.Image.TryGetTopic(Id(2), out _));
        await follower.Log.DecideAsync<MetadataOutcome.TopicCreated>(Create(3));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_member_that_missed_its_demotion_catches_up()
    {
        await using TestCluster cluster = await StartAsync();
        TestNode follower = await cluster.FollowerAsync();
        TestNode leader = await cluster.LeaderAsync();
        await follower.Log.DecideAsync(Create(1));
        await follower.StopAsync();
        Assert.Null(await leader.Log.DemoteAsync(follower.Member.Node, follower.Member.Incarnation, CancellationToken.None));
        await leader.Log.DecideAsync<MetadataOutcome.TopicCreated>(Create(2));

        follower.Start();

        await Eventually.TrueAsync(() => follower.Log.Image.TopicCount == 2, "the demoted member fetches the log");
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_read_on_a_follower_sees_what_was_answered_elsewhere_before_it()
    {
        await using TestCluster cluster = await StartAsync();
        TestNode follower = await cluster.FollowerAsync();
        TestNode leader = await cluster.LeaderAsync();
        for (int i = 1; i <= 50; i++)
        {
            MetadataOutcome.TopicCreated created = await leader.Log.DecideAsync<MetadataOutcome.TopicCreated>(Create(i));
            Result<long> read = await follower.Log.ReadIndexAsync(CancellationToken.None);
            Assert.True(read.IsOk, read.Error.ToString());
            Assert.True(read.Value >= created.Topic.Version);
            Assert.True(follower.Log.Image.TryGetTopic(Id(i), out _));
        }
    }

    /// <summary>A proposal that is made while the leader dies is decided by its successor, within the time that a proposal has.</summary>
    [Fact]
    public async Task A_dead_leader_is_replaced_and_no_answered_proposal_is_lost()
    {
        await using TestCluster cluster = await StartAsync();
        TestNode follower = await cluster.FollowerAsync();
        TestNode leader = await cluster.LeaderAsync();
        await follower.Log.DecideAsync(Create(1));
        leader.Crash(CrashMode.DropUnflushed);

        await follower.Log.DecideAsync<MetadataOutcome.TopicCreated>(Create(2));

        Assert.True(follower.Log.Image.TryGetTopic(Id(1), out _));
        leader.Start();
        await TestCluster.CatchUpAsync(leader);
        Assert.True(leader.Log.Image.TryGetTopic(Id(2), out _));
        AssertAllEqual(cluster);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Proposals_under_way_when_leaders_die_are_applied_exactly_once()
    {
        await using TestCluster cluster = await StartAsync();
        using CancellationTokenSource stop = new();
        List<Task<List<long>>> proposers = [.. cluster.Nodes.Select(node => Task.Run(() => AllocateUntilAsync(node, stop.Token)))];
        for (int round = 0; round < 4; round++)
        {
            TestNode leader = await cluster.LeaderAsync();
            long target = leader.Log.Image.NextProducerId.Value + 30;
            await Eventually.TrueAsync(() => cluster.LeaderOrNone?.Log.Image.NextProducerId.Value >= target, "proposals are decided");
            leader = await cluster.LeaderAsync();
            await leader.Log.TransferLeadershipAsync(cluster.Nodes.First(node => node != leader).Member.Node, CancellationToken.None);
            cluster.Network.Cut(new NodeId("n1"), new NodeId("n2"));
            long underCut = cluster[3].Log.Image.NextProducerId.Value + 10;
            await Eventually.TrueAsync(
                () => cluster[3].Log.Image.NextProducerId.Value >= underCut,
                "a majority goes on deciding while n1 and n2 are cut off from each other"
            );
            cluster.Network.Heal();
        }

        await stop.CancelAsync();
        List<long> given = [.. (await Task.WhenAll(proposers)).SelectMany(ids => ids)];
        Assert.Equal(given.Count, given.Distinct().Count());
        await TestCluster.CatchUpAsync(cluster[1]);

        // Each proposal takes one id: with none applied twice and none refused, what is gone is what was given, but for those still open at
        // the end.
        Assert.InRange(cluster[1].Log.Image.NextProducerId.Value - given.Count, 0, 3);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Without_a_majority_nothing_is_decided_and_a_cut_off_leader_steps_down()
    {
        await using TestCluster cluster = await StartAsync(options: new RaftOptions { RequestTimeout = TimeSpan.FromSeconds(2) });
        TestNode leader = await cluster.LeaderAsync();
        foreach (TestNode other in cluster.Nodes.Where(node => node != leader))
        {
            cluster.Network.Cut(leader.Member.Node, other.Member.Node);
        }

        Task<ErrorCode> orphan = leader.Log.RefusedAsync(Create(1));
        await Eventually.TrueAsync(
            () => !leader.Status.IsLeader && leader.Status.Leader is null,
            "the leader without a majority steps down"
        );
        await Eventually.TrueAsync(
            () => cluster.Nodes.Exists(node => node != leader && node.Status.IsLeader),
            "the others elect one of them"
        );
        Assert.Equal(ErrorCode.MetadataUnavailable, (await leader.Log.ReadIndexAsync(CancellationToken.None)).Error.Code);
        Assert.Equal(ErrorCode.OutcomeUnknown, await orphan);
        await cluster.Nodes.First(node => node != leader).Log.DecideAsync<MetadataOutcome.TopicCreated>(Create(2));

        cluster.Network.Heal();
        await TestCluster.CatchUpAsync(leader);
        Assert.True(leader.Log.Image.TryGetTopic(Id(2), out _));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task The_lead_is_handed_over_without_an_outage()
    {
        await using TestCluster cluster = await StartAsync();
        TestNode leader = await cluster.LeaderAsync();
        TestNode heir = await cluster.FollowerAsync();
        await leader.Log.DecideAsync(Create(1));

        Error? refused = await heir.Log.TransferLeadershipAsync(heir.Member.Node, CancellationToken.None);

        Assert.Null(refused);
        await Eventually.TrueAsync(() => heir.Status.IsLeader, "the heir leads");
        await leader.Log.DecideAsync<MetadataOutcome.TopicCreated>(Create(2));
        Assert.Equal(ErrorCode.UnknownNode, (await leader.Log.TransferLeadershipAsync(new NodeId("nobody"), CancellationToken.None))?.Code);
    }

    [Fact]
    public async Task A_node_joins_as_a_learner_is_promoted_and_the_old_one_removed()
    {
        await using TestCluster cluster = await StartAsync(options: new RaftOptions { SnapshotEveryEntries = 20 });
        for (int i = 1; i <= 60; i++)
        {
            await cluster[1].Log.DecideAsync(Create(i));
        }

        TestNode joiner = cluster.AddStranger();
        IMetadataQuorum any = cluster[2].Log;
        Assert.Null(await any.AddLearnerAsync(joiner.Member, CancellationToken.None));
        Assert.Null(await any.AddLearnerAsync(joiner.Member, CancellationToken.None));
        await Eventually.TrueAsync(() => joiner.Log.Image.TopicCount == 60, "the learner has the log");
        await Eventually.TrueAsync(
            () => MembersAtLeader(cluster).Any(member => member.Member == joiner.Member && member.IsCaughtUp),
            "the learner has caught up"
        );
        Assert.Null(await any.PromoteAsync(joiner.Member.Node, joiner.Member.Incarnation, CancellationToken.None));

        TestNode leader = await cluster.LeaderAsync();
        Assert.Null(await joiner.Log.RemoveAsync(leader.Member.Node, leader.Member.Incarnation, CancellationToken.None));

        await Eventually.TrueAsync(() => cluster.LeaderOrNone is { } next && next != leader, "another leads");
        await joiner.Log.DecideAsync<MetadataOutcome.TopicCreated>(Create(100));
        Assert.Equal(3, MembersAtLeader(cluster).Count(member => member.Role == QuorumRole.Voter));
        Assert.DoesNotContain(MembersAtLeader(cluster), member => member.Member.Node == leader.Member.Node);
        leader.Crash(CrashMode.KeepAll);
        await joiner.Log.DecideAsync<MetadataOutcome.TopicCreated>(Create(101));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_wiped_disk_under_the_old_name_is_not_counted_until_it_is_added_anew()
    {
        await using TestCluster cluster = await StartAsync(options: new RaftOptions { RequestTimeout = TimeSpan.FromSeconds(2) });
        await cluster[1].Log.DecideAsync(Create(1));
        TestNode wiped = await cluster.FollowerAsync();
        Guid old = wiped.Member.Incarnation;
        wiped.Crash(CrashMode.KeepAll);
        wiped.Wipe();
        wiped.Start();
        TestNode leader = await cluster.LeaderAsync();
        TestNode other = cluster.Nodes.First(node => node != leader && node != wiped);
        other.Crash(CrashMode.KeepAll);

        // One real member and the impostor: no majority.
        Assert.Contains(await leader.Log.RefusedAsync(Create(2)), (ErrorCode[])[ErrorCode.OutcomeUnknown, ErrorCode.MetadataUnavailable]);
        Assert.Equal(0, wiped.Log.Image.TopicCount);
        other.Start();
        await cluster.LeaderAsync();

        Assert.Equal(ErrorCode.PreconditionFailed, (await other.Log.AddLearnerAsync(wiped.Member, CancellationToken.None))?.Code);
        Assert.Null(await other.Log.RemoveAsync(wiped.Member.Node, old, CancellationToken.None));
        Assert.Null(await other.Log.AddLearnerAsync(wiped.Member, CancellationToken.None));
        await Eventually.TrueAsync(
            async () => await other.Log.PromoteAsync(wiped.Member.Node, wiped.Member.Incarnation, CancellationToken.None) is null,
            "the new disk votes"
        );
        await TestCluster.CatchUpAsync(wiped);
        Assert.True(wiped.Log.Image.TryGetTopic(Id(1), out _));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_voter_that_lost_its_vote_follows_and_does_not_count()
    {
        await using TestCluster cluster = await StartAsync(options: new RaftOptions { RequestTimeout = TimeSpan.FromSeconds(2) });
        await cluster[1].Log.DecideAsync(Create(1));
        TestNode follower = await cluster.FollowerAsync();
        follower.Crash(CrashMode.KeepAll);
        follower.Disk.Root.Delete("raft-state");
        follower.Start();
        TestNode leader = await cluster.LeaderAsync();
        await leader.Log.DecideAsync(Create(2));
        await Eventually.TrueAsync(() => follower.Log.Image.TryGetTopic(Id(2), out _), "it follows");
        foreach (TestNode other in cluster.Nodes.Where(node => node != leader && node != follower))
        {
            other.Crash(CrashMode.KeepAll);
        }

        Assert.Contains(await leader.Log.RefusedAsync(Create(3)), (ErrorCode[])[ErrorCode.OutcomeUnknown, ErrorCode.MetadataUnavailable]);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_member_far_behind_gets_a_snapshot_in_pieces()
    {
        await using TestCluster cluster = await StartAsync(
            options: new RaftOptions { SnapshotEveryEntries = 10, SnapshotChunkBytes = 700 }
        );
        TestNode late = await cluster.FollowerAsync();
        late.Crash(CrashMode.DropUnflushed);
        TestNode leader = await cluster.LeaderAsync();
        for (int i = 1; i <= 80; i++)
        {
            await leader.Log.DecideAsync(Create(i, partitions: 3));
        }

        late.Start();

        await Eventually.TrueAsync(() => late.Log.Image.TopicCount == 80, "it has everything");
        AssertAllEqual(cluster);
        late.Crash(CrashMode.DropUnflushed);
        late.Start();
        Assert.InRange(late.Log.Image.TopicCount, 70, 80);
        await TestCluster.CatchUpAsync(late);
        AssertAllEqual(cluster);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task The_status_tells_of_leaders_and_wakes_those_who_wait()
    {
        await using TestCluster cluster = await StartAsync();
        TestNode leader = await cluster.LeaderAsync();
        TestNode follower = await cluster.FollowerAsync();
        await Eventually.TrueAsync(() => follower.Status.Leader == leader.Member.Node, "the follower knows the leader");
        QuorumStatus before = follower.Status;
        ValueTask change = follower.Log.WaitForStatusChangeAsync(before.Sequence, CancellationToken.None);

        leader.Crash(CrashMode.KeepAll);

        await change.AsTask().WaitAsync(TimeSpan.FromMinutes(1));
        await Eventually.TrueAsync(() => follower.Status.Term > before.Term && follower.Status.Leader is not null, "a new leader is known");
        Assert.Equal(3, follower.Status.Members.Count);
    }

    /// <summary>A test node does not query its peers before it opens its log, like a node whose query came just too early.</summary>
    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_voter_that_has_opened_its_log_learns_that_the_quorum_started_without_it()
    {
        await using TestCluster cluster = await StartAsync(options: new RaftOptions { RestartWait = TimeSpan.FromSeconds(1) });
        await cluster[1].StopAsync();
        await cluster[2].StopAsync();
        await cluster[3].StopAsync();
        cluster[2].Start();
        cluster[3].Start();
        await Eventually.TrueAsync(() => cluster[2].Status.IsUnconfirmed, "the wait ends");

        cluster[1].Start();
        await Eventually.TrueAsync(() => cluster[1].Status.MissedUnconfirmedStart, "the voter knows that it was absent");
        await Eventually.TrueAsync(() => !cluster[2].Status.IsUnconfirmed, "the quorum is confirmed");
        Assert.True(cluster[2].Status.MustSkipEpochs);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Skipped_terms_tell_a_voter_to_distrust_its_commit_index_after_the_quorum_is_confirmed()
    {
        await using TestCluster cluster = await StartAsync(options: new RaftOptions { RestartWait = TimeSpan.FromSeconds(1) });
        await ReturnWithOlderCopyBesideLaggingVoterAsync(cluster);
        await Eventually.TrueAsync(() => cluster[3].Status.Term > TermGap.Size && cluster[3].Status.Leader is not null, "a leader");

        cluster[1].Start(new QuorumAtStart(IsUnconfirmed: false, cluster[3].Status.Term));

        Assert.True(cluster[1].Status.MissedUnconfirmedStart);
        await TestCluster.CatchUpAsync(cluster[1]);
        Assert.Single(cluster[1].Log.Image.Topics);
    }

    /// <summary>The voter opens its log without a response from the others, so it applies the entries that they have lost.</summary>
    [Theory]
    [InlineData(10_000, 0)]
    [InlineData(10_000, 12)]
    [InlineData(4, 0)]
    [InlineData(4, 1)]
    [InlineData(4, 30)]
    [Trait("Speed", "Slow")]
    public async Task A_voter_that_has_applied_lost_entries_asks_for_a_restart_and_then_adopts_the_log_and_reports_the_loss(
        int snapshotEvery,
        int laterTopics
    )
    {
        await using TestCluster cluster = await StartAsync(
            options: new RaftOptions { RestartWait = TimeSpan.FromSeconds(1), SnapshotEveryEntries = snapshotEvery }
        );
        Action restore = await CopyWithOneTopicAsync(cluster[2]);
        await TestCluster.CatchUpAsync(cluster[3]);
        await cluster[3].StopAsync();
        for (int lost = 2; lost < 10; lost++)
        {
            await cluster[1].Log.DecideAsync<MetadataOutcome.TopicCreated>(Create(lost));
        }

        await cluster[1].StopAsync();
        await cluster[2].StopAsync();
        restore();
        cluster[2].Start();
        cluster[3].Start();
        TestNode leader = await cluster.LeaderAsync();
        for (int later = 0; later < laterTopics; later++)
        {
            await leader.Log.DecideAsync<MetadataOutcome.TopicCreated>(Create(10 + later));
        }

        cluster[1].Start();
        await Eventually.TrueAsync(() => cluster[1].Log.Diverged.IsCompleted, "the voter notices that its state has diverged");
        await cluster[1].StopAsync();
        await cluster[1].QueryAndStartAsync(cluster[2].Member.Node, cluster[3].Member.Node);

        await Eventually.TrueAsync(
            () => cluster[1].Log.Image.Events.Any(static happened => happened.Kind == ClusterEventKind.MetadataLost),
            "the voter reports the loss"
        );
        Assert.Equal(1 + laterTopics, cluster[1].Log.Image.TopicCount);
        Assert.False(cluster[1].Log.Diverged.IsCompleted);
        Assert.False(cluster[1].Status.HasLostVote);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_voter_with_a_snapshot_that_missed_an_unconfirmed_start_reports_nothing_if_no_entry_is_lost()
    {
        await using TestCluster cluster = await StartAsync(
            options: new RaftOptions { RestartWait = TimeSpan.FromSeconds(1), SnapshotEveryEntries = 1 }
        );
        await cluster[1].Log.DecideAsync(Create(1));
        await cluster[1].StopAsync();
        await cluster[2].StopAsync();
        await cluster[3].StopAsync();
        cluster[2].Start();
        cluster[3].Start();
        await (await cluster.LeaderAsync()).Log.DecideAsync(Create(2));

        await cluster[1].QueryAndStartAsync(cluster[2].Member.Node, cluster[3].Member.Node);

        Assert.True(cluster[1].Log.Image.TryGetTopic(Id(1), out _), "the snapshot is kept");
        await TestCluster.CatchUpAsync(cluster[1]);
        Assert.Equal((2, 0L), (cluster[1].Log.Image.TopicCount, cluster[1].Log.Image.EventCount));
        Assert.False(cluster[1].Log.Diverged.IsCompleted);
    }

    private Task<TestCluster> StartAsync(int voters = 3, RaftOptions? options = null) => TestCluster.StartAsync(voters, options, Engine);

    /// <summary>Leaves the first node stopped. Only it has the second topic.</summary>
    private static async Task ReturnWithOlderCopyBesideLaggingVoterAsync(TestCluster cluster, bool isEmpty = false)
    {
        Action restore = await CopyWithOneTopicAsync(cluster[2]);
        await TestCluster.CatchUpAsync(cluster[3]);
        cluster.Network.Cut(cluster[3].Member.Node, cluster[1].Member.Node);
        cluster.Network.Cut(cluster[3].Member.Node, cluster[2].Member.Node);
        await cluster[1].Log.DecideAsync<MetadataOutcome.TopicCreated>(Create(2));
        cluster[1].Crash(CrashMode.DropUnflushed);
        cluster[2].Crash(CrashMode.DropUnflushed);
        restore();
        if (isEmpty)
        {
            cluster[2].DeleteLog();
        }

        await Eventually.TrueAsync(() => cluster[3].Status.Leader != cluster[3].Member.Node, "an isolated leader steps down");
        cluster.Network.Heal();
        cluster[2].Start();
    }

    private static async Task<List<long>> AllocateUntilAsync(TestNode node, CancellationToken stop)
    {
        List<long> ids = [];
        while (!stop.IsCancellationRequested)
        {
            ids.Add((await node.Log.DecideAsync<MetadataOutcome.ProducerIdsAllocated>(new AllocateProducerIdsCommand(1))).First.Value);
        }

        return ids;
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_quorum_with_a_round_trip_above_the_election_timeout_replaces_a_silent_leader()
    {
        await using TestCluster cluster = await StartAsync(options: new RaftOptions { RequestTimeout = TimeSpan.FromMinutes(1) });
        await cluster[1].Log.DecideAsync<MetadataOutcome.TopicCreated>(Create(1));
        TestNode first = await cluster.LeaderAsync();

        cluster.Network.Delay = TimeSpan.FromMilliseconds(220);
        first.Crash(CrashMode.KeepAll, isSeen: false);

        await (await cluster.LeaderAsync()).Log.DecideAsync<MetadataOutcome.TopicCreated>(Create(2));
    }

    private static IReadOnlyList<QuorumMemberStatus> MembersAtLeader(TestCluster cluster) => cluster.LeaderOrNone?.Status.Members ?? [];

    private static void AssertAllEqual(TestCluster cluster)
    {
        List<byte[]> images = [];
        foreach (TestNode node in cluster.Nodes.Where(node => node.IsRunning))
        {
            ArrayBufferWriter<byte> bytes = new();
            MetadataState.WriteImage(node.Log.Image, bytes);
            images.Add(bytes.WrittenSpan.ToArray());
        }

        Assert.All(images, image => Assert.Equal(images[0], image));
    }

    private static async Task<Action> CopyWithOneTopicAsync(TestNode node)
    {
        await node.Log.DecideAsync(Create(1));
        await node.StopAsync();
        Action restore = node.CopyDisk();
        node.Start();
        await TestCluster.CatchUpAsync(node);
        return restore;
    }
}
