using GoQueue.Broker.Groups;
using GoQueue.Core;

namespace GoQueue.Broker.Tests.Delivery;

public sealed class ReceivedDeliveriesTests
{
    private static readonly TopicId Topic = new(Guid.Parse("0f0e0d0c-0b0a-0908-0706-050403020100"));

    [Fact]
    public void The_newest_delivery_of_each_assigned_partition_is_kept()
    {
        ReceivedDeliveries first = ReceivedDeliveries.Nothing.With([Polled(0, 71), Polled(1, 72)], [At(0), At(1)]);
        ReceivedDeliveries second = first.With([Polled(1, 73)], [At(1), At(2)]);

        Assert.Equal((71, 72, 0), (first.Of(At(0)), first.Of(At(1)), first.Of(At(2))));
        Assert.Equal((0, 73, 0), (second.Of(At(0)), second.Of(At(1)), second.Of(At(2))));
    }

    [Fact]
    public void It_travels_as_a_text()
    {
        ReceivedDeliveries received = ReceivedDeliveries.Nothing.With([Polled(0, -71), Polled(3, long.MaxValue)], [At(0), At(3)]);

        Assert.True(ReceivedDeliveries.TryParse(received.ToString(), out ReceivedDeliveries read));
        Assert.Equal((-71, long.MaxValue), (read.Of(At(0)), read.Of(At(3))));
        Assert.Equal(received.ToString(), read.ToString());
        Assert.True(ReceivedDeliveries.TryParse(ReceivedDeliveries.Nothing.ToString(), out read));
        Assert.Equal(0, read.Of(At(0)));
    }

    [Theory]
    [InlineData("x")]
    [InlineData("AQ==")]
    [InlineData("AgAB")]
    [InlineData("not base 64 at all")]
    public void Anything_else_is_refused(string text) => Assert.False(ReceivedDeliveries.TryParse(text, out _));

    private static TopicPartition At(int partition) => new(Topic, new PartitionIndex(partition));

    private static PolledPartition Polled(int partition, long delivery) =>
        new("orders", At(partition), [], [new LeasedRange(Offset.Zero, 1, delivery, 1)], UnixMillis.None);
}
