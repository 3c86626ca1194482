using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Tests;

public sealed class WrongClockTests
{
    private static readonly TopicSettingsPatch ForAnHour = new() { RetentionMillis = 3_600_000, TimestampType = TimestampType.Append };

    [Theory]
    [InlineData(48)]
    [InlineData(-48)]
    public async Task A_clock_that_the_cluster_contradicts_expires_neither_messages_nor_ids(int hours)
    {
        await using TestBroker broker = TestBroker.Open();
        broker.Agreed.Update(UnixMillis.From(broker.Time), broker.Time.GetElapsedTime(0));
        TopicPartition orders = await broker.CreateAsync("orders", ForAnHour);
        await broker.PublishAsync(orders, Batches.WithIds("a=before"));

        broker.SystemClock.Skew = TimeSpan.FromHours(hours);
        Assert.Equal(UnixMillis.From(broker.Time), (await broker.PublishAsync(orders, Batches.WithIds("b=during"))).Find(0).Timestamp);
        await broker.CleanAsync("orders");
        broker.Time.Advance(TimeSpan.FromMinutes(2));
        await broker.CleanAsync("orders");
        broker.SystemClock.Skew = TimeSpan.Zero;
        await broker.CleanAsync("orders");

        Assert.Equal(2, (await broker.PublishAsync(orders, Batches.WithIds("a=again", "b=again"))).Duplicates?.Length);
        Assert.Equal(["before", "during"], await new Worker(broker.Groups, "g", "orders").ValuesAsync());
    }

    [Fact]
    public async Task A_single_node_keeps_its_messages_when_its_clock_goes_back_and_returns()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition orders = await broker.CreateAsync("orders", ForAnHour);
        await broker.PublishAsync(orders, Batches.Of("a"));

        broker.SystemClock.Skew = TimeSpan.FromHours(-2);
        await broker.CleanAsync("orders");
        broker.SystemClock.Skew = TimeSpan.Zero;
        await broker.CleanAsync("orders");

        Assert.Equal(["0=a"], await broker.ReadAllAsync(orders));
    }

    [Fact]
    public async Task A_single_node_applies_retention_only_after_a_forward_step_has_lasted_a_minute()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition orders = await broker.CreateAsync("orders", ForAnHour);
        await broker.PublishAsync(orders, Batches.Of("a"));

        broker.SystemClock.Skew = TimeSpan.FromHours(2);
        await broker.CleanAsync("orders");
        Assert.Equal(0, (await broker.OffsetsAsync(orders)).LogStart.Value);

        broker.Time.Advance(TimeSpan.FromMinutes(1));
        await broker.CleanAsync("orders");
        Assert.Equal(1, (await broker.OffsetsAsync(orders)).LogStart.Value);
    }
}
