using GoQueue.Broker.Groups;
using GoQueue.Broker.Redriving;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Tests.Delivery;

public sealed class SplitOrderTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_reloaded_group_still_waits_for_the_parent(bool cancelsFirst)
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.PublishAsync(await broker.CreateAsync("orders"), Batches.Keyed("k=1"));
        GroupImage group = await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders, order: GroupOrder.Key);
        TopicPartition added = await broker.AddPartitionAsync("orders");
        Worker worker = new(broker.Groups, "billing", "orders");
        Delivered first = Assert.Single(await worker.PollAsync(visibility: TimeSpan.FromHours(1)));
        if (cancelsFirst)
        {
            await broker.PublishAsync(added, Batches.WithIds("id=cancelled"));
            Assert.True((await broker.Api.ActAsync(JobAction.Cancel, "id")).IsChanged);
        }

        await broker.PublishAsync(added, Batches.Keyed("k=2"));
        broker.Leader.Deliveries.DropUpTo((added, group.Id), broker.LoopOf(added).LeadingEpoch);

        Assert.Empty(await worker.PollAsync());
        await worker.AckAsync(first);
        Assert.Equal("2", Assert.Single(await broker.PollSoonAsync(worker)).Value);
    }

    [Fact]
    public async Task A_redrive_that_was_routed_before_a_split_is_retried()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition parent = await broker.CreateAsync("orders");
        TopicImage before = broker.Topics.Describe("orders").Require();
        await broker.CreateAsync("orders.dlq");
        Redrive job = (await broker.Redrives.PlanAsync("orders.dlq", new RedriveChoice(), "test", static _ => true, default)).Require();
        await broker.AddPartitionAsync("orders");
        DeadLetterMover mover = new(broker.BrokerSide(), broker.Metadata, broker.Routes, broker.Groups, broker.Transactions, job);

        Result<List<SkippedDeadLetter>> moved = await mover.MoveAsync([
            new(default, before, parent.Partition, PriorityLane.Normal, [1], [1], []),
        ]);

        Assert.Equal(ErrorCode.Overloaded, moved.Error.Code);
    }
}
