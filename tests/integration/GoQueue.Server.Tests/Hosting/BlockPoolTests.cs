using System.Buffers;
using System.Net.Sockets;
using GoQueue.Core;
using GoQueue.Server.Hosting;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Testing;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.DependencyInjection;

namespace GoQueue.Server.Tests.Hosting;

public sealed class BlockPoolTests
{
    [Fact]
    public void A_returned_block_is_the_next_to_go_out_from_every_pool_of_the_factory()
    {
        using BlockPool factory = new(MemoryBudget.Unlimited);
        using IMemoryOwner<byte> first = factory.Create().Rent(4096);
        Assert.Equal(BlockPool.BlockBytes, first.Memory.Length);
        first.Dispose();
        Assert.Equal(0, factory.UsedBytes);
        using IMemoryOwner<byte> again = factory.Create(new MemoryPoolOptions()).Rent();
        Assert.Same(first, again);
        Assert.Equal(BlockPool.BlockBytes, factory.UsedBytes);
    }

    [Fact]
    public void Beyond_the_bound_it_gives_what_was_asked_for()
    {
        using BlockPool pool = new(MemoryBudget.Unlimited);
        IMemoryOwner<byte>[] large = [.. Enumerable.Range(0, BlockPool.MaxBytes / BlockPool.BlockBytes).Select(_ => pool.Rent(4096))];
        Assert.All(large, block => Assert.Equal(BlockPool.BlockBytes, block.Memory.Length));
        using (IMemoryOwner<byte> small = pool.Rent(4096))
        {
            Assert.InRange(small.Memory.Length, 4096, BlockPool.BlockBytes - 1);
        }

        Assert.Equal(BlockPool.MaxBytes, pool.UsedBytes);
        Array.ForEach(large, block => block.Dispose());
        Assert.Equal(0, pool.UsedBytes);
        using IMemoryOwner<byte> again = pool.Rent(4096);
        Assert.Contains(again, large);
    }

    [Fact]
    public void A_node_with_little_memory_keeps_a_quarter_of_it_as_large_blocks()
    {
        MemoryBudget memory = new(8 * BlockPool.BlockBytes, static () => 0);
        using BlockPool pool = new(memory);
        IMemoryOwner<byte>[] blocks = [.. Enumerable.Range(0, 5).Select(_ => pool.Rent(4096))];
        Assert.Equal(2, blocks.Count(block => block.Memory.Length == BlockPool.BlockBytes));
        Assert.Equal(2 * BlockPool.BlockBytes, memory.HeldBytes);
        Array.ForEach(blocks, block => block.Dispose());
    }

    /// <summary>
    /// Goal: connections hold memory only while they say something. Method: callers stop in the middle of a request, then end it and stay
    /// connected.
    /// </summary>
    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Idle_connections_hold_no_block()
    {
        const int Callers = 200;
        await using TestNode node = await TestNode.StartAsync(["http.header-timeout=60s"]);
        BlockPool pool = Assert.IsType<BlockPool>(node.Host.Services.GetRequiredService<IMemoryPoolFactory<byte>>());
        Socket[] callers =
        [
            .. Enumerable.Range(0, Callers).Select(_ => new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true }),
        ];
        try
        {
            foreach (Socket caller in callers)
            {
                await caller.ConnectAsync(node.Host.Addresses.Http);
                await caller.SendAsync("GET /health HTTP/1.1\r\nho"u8.ToArray());
            }

            await Eventually.TrueAsync(() => pool.UsedBytes >= Callers * BlockPool.BlockBytes, "each holds what it has said");
            foreach (Socket caller in callers)
            {
                await caller.SendAsync("st: x\r\n\r\n"u8.ToArray());
                Assert.InRange(await caller.ReceiveAsync(new byte[4096]), 1, 4096);
            }

            await Eventually.TrueAsync(() => pool.UsedBytes == 0, "idle connections have given everything back");
        }
        finally
        {
            Array.ForEach(callers, caller => caller.Dispose());
        }
    }
}
