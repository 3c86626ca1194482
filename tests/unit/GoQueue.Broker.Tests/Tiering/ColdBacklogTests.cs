using GoQueue.Broker.Groups;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Broker.Tiering;
using GoQueue.Core;
using GoQueue.Metadata.Topics;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Tiering;

[Trait("Speed", "Slow")]
public sealed class ColdBacklogTests
{
    private const int Partitions = 8;
    private const int BatchesEach = 24;

    [Theory]
    [InlineData(2_000)]
    [InlineData(20_000)]
    public async Task A_backlog_that_exceeds_the_cache_is_downloaded_about_once(int messageBytes)
    {
        ScriptedStore store = new();
        await using TestBroker broker = TestBroker.Open(
            configure: static options => options with { Tiering = new TieringOptions { CacheBytes = 1 << 20 } },
            store: store
        );
        await broker.CreateAsync("orders", new TopicSettingsPatch { Tiered = true, LocalRetentionMillis = 0 }, partitions: Partitions);
        TopicPartition[] partitions = broker.PartitionsOf("orders");
        int perBatch = 20_000 / messageBytes;
        foreach (TopicPartition partition in partitions)
        {
            for (int i = 0; i < BatchesEach * perBatch; i++)
            {
                await broker.PublishAsync(partition, Batches.Of($"{partition} {i}".PadRight(messageBytes, '.')));
            }
        }

        await Eventually.TrueAsync(
            () =>
            {
                broker.Time.Advance(TimeSpan.FromSeconds(10));
                return Array.TrueForAll(partitions, partition => broker.LoopOf(partition).FirstKept.Value >= BatchesEach * perBatch);
            },
            "the backlog is evicted"
        );

        long before = store.ReadBytes;
        Assert.NotNull(await broker.Partitions.EstimateTimeAsync(partitions[0], Offset.Zero, default));
        Assert.Equal(Offset.Zero, await broker.Partitions.EstimateOffsetAsync(partitions[0], default, default));
        Assert.False((await broker.LoopOf(partitions[0]).TimeOfAsync(Offset.Zero, default)).IsNone);
        Assert.InRange(store.ReadBytes - before, 0, 1000); // lag and statistics read only footers

        Worker worker = new(broker.Groups, "billing", "orders");
        for (int left = Partitions * BatchesEach * perBatch; left > 0; )
        {
            IReadOnlyList<Delivered> leased = await worker.PollAsync(max: perBatch, visibility: TimeSpan.FromHours(1));
            Assert.NotEmpty(leased);
            await worker.AckAsync(leased);
            left -= leased.Count;
        }

        long size = Partitions * BatchesEach * 20_000L;
        Assert.InRange(store.ReadBytes - before, size, size * 3 / 2);
    }
}
