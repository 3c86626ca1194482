using System.Buffers;
using System.Runtime.InteropServices;
using GoQueue.Core;
using Microsoft.AspNetCore.Connections;

namespace GoQueue.Server.Hosting;

/// <summary>
/// A pool of 64 KiB blocks for Kestrel's I/O. One receive fills one block, so Kestrel's own 4 KiB blocks need 16 system calls and wake-ups
/// for a 64 KiB batch.
/// </summary>
/// <remarks>
/// Used and free blocks together are limited to <see cref="MaxBytes"/> or a quarter of the node's buffer budget. Beyond that, for example
/// when thousands of clients stall mid-request, callers get the requested size (4 KiB) from the shared pool. Thread-safe.
/// </remarks>
/// <param name="node">The node's memory budget, which the blocks count against.</param>
internal sealed class BlockPool(MemoryBudget node) : MemoryPool<byte>, IMemoryPoolFactory<byte>
{
    public const int BlockBytes = 64 << 10;
    public const int MaxBytes = 64 << 20;

    private readonly int maxBlocks = (int)(Math.Min(MaxBytes, node.MaxBytes / 4) / BlockBytes);
    private readonly Lock gate = new();
    private readonly Stack<Block> free = new(); // LIFO, because the last used block is still in the CPU cache
    private int made;

    public override int MaxBufferSize => BlockBytes;

    /// <summary>Bytes of large blocks in use.</summary>
    public int UsedBytes
    {
        get
        {
            lock (gate)
            {
                return (made - free.Count) * BlockBytes;
            }
        }
    }

    /// <summary>Returns this pool, so that all of Kestrel's transport queues share one limit.</summary>
    public MemoryPool<byte> Create(MemoryPoolOptions? options = null) => this;

    public override IMemoryOwner<byte> Rent(int minBufferSize = -1)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(minBufferSize, BlockBytes);
        lock (gate)
        {
            if (free.TryPop(out Block? block))
            {
                return block;
            }

            if (made == maxBlocks || !node.TryTake(BlockBytes))
            {
                return Shared.Rent(minBufferSize);
            }

            made++;
        }

        return new Block(this);
    }

    /// <summary>Does nothing. Each transport queue disposes the result of <see cref="Create"/> while others may still use it.</summary>
    protected override void Dispose(bool disposing) { }

    private void Return(Block block)
    {
        lock (gate)
        {
            free.Push(block);
        }
    }

    /// <summary>A permanently pinned block, which needs no pinning per I/O operation.</summary>
    private sealed class Block(BlockPool pool) : IMemoryOwner<byte>
    {
        public Memory<byte> Memory { get; } =
            MemoryMarshal.CreateFromPinnedArray(GC.AllocateUninitializedArray<byte>(BlockBytes, pinned: true), 0, BlockBytes);

        public void Dispose() => pool.Return(this);
    }
}
