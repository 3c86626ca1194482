using GoQueue.Consensus.Core;
using GoQueue.Consensus.DotNext;
using GoQueue.Consensus.Tests.Cluster;
using GoQueue.Consensus.Tests.Contract;
using GoQueue.Core;
using GoQueue.Metadata;
using static GoQueue.Consensus.Tests.Contract.MetadataCommands;

namespace GoQueue.Consensus.Tests.DotNextEngine;

/// <summary>DotNext gives up the lead whenever it likes, also between two steps of the loop.</summary>
[Trait("Speed", "Slow")]
public sealed class LostLeadTests
{
    [Fact]
    public async Task A_lead_that_is_lost_between_the_question_and_the_proposal_costs_neither()
    {
        Action<NodeId> whenAboutToPropose = static _ => { };
        await using TestCluster cluster = await TestCluster.StartAsync(
            open: (directory, genesis, options, environment) =>
                RaftMetadataLog.OpenWith(
                    (start, wake) =>
                        new Hesitant(new DotNextCore(start, options, environment, wake), start, () =>
                            Volatile.Read(ref whenAboutToPropose)(environment.Node)
                        ),
                    directory,
                    genesis,
                    options,
                    environment
                )
        );
        TestNode leader = await cluster.LeaderAsync();
        int times = 0;
        Volatile.Write(ref whenAboutToPropose, node =>
        {
            if (node == leader.Member.Node && Interlocked.Increment(ref times) == 1)
            {
                cluster.Network.Silence(node);
                SpinWait.SpinUntil(() => cluster.Nodes.Exists(other => other != leader && other.Status.IsLeader), TimeSpan.FromMinutes(1));
                cluster.Network.Heal();
            }
        });

        await leader.Log.DecideAsync<MetadataOutcome.TopicCreated>(Create(1));

        await leader.Log.DecideAsync<MetadataOutcome.TopicCreated>(Create(2)); // its log has not stopped
        Assert.True(times >= 1);
        Assert.Equal(2, leader.Log.Image.TopicCount);
    }

    private sealed class Hesitant(IRaftEngine engine, RaftStart start, Action whenAboutToPropose)
        : TracedEngine(engine, start, new CommitTrace(3), seed: 1)
    {
        public override Error? ProposalError
        {
            get
            {
                Error? refused = base.ProposalError;
                if (refused is null)
                {
                    whenAboutToPropose();
                }

                return refused;
            }
        }
    }
}
