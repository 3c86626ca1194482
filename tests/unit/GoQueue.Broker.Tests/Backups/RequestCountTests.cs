using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Metadata.Topics;
using GoQueue.Testing;
using Xunit.Abstractions;
using static GoQueue.Broker.Tests.Backups.BackupSite;

namespace GoQueue.Broker.Tests.Backups;

/// <summary>The number of requests follows the amount of new data, and not the number of partitions.</summary>
[Trait("Speed", "Slow")]
public sealed class RequestCountTests(ITestOutputHelper output)
{
    private const int HeartbeatsPerMinute = 4;

    private readonly BackupSite site = new();

    /// <summary>One node leads all partitions and gets 20 messages of 1 KiB per second, until every tail has been tiered once.</summary>
    [Fact]
    public async Task Two_hundred_tiered_partitions_need_at_most_ten_puts_per_minute()
    {
        const int minutes = 100;
        await using TestBroker broker = site.Open();
        await broker.CreateAsync("orders", new TopicSettingsPatch { Tiered = true }, partitions: 200);
        string[] values = [.. Enumerable.Repeat(new string('x', 1024), 6)];
        HashSet<string> written = new(StringComparer.Ordinal);
        for (int minute = 0; minute < minutes; minute++)
        {
            await Task.WhenAll(broker.PartitionsOf("orders").Select(partition => broker.PublishAsync(partition, Batches.Of(values))));
            await BackUpAsync(broker);
            written.UnionWith(site.Keys("tier/").Where(static key => !key.StartsWith("tier/heartbeats/", StringComparison.Ordinal)));
            broker.Time.Advance(TimeSpan.FromMinutes(1));
        }

        // The clock jumps over some heartbeats, so they are counted by their rate.
        double puts = HeartbeatsPerMinute + ((double)written.Count / minutes);
        output.WriteLine($"{puts:F1} PUT requests per minute");
        Assert.InRange(puts, HeartbeatsPerMinute + 2, 10);
    }

    [Fact]
    public async Task A_small_tail_is_tiered_once_backups_stop()
    {
        await using TestBroker broker = site.Open();
        TopicPartition orders = await broker.CreateAsync("orders", new TopicSettingsPatch { Tiered = true });
        await broker.PublishAsync(orders, Batches.Of("small"));
        for (int minute = 0; minute < 15; minute++)
        {
            await BackUpAsync(broker);
            await PassAsync(broker, TimeSpan.FromMinutes(1));
        }

        Assert.Empty(site.Keys("tier/data/"));
        await Eventually.TrueAsync(
            () =>
            {
                broker.Time.Advance(TimeSpan.FromSeconds(30));
                return site.Keys("tier/data/").Length > 0;
            },
            "the tail is uploaded"
        );
    }
}
