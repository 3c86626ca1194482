using GoQueue.Consensus.DotNext;
using GoQueue.Consensus.Tests.Cluster;
using GoQueue.Consensus.Tests.Contract;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Testing;
using static GoQueue.Consensus.Tests.Contract.MetadataCommands;

namespace GoQueue.Consensus.Tests.DotNextEngine;

public sealed class LaggingProposerTests
{
    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_follower_gets_the_result_of_its_proposal_although_the_leader_has_taken_several_snapshots()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(3, new RaftOptions { SnapshotEveryEntries = 7 }, DotNextQuorum.Open);
        TestNode leader = await cluster.LeaderAsync();
        TestNode follower = await cluster.FollowerAsync();
        await follower.Log.DecideAsync<MetadataOutcome.TopicCreated>(Create(1));

        // The follower can still send, but receives nothing until the leader has all topics.
        const int Topics = 60;
        MemoryTransport inbox = cluster.Network.Find(leader.Member.Node, follower.Member.Node)!;
        inbox.Post(() => SpinWait.SpinUntil(() => leader.Log.Image.TopicCount == Topics, TimeSpan.FromMinutes(1)));
        await leader.Log.DecideAsync<MetadataOutcome.TopicCreated>(Create(2)); // Occupies the one request in flight.
        Task<Result<MetadataOutcome>> proposal = follower.Log.ProposeAsync(Create(3), CancellationToken.None).AsTask();
        await Eventually.TrueAsync(() => leader.Log.Image.TopicCount == 3, "the leader has committed the proposal");
        for (int topic = 4; topic <= Topics; topic++)
        {
            await leader.Log.DecideAsync<MetadataOutcome.TopicCreated>(Create(topic));
        }

        Assert.True((await proposal).TryGet(out MetadataOutcome? outcome, out Error error), error.Detail);
        Assert.IsType<MetadataOutcome.TopicCreated>(outcome);
    }
}
