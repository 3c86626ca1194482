using GoQueue.Broker.Registration;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Metadata.Topics;
using GoQueue.Storage.Directories;

namespace GoQueue.Broker.Tests;

/// <summary>Retention of one day across a crash. The timestamps of the messages are older than their arrival.</summary>
public sealed class CrashRetentionTests
{
    [Theory]
    [Trait("Speed", "Slow")]
    [InlineData(0, 0, 25, false)] // the node was down for the whole period
    [InlineData(0, 0, 23, true)]
    [InlineData(0, 20, 5, false)] // the node crashed late in the period
    [InlineData(0, 20, 3, true)]
    [InlineData(100, 0, 23, true)] // the probe had not run since long before the publish
    [InlineData(100, 0, 25, false)]
    public async Task A_message_expires_by_its_arrival(int hoursSinceProbe, int hoursRunning, int hoursDown, bool isKept)
    {
        DateTimeOffset arrival = DateTimeOffset.FromUnixTimeMilliseconds(Batches.Time.Value).AddYears(5);
        VirtualDisk disk = new();
        StoredTime.Write(disk.Root, arrival.AddHours(-hoursSinceProbe).ToUnixTimeMilliseconds());
        TestBroker crashed = TestBroker.Open(disk, now: arrival);
        TopicPartition orders = await crashed.CreateAsync("orders", new TopicSettingsPatch { RetentionMillis = 86_400_000 });
        TopicPartition busy = await crashed.CreateAsync("busy");
        Assert.True((await crashed.PublishAsync(orders, Batches.Of("old"))).IsOk);
        crashed.Time.Advance(TimeSpan.FromHours(hoursRunning));
        await crashed.PublishAsync(busy, Batches.Of("new"));
        await crashed.LoopOf(orders).MaintainAsync();
        await crashed.LoopOf(orders).MaintainAsync(); // finishes the roll
        disk.Crash(CrashMode.DropUnflushed);

        await using TestBroker restarted = TestBroker.Open(disk, now: arrival.AddHours(hoursRunning + hoursDown));
        await restarted.LoopOf(orders).MaintainAsync();

        Assert.Equal(isKept, (await restarted.OffsetsAsync(orders)).LogStart == Offset.Zero);
    }
}
