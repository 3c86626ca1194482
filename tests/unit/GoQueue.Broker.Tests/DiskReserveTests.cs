using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Storage.Directories;

namespace GoQueue.Broker.Tests;

public sealed class DiskReserveTests
{
    [Fact]
    public async Task A_full_disk_rejects_new_messages_but_recognizes_retries_and_resumes()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        ProducerId producer = (await broker.Producers.InitProducerAsync(CancellationToken.None)).Value.Id;
        Assert.True((await broker.PublishAsync(partition, Batches.From(producer, 0, 0, "a"))).IsOk);

        broker.FreeBytes = 1 << 20;
        broker.Space.Refresh();

        Assert.Equal(ErrorCode.DiskFull, (await broker.PublishAsync(partition, Batches.From(producer, 0, 1, "b"))).Error.Code);
        Assert.True((await broker.PublishAsync(partition, Batches.From(producer, 0, 0, "a"))).IsOk);
        broker.FreeBytes = 2 << 20;
        Assert.True((await broker.PublishAsync(partition, Batches.From(producer, 0, 1, "b"))).IsOk);
        Assert.Equal(2, (await broker.ReadAllAsync(partition)).Count);
    }

    [Fact]
    public void Concurrent_writers_cannot_acquire_the_reserve()
    {
        DiskSpace space = new(static () => 1000, static () => 100);

        Assert.Equal(90, Enumerable.Range(0, 200).Count(_ => space.TryAcquire(10)));
        Assert.True(space.AllowsReplication(75));
        Assert.False(space.AllowsReplication(76));
        Assert.False(space.AllowsPreallocation(1));

        space.Release(40);
        Assert.False(space.TryAcquire(1));
        space.Release(10);
        Assert.True(space.TryAcquire(1));
    }

    [Fact]
    public void An_oversized_batch_does_not_block_smaller_ones()
    {
        DiskSpace space = new(static () => 1000, static () => 100);

        Assert.False(space.TryAcquire(950));
        Assert.True(space.TryAcquire(800));
    }
}
