using GoQueue.Broker.Operations;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Topics;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests;

/// <summary>
/// R11: the leadership moves from n1 to n2 while n1 runs. The tests hold back the fetch responses of the followers, so that a write is
/// appended but not committed when the metadata changes.
/// </summary>
public sealed class PlannedHandoverTests
{
    /// <summary>Longer than any wait of a test.</summary>
    private static readonly TimeSpan Never = TimeSpan.FromMinutes(2);

    private static readonly NodeList Followers = NodeList.Of(new NodeId("n2"), new NodeId("n3"));

    private readonly TaskCompletionSource<bool> released = new(TaskCreationOptions.RunContinuationsAsynchronously);

    [Theory]
    [InlineData(Acks.All, false)]
    [InlineData(Acks.All, true)]
    [InlineData(Acks.Leader, false)]
    public async Task A_write_in_flight_is_acknowledged_and_kept_and_a_later_one_is_rejected(Acks acks, bool removesLeader)
    {
        await using TestCluster cluster = await StartAsync();
        Task<PublishReceipt> inFlight = await AppendAsync(cluster, acks);

        await (removesLeader ? RemoveLeaderAsync(cluster) : cluster.ElectAsync("n2"));
        await Eventually.TrueAsync(
            () => cluster["n1"].Broker.Replicas.All(static loop => loop.Status.NotLeaderError.Code != ErrorCode.None),
            "n1 knows of the election"
        );
        PublishReceipt late = await cluster["n1"].PublishAsync(Batches.Of("late"));
        released.SetResult(false);

        Assert.Equal(ErrorCode.NotLeader, late.Error.Code);
        Assert.Equal(ErrorCode.None, (await inFlight).Error.Code);
        await Eventually.TrueAsync(() => cluster["n2"].Offsets(cluster.Partition).IsOk, "n2 leads");
        Assert.Equal(["0=first", "1=in flight"], await cluster["n2"].ReadAllAsync());
    }

    [Theory]
    [Trait("Speed", "Slow")]
    [InlineData("n1")]
    [InlineData("n2", "n3")]
    public async Task A_write_that_the_followers_do_not_fetch_in_time_is_not_acknowledged(params string[] timingOut)
    {
        await using TestCluster cluster = await StartAsync(timingOut);
        Task<PublishReceipt> inFlight = await AppendAsync(cluster, Acks.All);

        await cluster.ElectAsync("n2");

        Error error = (await inFlight).Error;
        released.SetResult(false);
        Assert.Equal(ErrorCode.OutcomeUnknown, error.Code);
        Assert.Contains("n2 leads", error.Detail, StringComparison.Ordinal);
        await Eventually.TrueAsync(() => cluster["n2"].Broker.Replicas.Single().LeadingEpoch != LeaderEpoch.None, "n2 leads");
    }

    [Fact]
    public async Task A_failover_does_not_wait_for_the_fenced_leader()
    {
        await using TestCluster cluster = await StartAsync();
        Task<PublishReceipt> inFlight = await AppendAsync(cluster, Acks.All);

        await cluster.FenceAsync("n1");

        await Eventually.TrueAsync(() => cluster["n2"].Broker.Replicas.Single().LeadingEpoch != LeaderEpoch.None, "n2 leads");

        // n1 gives the second reason if both followers leave it before it learns of the election.
        Assert.Contains((await inFlight).Error.Code, (ErrorCode[])[ErrorCode.OutcomeUnknown, ErrorCode.NotEnoughReplicasAfterAppend]);
        released.SetResult(false);
    }

    /// <param name="timingOut">The nodes with the default timeout. The others wait for the handover indefinitely.</param>
    private static async Task<TestCluster> StartAsync(params string[] timingOut)
    {
        TestCluster cluster = await TestCluster.StartAsync(configure: options =>
            timingOut.Contains(options.Node.Value)
                ? options
                : options with
                {
                    Replication = options.Replication with { HandoverTimeout = Never },
                }
        );
        await cluster.CreateAsync();
        Assert.True((await cluster["n1"].PublishAsync(Batches.Of("first"))).IsOk); // both followers are fetching
        return cluster;
    }

    private async Task<Task<PublishReceipt>> AppendAsync(TestCluster cluster, Acks acks)
    {
        cluster["n2"].Peers.LosesAnswer = _ => released.Task;
        cluster["n3"].Peers.LosesAnswer = _ => released.Task;
        Task<PublishReceipt> publish = cluster["n1"].PublishAsync(Batches.Of("in flight"), acks);
        await Eventually.TrueAsync(() => cluster["n1"].Broker.Replicas.Single().LogEnd == new Offset(2), "n1 has appended the batch");
        return publish;
    }

    private static async Task RemoveLeaderAsync(TestCluster cluster)
    {
        NodeList all = cluster.Image.Replicas;
        await ChangeAsync(all[0], all, new ReplicaAssignment(all, NodeList.Empty, NodeList.Of(all[0])));
        await ChangeAsync(Followers[0], Followers, new ReplicaAssignment(Followers, NodeList.Empty, NodeList.Empty));

        Task ChangeAsync(NodeId leader, NodeList inSync, ReplicaAssignment assignment) =>
            cluster.DecideAsync(
                new AlterPartitionsCommand([
                    new PartitionChange
                    {
                        Partition = cluster.Partition,
                        Expected = cluster.Image.PartitionEpoch,
                        Leader = leader,
                        InSync = inSync,
                        Assignment = assignment,
                    },
                ])
            );
    }
}
