using GoQueue.Broker.Groups;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Metadata.Groups;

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
}
