using System.Buffers.Binary;
using GoQueue.Core;
using GoQueue.Storage.Directories;

namespace GoQueue.Storage.Files;

/// <summary>A flush checkpoint: all offsets below <paramref name="End"/> were on disk when it was written.</summary>
/// <param name="End">The first offset that may not be flushed.</param>
/// <param name="SegmentBase">The base offset of the segment that contains the end offset.</param>
/// <param name="Position">The byte position of the end offset in its segment.</param>
/// <param name="UnflushedWindow">The maximum number of bytes written between two flushes (docs/internals/formats/checkpoint.md).</param>
internal readonly record struct CheckpointEntry(Offset End, Offset SegmentBase, long Position, int UnflushedWindow);

/// <summary>
/// The flush checkpoint file. Its two slots, 4 KiB apart, are written alternately, so a torn write corrupts at most the newer one. The file
/// has a fixed length, so an update needs no free space and flushes only data.
/// </summary>
internal sealed class FlushCheckpoint : IDisposable
{
    public const string FileName = "checkpoint";
    public const int SlotStride = 4096;
    public const int SlotSize = 48;
    public const int FileSize = 2 * SlotStride;

    private const byte Version = 2; // Version 1 did not include the log identity.
    private const int ChecksumAt = 4;

    private readonly ILogFile file;
    private readonly uint checksumSeed;
    private long sequence;

    private FlushCheckpoint(ILogFile file, uint place, long sequence, CheckpointEntry? newest)
    {
        this.file = file;
        this.checksumSeed = place;
        this.sequence = sequence;
        Newest = newest;
    }

    /// <summary>The latest checkpoint; null if neither slot is readable.</summary>
    public CheckpointEntry? Newest { get; private set; }

    public static FlushCheckpoint Open(LogFolder directory)
    {
        uint place = FramedFile.ChecksumSeed(directory.Identity, FileName);
        if (!directory.Exists(FileName))
        {
            ILogFile created = directory.Create(FileName);
            created.Write(0, new byte[FileSize]);
            created.Flush(); // The name becomes durable with the first segment's. Without the file, recovery scans the whole log.
            return new FlushCheckpoint(created, place, 0, null);
        }

        ILogFile found = directory.Open(FileName, writable: true);
        Complete(found);
        Span<byte> slot = stackalloc byte[SlotSize];
        long newestSequence = 0;
        bool isWritten = false;
        CheckpointEntry? newest = null;
        for (int index = 0; index < 2; index++)
        {
            if (
                found.Read(index * SlotStride, slot) == SlotSize
                && TryParse(slot, place, $"{directory.Path}/{FileName}", out long seen, out CheckpointEntry entry)
                && seen > newestSequence
            )
            {
                newestSequence = seen;
                newest = entry;
            }

            isWritten |= slot.ContainsAnyExcept((byte)0);
        }

        if (newest is null && isWritten)
        {
            directory.FoundDamaged(FileName);
        }

        return new FlushCheckpoint(found, place, newestSequence, newest);
    }

    /// <summary>
    /// Extends a file that a full disk left too short at creation. If that fails, the log does not open, because updates must never need
    /// free space.
    /// </summary>
    private static void Complete(ILogFile file)
    {
        long length = file.Length;
        if (length >= FileSize)
        {
            return;
        }

        try
        {
            file.Write(length, new byte[FileSize - length]);
            file.Flush();
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    /// <summary>Writes and flushes a checkpoint.</summary>
    public void Write(CheckpointEntry entry)
    {
        sequence++;
        Span<byte> slot = stackalloc byte[SlotSize];
        Format(slot, checksumSeed, sequence, entry);
        file.Write(sequence % 2 * SlotStride, slot);
        file.Flush();
        Newest = entry;
    }

    public void Dispose() => file.Dispose();

    internal static void Format(Span<byte> slot, uint place, long sequence, CheckpointEntry entry)
    {
        slot.Clear();
        slot[0] = (byte)'G';
        slot[1] = (byte)'Q';
        slot[2] = Version;
        slot[3] = (byte)FileKind.Checkpoint;
        BinaryPrimitives.WriteInt64BigEndian(slot[8..], sequence);
        BinaryPrimitives.WriteInt64BigEndian(slot[16..], entry.End.Value);
        BinaryPrimitives.WriteInt64BigEndian(slot[24..], entry.SegmentBase.Value);
        BinaryPrimitives.WriteInt64BigEndian(slot[32..], entry.Position);
        BinaryPrimitives.WriteInt32BigEndian(slot[40..], entry.UnflushedWindow);
        BinaryPrimitives.WriteUInt32BigEndian(slot[ChecksumAt..], Checksum(place, slot));
    }

    internal static bool TryParse(ReadOnlySpan<byte> slot, uint place, string path, out long sequence, out CheckpointEntry entry)
    {
        sequence = 0;
        entry = default;
        if (
            slot.Length < SlotSize
            || slot[0] != 'G'
            || slot[1] != 'Q'
            || slot[3] != (byte)FileKind.Checkpoint
            || BinaryPrimitives.ReadUInt32BigEndian(slot[ChecksumAt..]) != Checksum(place, slot)
        )
        {
            return false;
        }

        if (slot[2] > Version)
        {
            throw new NewerFormatException(path, slot[2], Version);
        }

        sequence = BinaryPrimitives.ReadInt64BigEndian(slot[8..]);
        entry = new CheckpointEntry(
            new Offset(BinaryPrimitives.ReadInt64BigEndian(slot[16..])),
            new Offset(BinaryPrimitives.ReadInt64BigEndian(slot[24..])),
            BinaryPrimitives.ReadInt64BigEndian(slot[32..]),
            BinaryPrimitives.ReadInt32BigEndian(slot[40..])
        );
        return sequence > 0
            && entry.SegmentBase.Value >= 0
            && entry.End >= entry.SegmentBase
            && entry.Position >= 0
            && entry.UnflushedWindow >= 0;
    }

    private static uint Checksum(uint place, ReadOnlySpan<byte> slot) =>
        Crc32C.Append(Crc32C.Append(place, slot[..ChecksumAt]), slot[(ChecksumAt + 4)..SlotSize]);
}
