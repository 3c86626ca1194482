using GoQueue.Consensus.DotNext;
using GoQueue.Consensus.Tests.Cluster;
using GoQueue.Consensus.Tests.Contract;
using GoQueue.Metadata;
using GoQueue.Metadata.Quorum;
using static GoQueue.Consensus.Tests.Contract.MetadataCommands;

namespace GoQueue.Consensus.Tests.DotNextEngine;

/// <summary>Failures, members and snapshots, with DotNext.</summary>
public sealed class DotNextClusterTests : ClusterTests
{
    private protected override OpenLog Engine => DotNextQuorum.Open;
}

public sealed class DotNextHardshipTests : HardshipTests
{
    private protected override OpenLog Engine => DotNextQuorum.Open;
}

/// <summary>The files of one engine are those of the other: a stopped cluster may change.</summary>
public sealed class EngineChangeTests
{
    [Theory]
    [Trait("Speed", "Slow")]
    [InlineData(MetadataEngine.Builtin)]
    [InlineData(MetadataEngine.DotNext)]
    public async Task A_stopped_cluster_goes_on_with_the_other_engine_and_back(MetadataEngine first)
    {
        OpenLog[] engines =
            first == MetadataEngine.Builtin ? [RaftMetadataLog.Open, DotNextQuorum.Open] : [DotNextQuorum.Open, RaftMetadataLog.Open];
        int turn = 0;
        await using TestCluster cluster = await TestCluster.StartAsync(
            options: new RaftOptions { SnapshotEveryEntries = 15 },
            open: (directory, genesis, options, environment) =>
                engines[Volatile.Read(ref turn) % 2](directory, genesis, options, environment)
        );
        for (int round = 0; round < 3; round++)
        {
            for (int i = 1; i <= 20; i++)
            {
                await cluster[1].Log.DecideAsync<MetadataOutcome.TopicCreated>(Create((round * 100) + i));
            }

            Assert.Equal(
                (round % 2 == 0) == (first == MetadataEngine.Builtin) ? MetadataEngine.Builtin : MetadataEngine.DotNext,
                cluster[1].Status.Engine
            );
            foreach (TestNode node in cluster.Nodes)
            {
                await node.StopAsync();
            }

            turn++;
            cluster.Nodes.ForEach(node => node.Start());
            await TestCluster.CatchUpAsync(cluster[1]);
            Assert.Equal(20 * (round + 1), cluster[1].Log.Image.TopicCount);
        }
    }
}
