using System.Reflection;
using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.Groups;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Broker.Tests.Transactions;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Delivery;

/// <summary>The cursor from which a leader builds a delivery.</summary>
public sealed class LoadedCursorTests
{
    [Fact]
    public async Task A_load_that_a_reset_has_overtaken_is_repeated()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        await broker.PublishAsync(partition, Batches.Of("a"));
        GroupImage group = await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders);
        Worker worker = new(broker.Groups, "billing", "orders");
        await worker.AckAsync(await worker.PollAsync());
        broker.Leader.Deliveries.Drop((partition, group.Id), broker.Leader.Deliveries.Find(partition, group.Id)!);
        ILeaderPartition slow = DispatchProxy.Create<ILeaderPartition, SlowInspection>();
        ((SlowInspection)slow).Target = broker.LoopOf(partition);

        ValueTask<Result<GroupDelivery>> loading = broker.Leader.Deliveries.OpenAsync(slow, group.Id, null, 0);
        (await broker.Groups.ResetOffsetsAsync(new("billing", "orders", new ResetTarget.Earliest(), IsDryRun: false), default)).Require();
        ((SlowInspection)slow).Returned.SetResult();

        Assert.Equal(Offset.Zero, (await loading).Require().State.Leases.Next);
    }

    [Fact]
    public async Task A_durable_lease_is_not_stored_before_the_compacted_messages_of_its_key_are_settled()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync(
            "orders",
            new() { SegmentMillis = 1000, CleanupPolicy = CleanupPolicy.Compact }
        );
        GroupImage group = await broker.GroupAdmin.DeclareAsync(
            DeclaredGroups.OfOrders with
            {
                DurableLeases = true,
            },
            order: GroupOrder.Key
        );
        foreach (string value in (string[])["a", "b", "c"])
        {
            await broker.PublishAsync(partition, Batches.Keyed($"x={value}"));
        }

        Worker worker = new(broker.Groups, "billing", "orders");
        IReadOnlyList<Delivered> first = await worker.PollAsync(max: 1, TimeSpan.FromHours(10));
        await worker.PollAsync(); // b and c now wait for their key
        await worker.AckAsync(first);
        await broker.CleanAsync("orders");
        Assert.Single(await broker.ReadAllAsync(partition));

        Delivered last = Assert.Single(await worker.PollAsync(max: 1));

        // A new leader can still have b, and would deliver it after c.
        Result<bool> isSettled = await broker
            .LoopOf(partition)
            .InspectAsync(state =>
                state.Cursors.TryGet(group.Id, out Partitions.Cursors.GroupCursor? cursor) && cursor.IsSettled(first[0].Offset.Next)
            );
        Assert.Equal(("c", true), (last.Value, isSettled.Require()));
    }

    [Theory]
    [InlineData(GroupType.Exclusive, GroupOrder.None)]
    [InlineData(GroupType.Shared, GroupOrder.Key)]
    public async Task A_transaction_does_not_settle_a_value_before_the_compacted_messages_of_its_key(GroupType type, GroupOrder order)
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync(
            "orders",
            new() { SegmentMillis = 1000, CleanupPolicy = CleanupPolicy.Compact }
        );
        Offset older = (await broker.PublishAsync(partition, Batches.Keyed("x=a"))).BaseOffset;
        await broker.PublishAsync(partition, Batches.Keyed("x=b"));
        await broker.CleanAsync("orders");
        DeclareGroupRequest declaration = new("billing", DeclareMode.CreateOrUpdate, _ => DeclaredGroups.OfOrders)
        {
            Type = type,
            Order = order,
        };
        GroupImage group = (await broker.GroupAdmin.DeclareAsync(declaration, default)).Require();
        Member member = await Member.JoinAsync(broker, type);
        TransactionReference transaction = await TransactionSteps.BeginAsync(broker, "billing-1");

        Delivered newer = Assert.Single(await member.PollAsync());
        Assert.Equal(ErrorCode.None, await member.SettleAsync(Settlement.Acknowledge, newer, null, transaction));

        // A new leader can still have a, and would deliver it after the transaction has settled b.
        Result<bool> isSettled = await broker
            .LoopOf(partition)
            .InspectAsync(state => state.Cursors.TryGet(group.Id, out Partitions.Cursors.GroupCursor? cursor) && cursor.IsSettled(older));
        Assert.Equal(("b", true), (newer.Value, isSettled.Require()));
    }

    /// <summary>Holds back the results of inspections, which have already run.</summary>
    public class SlowInspection : DispatchProxy
    {
        internal ILeaderPartition Target { get; set; } = null!;

        internal TaskCompletionSource Returned { get; } = new();

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            object? result = targetMethod!.Invoke(Target, args);
            return targetMethod.Name == nameof(ILeaderPartition.InspectAsync)
                ? typeof(SlowInspection)
                    .GetMethod(nameof(HoldAsync))!
                    .MakeGenericMethod(targetMethod.ReturnType.GenericTypeArguments)
                    .Invoke(this, [result])
                : result;
        }

        public async Task<T> HoldAsync<T>(Task<T> inspection)
        {
            await Returned.Task;
            return await inspection;
        }
    }
}
