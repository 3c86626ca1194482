using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Delivery;

public sealed class PoisonMessageTests
{
    private static readonly TimeSpan Visibility = TimeSpan.FromSeconds(1);

    /// <summary>The worker crashes without acknowledging anything whenever it holds the poison message.</summary>
    [Theory]
    [InlineData(1, false, PriorityLane.Normal, null)]
    [InlineData(3, false, PriorityLane.Normal, null)]
    [InlineData(3, true, PriorityLane.Normal, null)]
    [InlineData(2, true, PriorityLane.High, null)]
    [InlineData(3, false, PriorityLane.Normal, GroupOrder.Key)]
    public async Task Only_the_message_that_crashes_the_worker_is_dead_lettered(
        int maxAttempts,
        bool prefetches,
        PriorityLane lane,
        GroupOrder? order
    )
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.CreateAsync("jobs", new TopicSettingsPatch { MaxAttempts = maxAttempts }, partitions: 3);
        TopicPartition[] partitions = broker.PartitionsOf("jobs");
        await broker.PublishAsync(partitions[0], Batches.Of("a", "poison", "b"));
        await broker.PublishAsync(partitions[1], Batches.Of(lane, "c", "d"));
        await broker.PublishAsync(partitions[2], Batches.Of("e"));
        Worker worker = new(broker.Groups, "workers", "jobs", order: order);
        List<string> processed = [];
        int crashes = 0;

        await Eventually.TrueAsync(
            async () =>
            {
                List<Delivered> held = [.. await worker.PollAsync(visibility: Visibility)];
                while (prefetches && await worker.PollAsync(visibility: Visibility) is { Count: > 0 } more)
                {
                    held.AddRange(more);
                }

                if (held.Exists(static message => message.Value == "poison"))
                {
                    crashes++;
                    broker.Time.Advance(Visibility);
                    await Eventually.TrueAsync(
                        () =>
                        {
                            broker.Leader.Deliveries.Sweep(id => broker.LoopOf(id).LeadingEpoch);
                            return !broker.Leader.Deliveries.IsExpiring;
                        },
                        "the leases expire"
                    );
                }
                else
                {
                    await worker.AckAsync(held);
                    processed.AddRange(held.Select(static message => message.Value));
                }

                return (await broker.Groups.DescribeAsync("workers", default)).Value.Partitions.All(static partition =>
                    partition is { Lag: 0, Error.Code: ErrorCode.None }
                );
            },
            "every message is settled"
        );

        Assert.Equal(["a", "b", "c", "d", "e"], processed.Order(StringComparer.Ordinal));
        Assert.Equal(["poison"], await new Worker(broker.Groups, "readers", "jobs.dlq").ValuesAsync());
        Assert.Equal(Math.Max(2, maxAttempts), crashes);
    }
}
