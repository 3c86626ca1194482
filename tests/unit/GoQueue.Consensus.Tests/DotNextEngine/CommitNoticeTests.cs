using System.Collections.Concurrent;
using GoQueue.Consensus.Core;
using GoQueue.Consensus.DotNext;
using GoQueue.Consensus.Tests.Cluster;
using GoQueue.Consensus.Tests.Contract;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Testing;
using static GoQueue.Consensus.Tests.Contract.MetadataCommands;

namespace GoQueue.Consensus.Tests.DotNextEngine;

/// <summary>Voters hear of a decision by one message of ours, and need not wait for DotNext's next round.</summary>
public sealed class CommitNoticeTests
{
    [Fact]
    public async Task A_voter_takes_over_the_commit_that_its_leader_tells_it()
    {
        ConcurrentDictionary<NodeId, long> taken = new();
        await using TestCluster cluster = await TestCluster.StartAsync(
            open: (directory, genesis, options, environment) =>
                RaftMetadataLog.OpenWith(
                    (start, wake) =>
                        new Listening(new DotNextCore(start, options, environment, wake), start, commit =>
                            taken[environment.Node] = commit
                        ),
                    directory,
                    genesis,
                    options,
                    environment
                )
        );
        int topics = 0;

        // A round of DotNext may be quicker by chance, so there are decisions until the message has been the first at two nodes.
        await Eventually.TrueAsync(
            async () =>
            {
                await cluster[1].Log.DecideAsync<MetadataOutcome.TopicCreated>(Create(++topics));
                return taken.Count >= 2;
            },
            "both followers learned of a decision from the message"
        );
    }

    private sealed class Listening(IRaftEngine engine, RaftStart start, Action<long> whenTaken)
        : TracedEngine(engine, start, new CommitTrace(3), seed: 1)
    {
        public override void Step(RaftInput input, TimeSpan at, List<RaftEffect> into)
        {
            long before = Commit;
            base.Step(input, at, into);
            if (input is RaftInput.Received { Message: RaftMessage.Heartbeat told } && told.Commit > before && told.Commit == Commit)
            {
                whenTaken(Commit);
            }
        }
    }
}
