using GoQueue.Consensus.DotNext;
using GoQueue.Consensus.Tests.Cluster;
using GoQueue.Metadata;
using GoQueue.Testing;
using static GoQueue.Consensus.Tests.Contract.MetadataCommands;

namespace GoQueue.Consensus.Tests.DotNextEngine;

/// <summary>DotNext sends a member one request at a time, so each request must carry all new entries.</summary>
public sealed class SlowMemberTests
{
    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_slow_member_catches_up_with_the_request_after_the_one_in_flight()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(open: DotNextQuorum.Open);
        TestNode leader = await cluster.LeaderAsync();
        TestNode slow = cluster.Nodes.First(node => node != leader);
        await TestCluster.CatchUpAsync(slow);
        cluster.Network.SlowNode = slow.Member.Node;
        cluster.Network.Delay = TimeSpan.FromMilliseconds(100);
        for (int i = 1; i <= 14; i++)
        {
            await leader.Log.DecideAsync<MetadataOutcome.TopicCreated>(Create(i));
        }

        HashSet<long?> acknowledged = [];
        await Eventually.TrueAsync(
            () =>
            {
                acknowledged.Add(leader.Log.Status.Members.Single(one => one.Member.Node == slow.Member.Node).MatchIndex);
                return slow.Log.Image.TopicCount == 14;
            },
            "the slow member has caught up"
        );

        // The index at the start, one whose flush was in progress, the request in flight and the next request. A new leader adds one.
        Assert.InRange(acknowledged.Count, 1, 5);
    }
}
