using System.Text;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Topics;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Delivery;

public sealed class MovedKeyTests
{
    [Theory]
    [Trait("Speed", "Slow")]
    [InlineData(Partitioner.Ranges, 0, 2)]
    [InlineData(Partitioner.Murmur2, 1, 0)]
    public async Task A_tombstone_stays_only_if_another_partition_has_a_value_of_its_key(Partitioner partitioner, int from, int to)
    {
        await using TestBroker broker = TestBroker.OpenWithFrequentMaintenance();
        TopicSettingsPatch settings = new()
        {
            CleanupPolicy = CleanupPolicy.Compact,
            SegmentMillis = 1000,
            DeleteRetentionMillis = 1000,
            Partitioner = partitioner,
        };
        await broker.CreateAsync("users", settings);
        await broker.AddPartitionAsync("users");
        await broker.PublishAsync(broker.PartitionsOf("users")[from], Batches.Keyed("moved=a"));
        await broker.AddPartitionAsync("users");
        TopicPartition owner = broker.PartitionsOf("users")[to];
        using RecordBatchBuilder tombstones = new();
        foreach (string key in (string[])["moved", "other"])
        {
            tombstones.TryAppend(Batches.Time, Encoding.UTF8.GetBytes(key), keyIsNull: false, default, valueIsNull: true, [], int.MaxValue);
        }

        await broker.PublishAsync(owner, tombstones.Build());

        await Eventually.TrueAsync(
            async () =>
            {
                broker.Time.Advance(TimeSpan.FromMilliseconds(100));
                return (await broker.ReadAllAsync(owner)).Count < 2;
            },
            "a tombstone is removed"
        );
        Assert.Equal(["0="], await broker.ReadAllAsync(owner));
    }
}
