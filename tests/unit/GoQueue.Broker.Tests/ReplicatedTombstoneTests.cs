using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core.Records;
using GoQueue.Metadata.Topics;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests;

public sealed class ReplicatedTombstoneTests
{
    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_tombstone_stays_until_every_replica_has_it()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(configure: static options =>
            options with
            {
                MaintenanceInterval = TimeSpan.FromMilliseconds(10),
                MaxSegmentBytes = 1024,
            }
        );
        await cluster.CreateAsync(TopicSettings.Default with { CleanupPolicy = CleanupPolicy.Compact, DeleteRetentionMillis = 1 });
        await cluster.Leader.PublishAsync(Batches.Keyed("deleted=a"));
        await cluster["n3"].StopAsync();
        await cluster.FenceAsync("n3");
        using RecordBatchBuilder tombstone = new();
        tombstone.TryAppend(Batches.Time, "deleted"u8, keyIsNull: false, default, valueIsNull: true, [], int.MaxValue);
        await cluster.Leader.PublishAsync(tombstone.Build());

        for (int pass = 0; pass < 3; pass++)
        {
            await CompactUntilRemovedAsync(cluster, $"{(await cluster.Leader.PublishAsync(Batches.Keyed("k=b"))).BaseOffset}=b");
        }

        Assert.Equal("1=", (await cluster.Leader.ReadAllAsync())[0]);
        await cluster["n3"].StartAsync();
        await cluster.InSyncAsync("n1", "n2", "n3");
        await CompactUntilRemovedAsync(cluster, "1=");
    }

    private static Task CompactUntilRemovedAsync(TestCluster cluster, string record) =>
        Eventually.TrueAsync(
            async () =>
            {
                await cluster.Leader.PublishAsync(Batches.Keyed($"k={new string('x', 500)}"));
                return !(await cluster.Leader.ReadAllAsync()).Contains(record);
            },
            $"compaction removes {record}"
        );
}
