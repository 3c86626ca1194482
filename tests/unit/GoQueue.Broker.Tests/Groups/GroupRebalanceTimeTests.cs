using System.Diagnostics;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Metadata.Groups;
using GoQueue.Testing;
using Xunit.Abstractions;

namespace GoQueue.Broker.Tests.Groups;

/// <summary>On real threads and clocks, with a metadata log that flushes.</summary>
[Trait("Speed", "Slow")]
public sealed class GroupRebalanceTimeTests(ITestOutputHelper output)
{
    [Fact]
    public async Task A_hundred_members_share_three_hundred_partitions_soon_after_they_joined_and_what_stays_never_pauses()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        await cluster.CreateAsync(partitions: 300);
        using CancellationTokenSource stopping = new();
        RealConsumer first = new(cluster, "n1");
        List<RealConsumer> consumers = [first];
        List<Task> running = [first.RunAsync(stopping.Token)];
        await Eventually.TrueAsync(() => first.Owned.Count == 300, "the first member reads everything");

        long began = Stopwatch.GetTimestamp();
        for (int i = 1; i < 100; i++)
        {
            consumers.Add(new RealConsumer(cluster, $"n{1 + (i % 3)}"));
            running.Add(consumers[i].RunAsync(stopping.Token));
        }

        await Eventually.TrueAsync(() => consumers.TrueForAll(consumer => consumer.Owned.Count == 3), "everybody has three");
        TimeSpan joined = Stopwatch.GetElapsedTime(began);
        consumers.ForEach(consumer => consumer.Lost.Clear());

        RealConsumer leaver = consumers[50];
        began = Stopwatch.GetTimestamp();
        await cluster[leaver.Node].Broker.Api.Groups.LeaveAsync("billing", leaver.Member!, CancellationToken.None);
        consumers.Remove(leaver);
        await Eventually.TrueAsync(() => consumers.Sum(consumer => consumer.Owned.Count) == 300, "its partitions have other readers");
        TimeSpan left = Stopwatch.GetElapsedTime(began);

        output.WriteLine(
            $"99 members join one that has everything: {joined.TotalMilliseconds:0} ms; one leaves: {left.TotalMilliseconds:0} ms"
        );
        Assert.All(consumers, consumer => Assert.Empty(consumer.Lost));
        stopping.Cancel();
        await Task.WhenAll(running);
    }

    private sealed class RealConsumer(TestCluster cluster, string node)
    {
        private volatile IReadOnlyList<TopicPartition> owned = [];

        public string Node { get; } = node;

        public string? Member { get; private set; }

        public IReadOnlyList<TopicPartition> Owned => owned;

        /// <summary>What it was asked to give back.</summary>
        public List<TopicPartition> Lost { get; } = [];

        public async Task RunAsync(CancellationToken stopping)
        {
            await Task.Yield();
            Result<Membership> joined = await cluster[Node]
                .Broker.Api.Groups.JoinAsync(
                    new JoinRequest("billing", ["orders"], GroupType.Exclusive, null, null, "10.0.0.1"),
                    CancellationToken.None
                );
            Assert.True(joined.IsOk, joined.Error.ToString());
            (Member, int epoch) = (joined.Value.Member, joined.Value.Epoch);
            owned = joined.Value.Assignment;
            while (!stopping.IsCancellationRequested)
            {
                HeartbeatRequest beat = new("billing", Member, epoch, owned) { MaxWait = TimeSpan.FromSeconds(1) };
                Result<HeartbeatResult> answer = await cluster[Node].Broker.Api.Groups.HeartbeatAsync(beat, CancellationToken.None);
                if (!answer.IsOk)
                {
                    owned = [];
                    return; // it left
                }

                epoch = answer.Value.Epoch;
                Lost.AddRange(answer.Value.Revoked);
                owned = answer.Value.Assignment;
            }
        }
    }
}
