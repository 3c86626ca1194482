using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.Delivery.Visibility;
using GoQueue.Broker.Policies;
using GoQueue.Core;

namespace GoQueue.Broker.Tests.Delivery;

public sealed class RetiredRetryTests
{
    /// <summary>The poll of a consumer can run between the admission of retention's sweep and its selection.</summary>
    [Fact]
    public void No_poll_delivers_a_retry_whose_backoff_retention_has_ended()
    {
        TimeSpan due = TimeSpan.FromHours(1);
        DeliveryAttempts failed = new(1, 1);
        BackoffQueue backoffs = new();
        backoffs.Enqueue(new MessageRun(new Offset(10), 3, failed), due);
        DroppedMessages ofConsumer = new(default, retriesBelow: Offset.Zero, overdueBelow: Offset.Zero);

        backoffs.RetireBelow(new Offset(12));

        MessageRun retired = backoffs.Dequeue();
        Assert.True(ofConsumer.Includes(retired.First, retired.History));
        ofConsumer.Add(ofConsumer.PrefixOf(retired));
        Assert.Equal([new MessageRun(new Offset(10), 2, failed)], ofConsumer.Retired);
        Assert.Equal((new MessageRun(new Offset(12), 1, failed), due), Assert.Single(backoffs.UnorderedItems));
    }
}
