using GoQueue.Broker.Groups;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Delivery;

public sealed class FilteredGroupTests
{
    [Fact]
    public async Task A_group_receives_and_counts_only_matching_messages()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        Worker worker = new(broker.Groups, "billing", "orders");
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders with { Filter = "key == 'x'" });
        await broker.PublishAsync(partition, Batches.Keyed("y=0", "x=1", "=2", "x=3", "y=4"));
        Assert.Equal(2, (await broker.Groups.PositionOfAsync()).Lag);

        IReadOnlyList<Delivered> jobs = await worker.PollAsync();
        Assert.Equal(["1", "3"], jobs.Select(static job => job.Value));
        await worker.AckAsync(jobs[1]);
        Assert.Equal(1, (await broker.Groups.PositionOfAsync()).Lag);
        await worker.AckAsync(jobs[0]);
        GroupPartition position = await broker.Groups.PositionOfAsync();
        Assert.Equal((0, position.End), (position.Lag, position.Committed));
    }

    [Theory]
    [InlineData(GroupOrder.None)]
    [InlineData(GroupOrder.Key)]
    public async Task A_changed_filter_applies_to_redeliveries_and_after_a_reset_to_the_past(GroupOrder order)
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        Worker worker = new(broker.Groups, "billing", "orders");
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders with { Filter = "key != 'z'" }, order: order);
        await broker.PublishAsync(partition, Batches.Keyed("x=x1", "z=z1", "y=y1", "x=x2"));
        await worker.SettleAsync(Settlement.Return, await worker.PollAsync(), TimeSpan.Zero);

        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders with { Filter = "key != 'y'" });
        await broker.PublishAsync(partition, Batches.Keyed("y=y2", "z=z2"));
        Assert.Equal("x1 x2 z2", await worker.PollValuesAsync());

        (
            await broker.Groups.ResetOffsetsAsync(new ResetOffsetsRequest("billing", "orders", new ResetTarget.Earliest(), false), default)
        ).Require();
        Assert.Equal(4, (await broker.Groups.PositionOfAsync()).Lag);
        Assert.Equal("x1 x2 z1 z2", await worker.PollValuesAsync());
    }

    [Theory]
    [InlineData(PriorityLane.Normal)]
    [InlineData(PriorityLane.Low)]
    [Trait("Speed", "Slow")]
    public async Task One_poll_scans_a_bounded_range_and_a_long_poll_finds_a_distant_match(PriorityLane lane)
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        Worker worker = new(broker.Groups, "billing", "orders");
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders with { Filter = "has(headers['goqueue-fairness-key'])" });
        for (int i = 0; i < 40; i++)
        {
            await broker.PublishAsync(partition, Batches.Of(lane, [.. Enumerable.Repeat(new string('v', 200), 1000)]));
        }

        await broker.PublishAsync(partition, Batches.Fair(lane, ("acme", "match")));
        await Eventually.TrueAsync(
            async () => await broker.Groups.PositionOfAsync() is { Lag: 1, IsLagEstimate: false },
            "the lag is exact"
        );
        Assert.Empty(await worker.PollAsync(maxBytes: 1000));
        Assert.Equal("match", Assert.Single(await worker.PollAsync(wait: TimeSpan.FromMinutes(1))).Value);
    }

    [Fact]
    public async Task A_response_from_a_compacted_topic_contains_each_message_once()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders", new TopicSettingsPatch { CleanupPolicy = CleanupPolicy.Compact });
        Worker worker = new(broker.Groups, "billing", "orders");
        await broker.PublishAsync(partition, Batches.Keyed("x=0", "y=1", "z=2"));
        await worker.SettleAsync(Settlement.Return, await worker.PollAsync(max: 1), TimeSpan.Zero);

        using PollResult result = (
            await broker.Groups.PollAsync(new PollRequest("billing", ["orders"], 9, 1 << 20, TimeSpan.Zero, null), default)
        ).Require();
        Assert.Equal(["0=0", "1=1", "2=2"], Batches.Read(Assert.Single(result.Partitions).Slices));
    }
}
