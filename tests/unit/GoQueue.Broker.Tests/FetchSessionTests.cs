using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Topics;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests;

/// <summary>A fetch session through what happens to its exchanges: no partition falls out of it.</summary>
public sealed class FetchSessionTests
{
    private const int Partitions = 6;

    /// <summary>
    /// Goal: a partition whose answer was lost is asked for again. Method: with two requests under way the answer of one is lost now and
    /// then and the other's arrives; before, the latter brought the session back, and what the lost one had carried was never asked for
    /// again (found by power-all, seed 21, of the chaos runs).
    /// </summary>
    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Every_partition_comes_level_after_answers_were_lost_one_at_a_time()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        await cluster.CreateAsync(TopicSettings.Default with { RetentionMillis = -1 }, partitions: Partitions);
        Random random = new(5);
        for (int round = 0; round < 15; round++)
        {
            cluster["n2"].Peers.LosesAnswer = async kind =>
            {
                if (kind != PeerMessageKind.ReplicaFetch)
                {
                    return false;
                }

                await Task.Delay(TimeSpan.FromMilliseconds(Draw(random) * 10)); // how long it travels; several are on their way
                return Draw(random) < 0.3;
            };
            for (int i = 0; i < 60; i++)
            {
                TopicPartition partition = new(cluster.Partition.Topic, new PartitionIndex(i % Partitions));
                Assert.True(
                    (
                        await cluster.Leader.Broker.Api.Partitions.PublishAsync(
                            new Operations.PublishRequest(partition, Batches.Of($"{round}-{i}"), Operations.Acks.Leader)
                        )
                    ).IsOk
                );
            }

            cluster["n2"].Peers.LosesAnswer = null;
            await Eventually.TrueAsync(
                () => Ends(cluster, "n2").SequenceEqual(Ends(cluster, "n1")),
                $"n2 has everything after round {round}"
            );
        }
    }

    /// <summary>
    /// Goal: one lost answer does not hold up a follower, and with it acknowledgements and the ends of transactions, until its request
    /// times out. Method: the answer that carries a message is lost without a word, and requests have ten minutes.
    /// </summary>
    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_follower_notices_a_lost_answer_before_its_request_times_out()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(2, configure: static options =>
            options with
            {
                Replication = options.Replication with { FetchTimeout = TimeSpan.FromMinutes(10) },
            }
        );
        await cluster.CreateAsync(TopicSettings.Default with { MinInSyncReplicas = 2 }, partitions: 1, "n1", "n2");
        Assert.True((await cluster.Leader.PublishAsync(Batches.Of("before"))).IsOk);
        int lost = 0;
        cluster["n2"].Peers.LosesAnswer = kind =>
            kind == PeerMessageKind.ReplicaFetch && Interlocked.Exchange(ref lost, 1) == 0
                ? new TaskCompletionSource<bool>().Task
                : Task.FromResult(false);
        Assert.True((await cluster.Leader.PublishAsync(Batches.Of("a")).WaitAsync(TimeSpan.FromMinutes(1))).IsOk);
        Assert.True((await cluster.Leader.PublishAsync(Batches.Of("b")).WaitAsync(TimeSpan.FromMinutes(1))).IsOk);
        Assert.Equal(1, lost);
    }

    private static double Draw(Random random)
    {
        lock (random)
        {
            return random.NextDouble();
        }
    }

    private static IEnumerable<long> Ends(TestCluster cluster, string node) =>
        cluster[node]
            .Broker.Replicas.OrderBy(static loop => loop.Partition)
            .Select(static (PartitionLoop loop) => loop.FlushedOffset.Value);
}
