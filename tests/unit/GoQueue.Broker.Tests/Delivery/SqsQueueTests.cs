using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Metadata.Groups;
using GoQueue.Partitions.Cursors;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Delivery;

/// <summary>The rules of SQS queues that need a failover or a large backlog.</summary>
public sealed class SqsQueueTests
{
    private const string Group = "orders.sqs";

    private static readonly TimeSpan Wait = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Visibility = TimeSpan.FromMinutes(10);

    [Fact]
    public async Task A_failing_key_with_a_large_backlog_does_not_hide_the_keys_after_it()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        Worker worker = await DeclareAsync(broker.Api);
        for (int i = 0; i < 30; i++)
        {
            await broker.PublishAsync(partition, Batches.Keyed(Enumerable.Repeat("a=" + new string('x', 100), 1000)));
        }

        await broker.PublishAsync(partition, Batches.Keyed("b=healthy"));
        await worker.SettleAsync(Settlement.Return, await worker.PollAsync(max: 1), TimeSpan.Zero);
        Assert.Equal("healthy", Assert.Single(await worker.PollAsync(max: 1)).Value);
    }

    [Fact]
    public async Task A_late_deletion_ends_the_lease_of_another_consumer_after_the_message_has_left_the_log()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        await broker.GroupAdmin.DeclareAsync(
            DeclaredGroups.OfOrders with
            {
                DurableLeases = true,
                Queue = new QueueSettings(0, "{}"),
            },
            name: Group
        );
        await broker.PublishAsync(partition, Batches.Of("a"));
        Worker worker = new(broker.Groups, Group, "orders");
        Delivered late = Assert.Single(await worker.PollAsync(visibility: TimeSpan.FromSeconds(1)));
        broker.Time.Advance(TimeSpan.FromSeconds(2));
        await Eventually.TrueAsync(async () => (await worker.PollAsync(visibility: Visibility)).Count == 1, "the message returns");
        (await broker.Partitions.DeleteMessagesAsync(partition, Offset.None, default)).Require();

        SettleRequest deletion = new(Group, Settlement.Acknowledge, [late.Receipt]) { AcceptsLateReceipts = true };
        Assert.Equal(ErrorCode.None, (await broker.Groups.SettleAsync(deletion, default)).Require()[0].Error.Code);

        Assert.Equal(0, (await broker.Groups.PositionOfAsync(Group)).InFlight);
    }

    [Fact]
    public async Task A_restored_lease_that_ends_does_not_overtake_a_returned_message()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        await cluster.CreateAsync();
        Worker worker = await DeclareAsync(cluster["n2"].Broker.Api);
        await cluster["n1"].PublishAsync(Batches.Keyed("a=1", "a=2"));
        IReadOnlyList<Delivered> batch = await worker.PollAsync(2, Visibility, Wait);
        await worker.SettleAsync(Settlement.Return, [batch[0]], TimeSpan.Zero);

        await FailOverAsync(cluster);
        Assert.Equal([ErrorCode.None], await worker.SettleAsync(Settlement.Return, [batch[1]], TimeSpan.Zero));

        Delivered first = Assert.Single(await worker.PollAsync(1, Visibility, Wait));
        Assert.Equal("1", first.Value);
        Assert.Empty(await worker.PollAsync());
        await worker.AckAsync(first);
        Assert.Equal("2", Assert.Single(await worker.PollAsync(1, Visibility, Wait)).Value);
    }

    [Fact]
    public async Task A_retried_receive_gets_the_same_lease_through_any_node_and_after_a_failover()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        await cluster.CreateAsync();
        Worker worker = await DeclareAsync(cluster["n2"].Broker.Api);
        await cluster["n1"].PublishAsync(Batches.Keyed("a=1"));
        (Delivered message, ReceiveStamp stamp) = await ReceiveAsync(cluster["n2"], 7);

        Assert.Equal((message, stamp with { IsRepeated = true }), await ReceiveAsync(cluster["n3"], 7));
        await FailOverAsync(cluster);

        // The node of the first attempt notices only now that its client has left.
        Assert.Equal([ErrorCode.LeaseExpired], await worker.SettleAsync(Settlement.Withdraw, [message]));
        Assert.Equal([ErrorCode.LeaseExpired], await worker.SettleAsync(Settlement.Extend, [message], TimeSpan.Zero));
        Assert.Equal(message, (await ReceiveAsync(cluster["n3"], 7)).Message);
        Assert.Equal([ErrorCode.None], await worker.AckAsync(message));
    }

    [Fact]
    public async Task The_time_of_the_first_receive_survives_a_failover()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        await cluster.CreateAsync();
        Worker worker = await DeclareAsync(cluster["n2"].Broker.Api);
        await cluster["n1"].PublishAsync(Batches.Keyed("a=1"));
        (Delivered message, ReceiveStamp stamp) = await ReceiveAsync(cluster["n2"], 0);
        await worker.SettleAsync(Settlement.Return, [message], TimeSpan.Zero);

        await FailOverAsync(cluster);
        (Delivered second, ReceiveStamp later) = await ReceiveAsync(cluster["n3"], 0);
        Assert.Equal((2, stamp.Last), (second.Attempt, later.First));
    }

    private static async Task<(Delivered Message, ReceiveStamp Stamp)> ReceiveAsync(ClusterNode node, long attemptId)
    {
        PollRequest request = new(Group, ["orders"], 10, 1 << 20, Wait, Visibility) { AttemptId = attemptId };
        using PollResult result = (await node.Broker.Api.Groups.PollAsync(request, default)).Value;
        return (Assert.Single(Worker.Read(result)), result.Partitions[0].Leases[0].Stamp!);
    }

    private static async Task FailOverAsync(TestCluster cluster)
    {
        await cluster["n1"].CrashAsync();
        await cluster.FenceAsync("n1");
        await Eventually.TrueAsync(() => cluster.Leader.Offsets(cluster.Partition).IsOk, "the new leader serves requests");
    }

    private static async Task<Worker> DeclareAsync(BrokerApi api)
    {
        GroupSettings settings = DeclaredGroups.OfOrders with { DurableLeases = true, Queue = new QueueSettings(0, "{}") };
        await api.GroupAdmin.DeclareAsync(settings, order: GroupOrder.Key, name: Group);
        return new Worker(api.Groups, Group, "orders");
    }
}
