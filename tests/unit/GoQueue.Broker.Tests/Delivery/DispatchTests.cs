using GoQueue.Broker.Delivery.Operations;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Core.Records;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Delivery;

/// <summary>How polls find their partitions, and what happens to leases that reach no client.</summary>
public sealed class DispatchTests
{
    private static readonly TimeSpan Long = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task A_message_costs_one_lease_request_however_many_workers_wait()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        await cluster.CreateAsync(partitions: 16);
        ClusterNode node = cluster["n2"];
        await new Worker(node.Broker.Api.Groups, "billing", "orders").PollAsync();
        using CancellationTokenSource stop = new();
        int received = 0;
        Task[] polls = [.. Enumerable.Range(0, 100).Select(WaitAsync)];
        await Eventually.TrueAsync(() => node.Broker.Services.Leader.Dispatch.Waiting == polls.Length, "all workers wait");
        int before = node.Peers.CallsOf(PeerMessageKind.ForwardedFetch);

        for (int sent = 1; sent <= 10; sent++)
        {
            await cluster["n1"].PublishAsync(Batches.Of("a"));
            await Eventually.TrueAsync(() => Volatile.Read(ref received) == sent, "a worker receives the message");
        }

        Assert.InRange(node.Peers.CallsOf(PeerMessageKind.ForwardedFetch) - before, 10, 30);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.WhenAll(polls));

        async Task WaitAsync(int worker)
        {
            PollRequest request = new("billing", ["orders"], 1, 1 << 20, Long, null) { Consumer = $"worker-{worker}" };
            using PollResult result = (await node.Broker.Api.Groups.PollAsync(request, stop.Token)).Require();
            Interlocked.Add(ref received, result.MessageCount);
        }
    }

    [Fact]
    public async Task A_poll_without_a_wait_finds_a_message_whose_hint_was_lost()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        await cluster.CreateAsync(partitions: 4);
        Worker worker = new(cluster["n2"].Broker.Api.Groups, "billing", "orders");
        Assert.Empty(await worker.PollAsync());

        cluster["n1"].Peers.DropsMessages = true;
        await cluster["n1"].PublishAsync(Batches.Of("a"));

        Assert.Equal("a", await worker.PollValuesAsync());
    }

    [Fact]
    public async Task Priorities_share_the_deliveries_across_partitions()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.CreateAsync("orders", new TopicSettingsPatch { PriorityUnit = PriorityUnit.Messages }, partitions: 2);
        TopicPartition[] partitions = broker.PartitionsOf("orders");
        await broker.PublishAsync(partitions[0], Batches.Of(PriorityLane.Critical, [.. Enumerable.Repeat("critical", 200)]));
        await broker.PublishAsync(partitions[1], Batches.Of(PriorityLane.Normal, [.. Enumerable.Repeat("normal", 200)]));
        Worker worker = new(broker.Groups, "billing", "orders");

        int normal = 0;
        for (int i = 0; i < 130; i++)
        {
            normal += Assert.Single(await worker.PollAsync(max: 1)).Value == "normal" ? 1 : 0;
        }

        Assert.InRange(normal, 20, 40); // the weights are 50 and 15
    }

    [Fact]
    public async Task Partitions_with_the_same_priorities_share_one_round()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.CreateAsync("orders", new TopicSettingsPatch { PriorityUnit = PriorityUnit.Messages }, partitions: 12);
        foreach (TopicPartition partition in broker.PartitionsOf("orders"))
        {
            await broker.PublishAsync(partition, Batches.Of(PriorityLane.Critical, [.. Enumerable.Repeat("critical", 50)]));
            await broker.PublishAsync(partition, Batches.Of(PriorityLane.Normal, [.. Enumerable.Repeat("normal", 50)]));
        }

        Worker worker = new(broker.Groups, "billing", "orders");
        int normal = 0;
        for (int i = 0; i < 65; i++)
        {
            normal += Assert.Single(await worker.PollAsync(max: 1)).Value == "normal" ? 1 : 0;
        }

        Assert.InRange(normal, 10, 20); // the weights are 50 and 15
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Speed", "Slow")]
    public async Task A_lease_whose_response_is_lost_is_released_without_an_attempt(bool isDurable)
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        await cluster.CreateAsync();
        ClusterNode node = cluster["n2"];
        await node.Broker.Api.GroupAdmin.DeclareAsync(
            DeclaredGroups.OfOrders with
            {
                DurableLeases = isDurable,
                VisibilityMillis = 600_000,
                Concurrency = 1,
            }
        );
        await cluster["n1"].PublishAsync(Batches.Of("a"));
        int lost = 0;
        node.Peers.LosesAnswer = async kind =>
            kind == PeerMessageKind.ForwardedFetch
            && Volatile.Read(ref lost) == 0
            && (await cluster["n1"].Broker.Api.Groups.PositionOfAsync()).InFlight > 0
            && Interlocked.Exchange(ref lost, 1) == 0;

        Delivered job = Assert.Single(await new Worker(node.Broker.Api.Groups, "billing", "orders").PollAsync(wait: Long));

        Assert.Equal((1, 1), (lost, job.Attempt));
    }

    [Fact]
    public async Task A_release_that_overtakes_its_request_prevents_the_lease()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        GroupImage group = await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders);
        await broker.PublishAsync(partition, Batches.Of("a"));

        (await broker.Routes.OperateAsync(partition, new ReleaseOperation(group.Id, [77]).ToOperation(), default)).Dispose();
        (await broker.Routes.OperateAsync(partition, ForwardedLease(group, 77), default)).Dispose();

        Assert.Equal(1, Assert.Single(await new Worker(broker.Groups, "billing", "orders").PollAsync()).Attempt);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_release_is_retried_while_a_previous_leader_can_restore_the_lease()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        await cluster.CreateAsync();
        (ClusterNode first, ClusterNode second) = (cluster["n1"], cluster["n2"]);
        GroupImage group = await first.Broker.Api.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders with { DurableLeases = true });
        Worker worker = new(first.Broker.Api.Groups, "billing", "orders");
        Assert.Empty(await worker.PollAsync());
        await first.PublishAsync(Batches.Of("a"));
        await Eventually.TrueAsync(async () => (await second.ReadAllAsync(fromFollower: true)).Count == 1, "n2 has the high watermark");

        // Only n1 stores the lease, and n1 stays in sync.
        Offset committed = first.Broker.Replicas.Single().LogEnd;
        cluster.Network.Cut(first.Id);
        Task<OperationReply> leasing = first
            .Broker.Api.Routes.Local.OperateAsync(cluster.Partition, ForwardedLease(group, 77), default)
            .AsTask();
        await Eventually.TrueAsync(() => first.Broker.Replicas.Single().LogEnd > committed, "the lease is appended");
        await cluster.ElectAsync("n2");
        using OperationReply failed = await leasing;
        Assert.Equal(ErrorCode.OutcomeUnknown, failed.Error.Code);
        await Eventually.TrueAsync(() => second.Offsets(cluster.Partition).IsOk, "n2 is the leader");

        Assert.Equal(ErrorCode.OffsetNotAvailable, await ReleaseAsync(second));

        await cluster.ElectAsync("n1");
        await first.Broker.ReachedAsync(cluster.Metadata.Image.Version);
        cluster.Network.Heal(first.Id);
        await Eventually.TrueAsync(async () => await ReleaseAsync(first) == ErrorCode.None, "n1 releases the lease");
        Assert.Equal(1, Assert.Single(await worker.PollAsync(wait: Long)).Attempt);

        async Task<ErrorCode> ReleaseAsync(ClusterNode leader)
        {
            PartitionOperation release = new ReleaseOperation(group.Id, [77]).ToOperation();
            using OperationReply reply = await leader.Broker.Api.Routes.Local.OperateAsync(cluster.Partition, release, default);
            return reply.Error.Code;
        }
    }

    [Fact]
    public async Task A_lease_that_its_node_never_confirms_expires_without_a_failure()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders", new TopicSettingsPatch { MaxAttempts = 1 });
        GroupImage group = await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders);
        await broker.PublishAsync(partition, Batches.Of("a"));
        Worker worker = new(broker.Groups, "billing", "orders");

        (await broker.Routes.OperateAsync(partition, ForwardedLease(group, 77), default)).Dispose();
        Assert.Empty(await worker.PollAsync());
        broker.Time.Advance(Long);

        Assert.Equal(2, (await worker.NextAsync(Long)).Attempt); // marked as a redelivery, and not dead-lettered
    }

    private static PartitionOperation ForwardedLease(GroupImage group, long delivery) =>
        new LeaseRequest(group.Id, 0, GroupStart.Earliest, 10, 1 << 20, 100, Long, "lost")
        {
            Origin = new LeaseOrigin(new NodeId("other"), delivery, null, MayFill: true),
        }.ToOperation();
}
