using System.Buffers;
using System.Runtime.InteropServices;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Records.Compression;
using GoQueue.Storage.Directories;
using GoQueue.Storage.Files;

namespace GoQueue.Storage.Pending;

/// <summary>Writes sorted entries into a file that has its name only when it is whole and durable.</summary>
internal sealed class PendingFileWriter : IDisposable
{
    /// <summary>Larger ones make the list of blocks shorter, which is in memory: 24 bytes for each.</summary>
    private const int BlockBytes = 64 << 10;

    /// <summary>Where single keys are looked for: a block is read as a whole for one.</summary>
    private const int SearchedBlockBytes = 4 << 10;

    /// <summary>Small blocks are gathered: each write costs a call of the system.</summary>
    private const int WrittenAtOnce = 64 << 10;

    private readonly LogFolder directory;
    private readonly PendingFileName name;
    private readonly string temporary;
    private readonly ILogFile file;
    private readonly ArrayBufferWriter<byte> block = new(2 * SearchedBlockBytes);
    private readonly ArrayBufferWriter<byte> waiting = new(WrittenAtOnce + (2 * SearchedBlockBytes)); // whole blocks, as they are stored
    private readonly ArrayBufferWriter<byte> blocks = new();
    private readonly KeyFilter? filter;
    private readonly KeyFilter? others;
    private readonly List<long> unfiltered = []; // keys of the block, for the filter
    private readonly int blockBytes;
    private PendingKey firstOfBlock;
    private PendingKey last = PendingKey.Lowest;
    private long position = PendingLayout.HeaderSize;
    private int firstEntryBytes; // of the block
    private long count;
    private int blockCount;

    /// <param name="filtered">At most so many entries will be there, and readers look for single keys; 0 when they do not.</param>
    /// <param name="others">Takes the keys too.</param>
    /// <exception cref="DiskFullException">No room; nothing is left behind.</exception>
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

    /// <summary>Keys rise from call to call.</summary>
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
        if (block.WrittenCount >= blockBytes)
        {
            EndBlock();
        }
    }

    /// <summary>Durable, under its own name, when it returns.</summary>
    public PendingFile Finish()
    {
        EndBlock();
        WriteWaiting();
        uint place = FramedFile.Place(directory.Identity, name.ToString());
        uint filterChecksum = filter?.Write(file, position + blocks.WrittenCount) ?? 0;
        PendingHeader described = new(count, last, position, blockCount) { FilterBytes = filter?.SizeBytes ?? 0, FilterChecksum = filterChecksum, IsPacked = filter is not null };
        byte[] header = PendingLayout.WriteHeader(place, described, blocks.WrittenSpan);
        file.Write(position, blocks.WrittenSpan);
        file.Write(0, header);
        file.Flush();
        file.Dispose();
        directory.Rename(temporary, name.ToString());
        directory.Sync();
        return PendingFile.Open(directory, name);
    }

    /// <summary>Removes what was not finished.</summary>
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

        ReadOnlySpan<byte> stored = Shrink(block.WrittenSpan);
        PendingLayout.WriteBlock(blocks, new PendingBlock(position, stored.Length, Crc32C.Compute(stored), firstOfBlock));
        waiting.Advance(stored.Length);
        position += stored.Length;
        blockCount++;
        block.ResetWrittenCount();
        filter?.Add(CollectionsMarshal.AsSpan(unfiltered));
        others?.Add(CollectionsMarshal.AsSpan(unfiltered));
        unfiltered.Clear();
        if (waiting.WrittenCount >= WrittenAtOnce)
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

    /// <summary>Behind the blocks that wait. What is read in order holds messages; what is searched holds hashes, in entries of one size.</summary>
    private ReadOnlySpan<byte> Shrink(ReadOnlySpan<byte> entries)
    {
        Span<byte> room = waiting.GetSpan(filter is null ? SnappyBlock.MaxLength(entries.Length) : PackedRows.MaxLength(entries.Length));
        return room[..(filter is null ? SnappyBlock.Compress(entries, room) : PackedRows.Pack(entries, firstEntryBytes, room))];
    }
}
