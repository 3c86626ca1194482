using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using GoQueue.Platform;
using Microsoft.Win32.SafeHandles;

namespace GoQueue.Storage.Directories;

/// <summary>
/// Appends to a file with direct I/O, bypassing the page cache. The kernel accepts only whole aligned blocks, so each write starts with the
/// existing content of its first block and is zero-padded to a block boundary. The padding lies after the end of the data.
/// </summary>
/// <remarks>
/// Data that is flushed before its acknowledgement gains nothing from the page cache, and copying it into new pages took a third of the
/// broker's CPU time (ADR 0012). The kernel keeps the cache coherent. A block is rewritten with the same prefix, so a torn write leaves
/// existing data intact, as with buffered writes. One writer at a time.
/// </remarks>
internal sealed class DirectWriter : IDisposable
{
    public const int BlockBytes = 4096;
    private const int StagingBytes = 1 << 20;

    /// <summary>The pool of staging buffers. It grows only to the peak number of concurrent writes, not to the number of threads.</summary>
    private static readonly ConcurrentBag<Staging> Idle = [];

    private readonly SafeFileHandle cached;
    private readonly SafeFileHandle direct;
    private readonly byte[] lastBlock = new byte[BlockBytes];
    private long lastBlockStart = -1;

    private DirectWriter(SafeFileHandle cached, SafeFileHandle direct)
    {
        this.cached = cached;
        this.direct = direct;
    }

    /// <summary>Returns null if the platform or file system does not support direct I/O.</summary>
    public static DirectWriter? TryOpen(SafeFileHandle file) =>
        NativeFiles.OpenDirect(file, FileAccess.Write) is { } direct ? new DirectWriter(file, direct) : null;

    /// <summary>Invalidates the cached last block after the file was modified by other means.</summary>
    public void InvalidateLastBlock() => lastBlockStart = -1;

    /// <summary>
    /// Returns false if the file system rejects the direct write. The caller must then repeat the whole write with buffered I/O.
    /// </summary>
    /// <exception cref="IOException">The write failed after an unknown number of bytes.</exception>
    public bool TryWrite(long position, IReadOnlyList<ReadOnlyMemory<byte>> data)
    {
        Staging staging = Idle.TryTake(out Staging? idle) ? idle : new Staging();
        try
        {
            return TryWrite(position, data, staging.Bytes);
        }
        finally
        {
            Idle.Add(staging);
        }
    }

    public void Dispose() => direct.Dispose();

    private bool TryWrite(long position, IReadOnlyList<ReadOnlyMemory<byte>> data, Span<byte> area)
    {
        long blockStart = position & ~(BlockBytes - 1L);
        int filled = (int)(position - blockStart);
        if (filled > 0)
        {
            LoadLastBlock(blockStart, filled);
            lastBlock.AsSpan(0, filled).CopyTo(area);
        }

        lastBlockStart = -1; // Invalid until the whole write succeeds.
        for (int i = 0; i < data.Count; i++)
        {
            ReadOnlySpan<byte> rest = data[i].Span;
            while (!rest.IsEmpty)
            {
                int taken = Math.Min(rest.Length, area.Length - filled);
                rest[..taken].CopyTo(area[filled..]);
                rest = rest[taken..];
                filled += taken;
                if (filled == area.Length)
                {
                    if (!NativeFiles.TryWriteDirect(direct, area, blockStart))
                    {
                        return false;
                    }

                    blockStart += filled;
                    filled = 0;
                }
            }
        }

        return filled == 0 || TryWriteLast(area, filled, blockStart);
    }

    private bool TryWriteLast(Span<byte> area, int filled, long blockStart)
    {
        int padded = (filled + BlockBytes - 1) & ~(BlockBytes - 1);
        area[filled..padded].Clear();
        if (!NativeFiles.TryWriteDirect(direct, area[..padded], blockStart))
        {
            return false;
        }

        if (filled < padded)
        {
            area[(padded - BlockBytes)..padded].CopyTo(lastBlock);
            lastBlockStart = blockStart + padded - BlockBytes;
        }

        return true;
    }

    private void LoadLastBlock(long blockStart, int length)
    {
        if (lastBlockStart == blockStart)
        {
            return;
        }

        int total = 0;
        while (total < length)
        {
            int read = RandomAccess.Read(cached, lastBlock.AsSpan(total, length - total), blockStart + total);
            if (read == 0)
            {
                lastBlock.AsSpan(total, length - total).Clear(); // Bytes beyond the end of the file are zeros, as in a hole.
                break;
            }

            total += read;
        }
    }

    /// <summary>A pinned, block-aligned buffer of 1 MiB for one concurrent write.</summary>
    private sealed class Staging
    {
        private readonly byte[] memory = GC.AllocateUninitializedArray<byte>(StagingBytes + BlockBytes, pinned: true);
        private readonly int first;

        public Staging()
        {
            long address = Marshal.UnsafeAddrOfPinnedArrayElement(memory, 0);
            first = (int)(-address & (BlockBytes - 1));
        }

        public Span<byte> Bytes => memory.AsSpan(first, StagingBytes);
    }
}
