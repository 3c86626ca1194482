using GoQueue.Consensus.Core;
using GoQueue.Consensus.DotNext;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Commands;
using GoQueue.Storage.Directories;
using GoQueue.Testing;

namespace GoQueue.Consensus.Tests.Cluster;

/// <summary>
/// Goal: with five voters nothing is decided that fewer than three have on their devices, whichever engine counts. Method: all nodes
/// propose, two at a time lose their power and come back so far behind that they need snapshots, and every flush and decision is traced.
/// </summary>
public sealed class CommitTraceTests
{
    private const int Voters = 5;

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 2)]
    [Trait("Speed", "Slow")]
    public async Task Nothing_is_decided_that_fewer_than_three_of_five_have_flushed(bool isDotNext, int seed)
    {
        CommitTrace trace = new(Voters);
        Random random = new(seed);
        await using TestCluster cluster = await TestCluster.StartAsync(
            Voters,
            new RaftOptions { SnapshotEveryEntries = 25 },
            (directory, genesis, options, environment) =>
                RaftMetadataLog.OpenWith(
                    (start, wake) => Traced(start, wake, options, environment),
                    directory,
                    genesis,
                    options,
                    environment
                )
        );
        using CancellationTokenSource stop = new();
        Task[] proposers = [.. cluster.Nodes.Select(node => Task.Run(() => ProposeAsync(node, stop.Token)))];
        for (int round = 0; round < 3; round++)
        {
            TestNode leader = await cluster.LeaderAsync();
            TestNode[] victims = [.. cluster.Nodes.Where(node => round == 1 || node != leader).OrderBy(_ => random.Next()).Take(2)];
            foreach (TestNode victim in victims)
            {
                victim.Crash(CrashMode.DropUnflushed);
            }

            leader = await cluster.LeaderAsync();
            long target = leader.Log.Image.NextProducerId.Value + 80;
            await Eventually.TrueAsync(
                () => cluster.LeaderOrNone?.Log.Image.NextProducerId.Value >= target,
                "three of five go on deciding"
            );
            foreach (TestNode victim in victims)
            {
                victim.Start();
                await TestCluster.CatchUpAsync(victim);
            }
        }

        await stop.CancelAsync();
        await Task.WhenAll(proposers);
        Assert.Empty(trace.Complaints);
        Assert.True(trace.Decisions > 3 * 80, $"{trace.Decisions} decisions were traced");

        IRaftCore Traced(RaftStart start, Action wake, RaftOptions options, RaftEnvironment environment) =>
            isDotNext
                ? new TracedEngine(new DotNextCore(start, options, environment, wake), start, trace, environment.Seed)
                : new TracedCore(new RaftCore(start, options, new Random(environment.Seed), TimeSpan.Zero), start, trace, environment.Seed);
    }

    [Fact]
    public void The_trace_complains_of_what_two_of_five_have()
    {
        CommitTrace trace = new(Voters);
        trace.Flushed(new NodeId("n1"), 7, static _ => 3);
        trace.Flushed(new NodeId("n2"), 7, static _ => 3);
        trace.Flushed(new NodeId("n3"), 6, static _ => 3);
        trace.Flushed(new NodeId("n4"), 7, static _ => 2);
        trace.Decided(new NodeId("n1"), 6, 3);
        Assert.Empty(trace.Complaints);

        trace.Decided(new NodeId("n1"), 7, 3);

        Assert.Contains("2 of 5", Assert.Single(trace.Complaints), StringComparison.Ordinal);
    }

    private static async Task ProposeAsync(TestNode node, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            if (!node.IsRunning)
            {
                await Task.Delay(5, CancellationToken.None);
                continue;
            }

            try
            {
                // A node that dies answers nothing more; the next attempt goes to its next life.
                await node
                    .Log.ProposeAsync(new AllocateProducerIdsCommand(1), stop)
                    .AsTask()
                    .WaitAsync(TimeSpan.FromSeconds(1), CancellationToken.None);
            }
            catch (Exception over) when (over is OperationCanceledException or TimeoutException or ObjectDisposedException)
            {
                // Crashed, or the end of the test.
            }
        }
    }
}
