using GoQueue.Consensus.Tests.Contract;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Quorum;
using GoQueue.Testing;
using static GoQueue.Consensus.Tests.Contract.MetadataCommands;

namespace GoQueue.Consensus.Tests.Cluster;

/// <summary>Machines that behave badly without being gone. The other engine derives a class, and owes the same.</summary>
public class HardshipTests
{
    private protected virtual OpenLog Engine => RaftMetadataLog.Open;

    [Fact]
    public async Task Wall_clocks_that_jump_hold_nothing_up()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(3, options: null, Engine);
        int number = 0;
        foreach (TimeSpan jump in new[] { TimeSpan.FromDays(400), TimeSpan.FromDays(-400), TimeSpan.FromMinutes(3) })
        {
            foreach (TestNode node in cluster.Nodes)
            {
                node.Clock.Offset = jump;
                await node.Log.DecideAsync<MetadataOutcome.TopicCreated>(Create(++number));
            }
        }

        foreach (TestNode node in cluster.Nodes)
        {
            await TestCluster.CatchUpAsync(node);
            Assert.Equal(number, node.Log.Image.TopicCount);
        }
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_voter_that_takes_everything_and_answers_nothing_holds_nobody_up()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(3, options: null, Engine);
        await cluster[1].Log.DecideAsync(Create(1));
        TestNode follower = await cluster.FollowerAsync();
        cluster.Network.Silence(follower.Member.Node);
        await cluster.Nodes.First(node => node != follower).Log.DecideAsync<MetadataOutcome.TopicCreated>(Create(2));
        cluster.Network.Heal();
        await TestCluster.CatchUpAsync(follower);

        TestNode leader = await cluster.LeaderAsync();
        cluster.Network.Silence(leader.Member.Node);
        TestNode other = cluster.Nodes.First(node => node != leader);
        await other.Log.DecideAsync<MetadataOutcome.TopicCreated>(Create(3));
        cluster.Network.Heal();
        await TestCluster.CatchUpAsync(leader);

        Assert.All(cluster.Nodes, node => Assert.True(node.Log.Image.TryGetTopic(Id(2), out _)));
        Assert.True(leader.Log.Image.TryGetTopic(Id(3), out _));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_full_disk_under_one_voter_holds_nobody_up_and_it_catches_up_with_room()
    {
        const int large = 4000; // partitions: a few such topics are more than what a log has reserved
        await using TestCluster cluster = await TestCluster.StartAsync(3, options: null, Engine);
        TestNode full = await cluster.FollowerAsync();
        full.Disk.Capacity = 1;
        int number = 0;
        while (number < 12)
        {
            TestNode other = cluster.Nodes.First(node => node != full);
            await other.Log.DecideAsync<MetadataOutcome.TopicCreated>(Create(++number, partitions: large));
        }

        Assert.True(full.Log.Image.TopicCount < number, "its disk has no room for all of it");
        full.Disk.Capacity = long.MaxValue;
        await TestCluster.CatchUpAsync(full);
        Assert.Equal(number, full.Log.Image.TopicCount);
    }

    /// <summary>Whoever leads without room refuses, or leaves the lead to another; with room again everything goes on.</summary>
    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_full_disk_under_the_leader_loses_nothing()
    {
        const int large = 4000;
        await using TestCluster cluster = await TestCluster.StartAsync(3, options: null, Engine);
        TestNode full = await cluster.LeaderAsync();
        full.Disk.Capacity = 1;
        List<int> decided = [];
        for (int number = 1; number <= 12; number++)
        {
            Result<MetadataOutcome> result = await cluster
                .Nodes.First(node => node != full)
                .Log.ProposeAsync(Create(number, partitions: large), CancellationToken.None);
            if (result.IsOk)
            {
                decided.Add(number);
            }
        }

        full.Disk.Capacity = long.MaxValue;
        await Eventually.TrueAsync(
            async () => (await full.Log.ProposeAsync(Create(100), CancellationToken.None)).IsOk,
            "it goes on with room"
        );
        foreach (TestNode node in cluster.Nodes)
        {
            await TestCluster.CatchUpAsync(node);
            Assert.All(decided, number => Assert.True(node.Log.Image.TryGetTopic(Id(number), out _)));
        }
    }
}
