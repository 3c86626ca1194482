using GoQueue.Broker.Delivery.Operations;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Metadata.Groups;
using GoQueue.Storage.Directories;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Delivery;

/// <summary>Leases that survive a failover or a restart.</summary>
public sealed class DurableLeaseTests
{
    private static readonly GroupSettings Durable = DeclaredGroups.OfOrders with { DurableLeases = true, VisibilityMillis = 600_000 };

    [Fact]
    public async Task After_a_failover_a_job_stays_leased_and_its_receipt_works()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        await cluster.CreateAsync();
        await cluster["n1"].PublishAsync(Batches.Of("a", "b", "released"));
        await cluster["n2"].Broker.Api.GroupAdmin.DeclareAsync(Durable);
        Worker worker = new(cluster["n2"].Broker.Api.Groups, "billing", "orders");
        IReadOnlyList<Delivered> jobs = await worker.PollAsync(wait: TimeSpan.FromSeconds(30));
        await worker.SettleAsync(Settlement.Extend, [jobs[2]], TimeSpan.Zero);

        await cluster["n1"].CrashAsync();
        await cluster.FenceAsync("n1");

        Assert.Equal("released", Assert.Single(await worker.PollAsync(wait: TimeSpan.FromSeconds(30))).Value);
        Assert.Equal([ErrorCode.None], await worker.AckAsync(jobs[0] with { Receipt = jobs[0].Receipt with { Count = 2 } }));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_receipt_is_not_reported_as_unknown_while_its_acknowledgement_can_be_lost()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        await cluster.CreateAsync();
        ClusterNode first = cluster["n1"];
        await first.PublishAsync(Batches.Of("a"));
        GroupImage group = await first.Broker.Api.GroupAdmin.DeclareAsync(Durable);
        Worker worker = new(first.Broker.Api.Groups, "billing", "orders");
        Delivered job = Assert.Single(await worker.PollAsync(wait: TimeSpan.FromSeconds(30)));

        // Only n1 stores the acknowledgement.
        Offset committed = first.Broker.Replicas.Single().LogEnd;
        cluster.Network.Cut(first.Id);
        Task<ErrorCode> acknowledging = AckAsync(first);
        await Eventually.TrueAsync(() => first.Broker.Replicas.Single().LogEnd > committed, "the acknowledgement is appended");

        Assert.Equal(ErrorCode.OffsetNotAvailable, await AckAsync(first));

        await cluster.FenceAsync("n1");
        Assert.Equal(ErrorCode.OutcomeUnknown, await acknowledging);
        await Eventually.TrueAsync(() => cluster.Leader.Offsets(cluster.Partition).IsOk, "the new leader serves requests");
        Assert.Equal(ErrorCode.None, await AckAsync(cluster.Leader));
        Assert.Equal(ErrorCode.UnknownReceipt, await AckAsync(cluster.Leader));

        async Task<ErrorCode> AckAsync(ClusterNode leader)
        {
            SettleOperation ack = new(group.Id, group.Name, Settlement.Acknowledge, null, null, [job.Receipt]);
            using OperationReply reply = await leader.Broker.Api.Routes.Local.OperateAsync(cluster.Partition, ack.ToOperation(), default);
            return (reply.Error.Code == ErrorCode.None ? SettleReply.Read(reply.Body.Span)![0].Error : reply.Error).Code;
        }
    }

    [Theory]
    [InlineData(Settlement.Acknowledge)]
    [InlineData(Settlement.Return)]
    [Trait("Speed", "Slow")]
    public async Task A_receipt_is_not_reported_as_unknown_while_its_settlement_waits_for_the_disk(Settlement settlement)
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        await cluster.CreateAsync();
        ClusterNode leader = cluster["n1"];
        await leader.PublishAsync(Batches.Of("a", "b"));
        GroupImage group = await leader.Broker.Api.GroupAdmin.DeclareAsync(Durable);
        Worker worker = new(leader.Broker.Api.Groups, "billing", "orders");
        IReadOnlyList<Delivered> jobs = await worker.PollAsync(wait: TimeSpan.FromSeconds(30));

        using ManualResetEventSlim disk = new();
        TaskCompletionSource hung = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Task hanging = leader.Broker.Replicas.Single().InspectAsync(_ => hung.TrySetResult() && disk.Wait(TimeSpan.FromMinutes(1)));
        await hung.Task;
        Task<ErrorCode[]> first = SettleAsync(jobs[0]); // ends the lease in memory before it first waits
        ErrorCode[] retried = await SettleAsync(jobs[0]);
        disk.Set();
        await hanging;

        Assert.Equal([ErrorCode.OffsetNotAvailable], retried);
        Assert.Equal([ErrorCode.None], await first);
        Assert.Equal([ErrorCode.UnknownReceipt, ErrorCode.None], await worker.SettleAsync(settlement, jobs));

        async Task<ErrorCode[]> SettleAsync(Delivered job)
        {
            SettleOperation settle = new(group.Id, group.Name, settlement, null, null, [job.Receipt]);
            using OperationReply reply = await leader.Broker.Api.Routes.Local.OperateAsync(
                cluster.Partition,
                settle.ToOperation(),
                default
            );
            return reply.Error.Code == ErrorCode.None
                ? [.. SettleReply.Read(reply.Body.Span)!.Select(one => one.Error.Code)]
                : [reply.Error.Code];
        }
    }

    [Fact]
    public async Task After_a_restart_a_lease_ends_at_its_extended_time_and_keeps_its_attempt()
    {
        VirtualDisk disk = new();
        await using (TestBroker before = TestBroker.Open(disk))
        {
            await before.PublishAsync(await before.CreateAsync("orders"), Batches.Of("a"));
            await before.GroupAdmin.DeclareAsync(Durable);
            Worker first = new(before.Groups, "billing", "orders");
            await first.SettleAsync(Settlement.Return, await first.PollAsync(), TimeSpan.Zero);
            await first.SettleAsync(Settlement.Extend, await first.PollAsync(visibility: TimeSpan.FromSeconds(1)), TimeSpan.FromSeconds(9));
        }

        await using TestBroker broker = TestBroker.Open(disk);
        Worker worker = new(broker.Groups, "billing", "orders");
        broker.Time.Advance(TimeSpan.FromSeconds(8));
        Assert.Empty(await worker.PollAsync());
        broker.Time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(3, (await worker.NextAsync(TimeSpan.FromSeconds(1))).Attempt);
    }

    [Fact]
    public async Task A_restored_lease_blocks_its_key_and_a_revoked_lease_is_not_restored()
    {
        VirtualDisk disk = new();
        IReadOnlyList<Delivered> jobs;
        await using (TestBroker before = TestBroker.Open(disk))
        {
            await before.PublishAsync(await before.CreateAsync("orders"), Batches.Keyed("x=x1", "y=y1", "y=y2", "x=x2"));
            await before.GroupAdmin.DeclareAsync(Durable, order: GroupOrder.Key);
            Worker first = new(before.Groups, "billing", "orders");
            jobs = await first.PollAsync(max: 3);
            await first.SettleAsync(Settlement.Return, [jobs[1]], TimeSpan.Zero);
        }

        await using TestBroker broker = TestBroker.Open(disk);
        Worker worker = new(broker.Groups, "billing", "orders");
        Assert.Equal([ErrorCode.UnknownReceipt], await worker.AckAsync(jobs[2]));
        Assert.Equal("y1 y2", await worker.PollValuesAsync());
        Assert.Equal([ErrorCode.None], await worker.AckAsync(jobs[0]));
        Assert.Equal("x2", await worker.PollValuesAsync());
    }
}
