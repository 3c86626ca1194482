using GoQueue.Broker.Operations;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests;

/// <summary>A node whose memory is used up.</summary>
public sealed class MemoryTests
{
    [Fact]
    public async Task Without_memory_publishes_and_reads_from_the_disk_are_refused_until_there_is_some()
    {
        long held = 0;
        await using TestBroker broker = TestBroker.Open(memory: new MemoryBudget(1 << 20, () => held), configure: options =>
            options with
            {
                TailCacheBytesPerPartition = 0,
            }
        );
        TopicPartition partition = await broker.CreateAsync("orders");
        Assert.True((await broker.PublishAsync(partition, Batches.Of("a"))).IsOk);
        held = 2 << 20;
        Assert.Equal(ErrorCode.Overloaded, (await broker.PublishAsync(partition, Batches.Of("b"))).Error.Code);
        using (
            FetchResult read = await broker.Partitions.FetchAsync(
                new FetchRequest(partition, Offset.Zero, 1 << 20, TimeSpan.Zero),
                CancellationToken.None
            )
        )
        {
            Assert.Equal(ErrorCode.Overloaded, read.Error.Code);
        }

        held = 0;
        Assert.True((await broker.PublishAsync(partition, Batches.Of("b"))).IsOk);
        Assert.Equal(["0=a", "1=b"], await broker.ReadAllAsync(partition));
    }

    /// <summary>
    /// Goal: a partition whose turn ran out of memory serves again by itself. Method: the runtime has none left between the write of a
    /// batch and its flush.
    /// </summary>
    [Fact]
    public async Task A_partition_that_ran_out_of_memory_goes_on_without_a_restart()
    {
        bool isUsedUp = false;
        MemoryBudget memory = new(1 << 20, () =>
        {
            if (isUsedUp)
            {
                isUsedUp = false;
                throw new OutOfMemoryException();
            }

            return 0;
        });
        await using TestBroker broker = TestBroker.Open(memory: memory);
        TopicPartition partition = await broker.CreateAsync("orders");
        Assert.True((await broker.PublishAsync(partition, Batches.Of("a"))).IsOk);
        broker.Turns.Hold();
        Task<PublishReceipt> unlucky = broker.PublishAsync(partition, Batches.Of("b"));
        isUsedUp = true;
        broker.Turns.Release();
        Assert.Equal(ErrorCode.OutcomeUnknown, (await unlucky).Error.Code);
        await Eventually.TrueAsync(async () => (await broker.PublishAsync(partition, Batches.Of("c"))).IsOk, "it serves again");
        List<string> records = await broker.ReadAllAsync(partition);
        Assert.Equal("0=a", records[0]);
        Assert.EndsWith("=c", records[^1], StringComparison.Ordinal);
    }
}
