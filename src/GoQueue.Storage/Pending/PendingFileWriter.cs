using System.Buffers;
using System.Runtime.InteropServices;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Records.Compression;
using GoQueue.Storage.Directories;
using GoQueue.Storage.Files;

namespace GoQueue.Storage.Pending;

/// <summary>Writes sorted entries to a file, which gets its final name only when it is complete and durable.</summary>
internal sealed class PendingFileWriter : IDisposable
{
    /// <summary>The default block size. Larger blocks shrink the in-memory block index, which needs 24 bytes per block.</summary>
    private const int BlockBytes = 64 << 10;

    /// <summary>The block size for files with point lookups, each of which reads a whole block.</summary>
    private const int SearchedBlockBytes = 4 << 10;

    /// <summary>The write buffer size. Small blocks are combined to save system calls.</summary>
    private const int WriteBufferBytes = 64 << 10;

    private readonly LogFolder directory;
    private readonly PendingFileName name;
    private readonly string temporary;
    private readonly ILogFile file;
    private readonly ArrayBufferWriter<byte> block = new(2 * SearchedBlockBytes);
    private readonly ArrayBufferWriter<byte> waiting = new(WriteBufferBytes + (2 * SearchedBlockBytes)); // whole blocks, as they are stored
    private readonly ArrayBufferWriter<byte> blocks = new();
    private readonly KeyFilter? filter;
    private readonly KeyFilter? others;
    private readonly List<long> unfiltered = []; // keys of the block, for the filter
    private readonly int blockBytes;
    private PendingKey firstOfBlock;
    private PendingKey last = PendingKey.Lowest;
    private long position = PendingLayout.HeaderSize;
    private int firstEntryBytes; // The size of the current block's first entry.
    private long count;
    private int blockCount;

    /// <param name="filtered">The maximum number of entries, used to size the Bloom filter; 0 for a file without point lookups.</param>
    /// <param name="others">An additional filter that also receives the keys.</param>
    /// <exception cref="DiskFullException">The disk is full. No file remains.</exception>
    public PendingFileWriter(LogFolder directory, PendingFileName name, long filtered, KeyFilter? others = null)
    {
        this.others = others;
        filter = filtered == 0 ? null : KeyFilter.For(filtered);
        blockBytes = filtered == 0 ? BlockBytes : SearchedBlockBytes;
        this.directory = directory;
        this.name = name;
        temporary = name + FramedFile.TemporarySuffix;
        directory.Delete(temporary);
        file = directory.Create(temporary);
    }

    public required int MaxBlockEntries { get; init; }

    /// <summary>Adds an entry. Keys must be strictly increasing.</summary>
    public void Add(in PendingEntry entry)
    {
        Invariant.Check(count == 0 || entry.Key > last, "pending entries are written in order");
        bool isFirst = block.WrittenCount == 0;
        PendingLayout.WriteEntry(block, entry);
        if (isFirst)
        {
            (firstOfBlock, firstEntryBytes) = (entry.Key, block.WrittenCount);
        }

        if (filter is not null)
        {
            unfiltered.Add(entry.Key.Second);
        }

        last = entry.Key;
        count++;
        if (block.WrittenCount >= blockBytes || count % MaxBlockEntries == 0)
        {
            EndBlock();
        }
    }

    /// <summary>Makes the file durable under its final name.</summary>
    public PendingFile Finish()
    {
        EndBlock();
        WriteWaiting();
        uint place = FramedFile.ChecksumSeed(directory.Identity, name.ToString());
        uint filterChecksum = filter?.Write(file, position + blocks.WrittenCount) ?? 0;
        PendingHeader described = new(count, last, position, blockCount)
        {
            FilterBytes = filter?.SizeBytes ?? 0,
            FilterChecksum = filterChecksum,
            IsPacked = filter is not null,
        };
        byte[] header = PendingLayout.WriteHeader(place, described, blocks.WrittenSpan);
        file.Write(position, blocks.WrittenSpan);
        file.Write(0, header);
        file.Flush();
        file.Dispose();
        directory.Rename(temporary, name.ToString());
        directory.Sync();
        return PendingFile.Open(directory, name);
    }

    /// <summary>Deletes the file if it was not finished.</summary>
    public void Dispose()
    {
        filter?.Dispose();
        file.Dispose();
        directory.Delete(temporary);
    }

    private void EndBlock()
    {
        if (block.WrittenCount == 0)
        {
            return;
        }

        ReadOnlySpan<byte> stored = Compress(block.WrittenSpan);
        PendingLayout.WriteBlock(blocks, new PendingBlock(position, stored.Length, Crc32C.Compute(stored), firstOfBlock));
        waiting.Advance(stored.Length);
        position += stored.Length;
        blockCount++;
        block.ResetWrittenCount();
        filter?.Add(CollectionsMarshal.AsSpan(unfiltered));
        others?.Add(CollectionsMarshal.AsSpan(unfiltered));
        unfiltered.Clear();
        if (waiting.WrittenCount >= WriteBufferBytes)
        {
            WriteWaiting();
        }
    }

    private void WriteWaiting()
    {
        if (waiting.WrittenCount > 0)
        {
            file.Write(position - waiting.WrittenCount, waiting.WrittenSpan);
            waiting.ResetWrittenCount();
        }
    }

    /// <summary>
    /// Compresses a block into the write buffer. Sequentially read files hold messages and use Snappy. Files with point lookups hold
    /// fixed-size hash entries and use packed rows.
    /// </summary>
    private ReadOnlySpan<byte> Compress(ReadOnlySpan<byte> entries)
    {
        Span<byte> room = waiting.GetSpan(filter is null ? SnappyBlock.MaxLength(entries.Length) : PackedRows.MaxLength(entries.Length));
        return room[..(filter is null ? SnappyBlock.Compress(entries, room) : PackedRows.Pack(entries, firstEntryBytes, room))];
    }
}
