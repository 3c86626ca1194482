using GoQueue.Core;
using GoQueue.Storage.Directories;

namespace GoQueue.Storage.Tests;

/// <summary>The tail caches of one node's logs share one budget.</summary>
public sealed class SharedMemoryTests
{
    private const int Bytes = 60_000; // which take a buffer of 64 KiB

    private readonly VirtualDisk disk = new();

    [Fact]
    public void The_caches_stay_within_their_own_limit_in_a_large_budget()
    {
        MemoryBudget memory = new(1L << 40, static () => 0) { MaxCachedBytes = 1 << 20 };
        PartitionLog[] logs = [.. Enumerable.Range(0, 30).Select(i => Open($"p{i}", memory))];
        Assert.All(logs, log => log.AppendOne(valueBytes: Bytes));
        Assert.InRange(memory.CachedBytes, 1 << 19, 1 << 20);
        Assert.All(logs, log => log.Dispose());
    }

    [Fact]
    public void Any_number_of_logs_keeps_no_more_in_memory_than_the_node_may_hold()
    {
        MemoryBudget memory = new(2 << 20, static () => 0);
        PartitionLog[] logs = [.. Enumerable.Range(0, 50).Select(i => Open($"p{i}", memory))];
        for (int round = 0; round < 10; round++)
        {
            foreach (PartitionLog log in logs)
            {
                log.AppendOne(valueBytes: Bytes);
                Assert.InRange(memory.CachedBytes, 0, memory.MaxBytes / 2);
            }
        }

        Assert.True(memory.CachedBytes > memory.MaxBytes / 4, "what may be used is used");
        Assert.All(logs, log => Assert.Equal(10, log.ReadAll().Count));
        Assert.All(logs, log => log.Dispose());
        Assert.Equal(0, memory.CachedBytes);
    }

    [Fact]
    public void A_log_that_nobody_writes_to_gives_way_to_one_that_is_written()
    {
        MemoryBudget memory = new(2 << 20, static () => 0);
        using PartitionLog idle = Open("idle", memory);
        using PartitionLog busy = Open("busy", memory);
        idle.AppendOne(valueBytes: Bytes);
        for (int i = 0; i < 20; i++)
        {
            busy.AppendOne(valueBytes: Bytes);
        }

        Assert.False(idle.IsInMemory(Offset.Zero));
        Assert.True(busy.IsInMemory(new Offset(busy.EndOffset.Value - 4)));
    }

    [Fact]
    public void Caches_are_emptied_before_a_request_is_refused()
    {
        long buffers = 0;
        int shortages = 0;
        MemoryBudget memory = new(2 << 20, () => buffers) { OnShortage = () => shortages++ };
        using PartitionLog log = Open("log", memory);
        log.AppendOne(valueBytes: Bytes);
        buffers = 3 << 20;
        Assert.False(memory.HasRoom());
        Assert.Equal((1, 0), (shortages, memory.CachedBytes));
        buffers = 1 << 20;
        Assert.True(memory.HasRoom());
        Assert.False(memory.TryTake(2 << 20));
        Assert.True(memory.TryTake(1 << 20));
        Assert.False(memory.HasRoom(1));
        memory.GiveBack(1 << 20);
        Assert.True(memory.HasRoom(1));
    }

    private PartitionLog Open(string name, MemoryBudget memory) =>
        PartitionLog.Open(
            disk.Root.Subdirectory(name),
            Batches.Log,
            new PartitionLogOptions { Memory = memory, ReserveBytes = 0 },
            Batches.Now
        );
}
