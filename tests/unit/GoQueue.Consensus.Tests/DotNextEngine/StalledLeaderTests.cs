using System.Collections.Concurrent;
using GoQueue.Consensus.DotNext;
using GoQueue.Consensus.Tests.Cluster;
using GoQueue.Consensus.Tests.Contract;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Testing;
using static GoQueue.Consensus.Tests.Contract.MetadataCommands;

namespace GoQueue.Consensus.Tests.DotNextEngine;

public sealed class StalledLeaderTests
{
    [Fact]
    [Trait("Speed", "Slow")]
    public async Task The_other_voters_commit_while_the_loop_of_the_former_leader_is_blocked()
    {
        ConcurrentDictionary<NodeId, ITurnScheduler> loops = [];
        await using TestCluster cluster = await TestCluster.StartAsync(
            open: (directory, genesis, options, environment) =>
            {
                loops[environment.Node] = environment.Loop;
                return DotNextQuorum.Open(directory, genesis, options, environment);
            }
        );
        TestNode stalled = await cluster.LeaderAsync();
        TestNode other = cluster.Nodes.First(node => node != stalled);
        TaskCompletionSource recovered = new();
        try
        {
            loops[stalled.Member.Node].Schedule(new BlockedTurn(recovered.Task));
            stalled.Log.Abstain(true);

            await Eventually.TrueAsync(() => other.Status.Leader is { } leader && leader != stalled.Member.Node, "another node leads");
            for (int topic = 1; topic <= 20; topic++)
            {
                await other.Log.DecideAsync<MetadataOutcome.TopicCreated>(Create(topic));
            }
        }
        finally
        {
            recovered.SetResult();
        }

        stalled.Log.Abstain(false);
        await Eventually.TrueAsync(() => stalled.Log.Image.TopicCount == 20, "the former leader catches up");
    }

    private sealed class BlockedTurn(Task recovered) : ITurn
    {
        public void RunTurn() => SpinWait.SpinUntil(() => recovered.IsCompleted);
    }
}
