using GoQueue.Core;
using GoQueue.Storage.Directories;
using GoQueue.Storage.Files;

namespace GoQueue.Storage.Segments;

/// <summary>A view of a segment file in which batches start at position 0. It hides the preceding <see cref="SegmentHeader"/>.</summary>
/// <remarks>
/// Each read rechecks the header after reading the data. If the open file was overwritten with another log's, the read returns nothing,
/// which callers treat as corruption. An overwrite starts at the header, so foreign data is never seen with this log's header.
/// </remarks>
internal sealed class SegmentFile : ILogFile
{
    private readonly ILogFile file;
    private readonly byte[] head;
    private volatile BufferedTail? tail;

    private SegmentFile(ILogFile file, ReadOnlySpan<byte> header)
    {
        this.file = file;
        head = header[..SegmentHeader.HeadSize].ToArray();
    }

    public long Length => Math.Max(0, file.Length - SegmentHeader.Size);

    /// <summary>Whether <see cref="Drain"/> has anything to write. Writer only.</summary>
    public bool HasBufferedTail => tail is { Length: > 0 };

    /// <summary>Returns true if the file holds the header plus at least the given number of bytes.</summary>
    public bool Reaches(long length) => file.Length >= length + SegmentHeader.Size;

    /// <summary>
    /// Creates a file, or reuses a zero-filled one with that name, and writes its header. The caller must flush it before renaming it to a
    /// segment name.
    /// </summary>
    /// <exception cref="DiskFullException">The disk is full. No file remains.</exception>
    public static SegmentFile Create(LogFolder directory, string temporaryName, Offset baseOffset, bool isThere = false)
    {
        ILogFile file = isThere ? directory.Open(temporaryName, writable: true) : directory.Create(temporaryName);
        try
        {
            byte[] header = SegmentHeader.Make(directory.Identity, baseOffset);
            file.Write(0, header);
            return new SegmentFile(file, header);
        }
        catch (IOException)
        {
            file.Dispose();
            directory.Delete(temporaryName);
            throw;
        }
    }

    public static SegmentFile Open(LogFolder directory, Offset baseOffset) =>
        new(
            directory.Open(SegmentName.Of(baseOffset, SegmentName.Log), writable: true),
            SegmentHeader.Make(directory.Identity, baseOffset)
        );

    /// <summary>Returns true if the file still has the expected header.</summary>
    public bool IsOwn()
    {
        Span<byte> seen = stackalloc byte[SegmentHeader.HeadSize];
        return file.Read(0, seen) == seen.Length && seen.SequenceEqual(head);
    }

    /// <summary>Reads data. Returns 0 if the file does not belong to this log.</summary>
    public int Read(long position, Span<byte> destination)
    {
        (int inFile, int buffered) = tail?.Read(position, destination) ?? (destination.Length, 0);
        int read = file.Read(position + SegmentHeader.Size, destination[..inFile]);
        return IsOwn() ? read + (read == inFile ? buffered : 0) : 0;
    }

    public (int Start, int Length) ReadThrough(long position, int length, Span<byte> room)
    {
        if (tail?.StartsBefore(position + length) == true)
        {
            return (0, Read(position, room[..length]));
        }

        (int Start, int Length) read = file.ReadThrough(position + SegmentHeader.Size, length, room);
        return IsOwn() ? read : default;
    }

    /// <summary>
    /// Appends in memory and takes ownership of one reference. Reads see the bytes. Call <see cref="Drain"/> before a write or a flush.
    /// </summary>
    public void Buffer(long position, SharedBuffer bytes) => (tail ??= new BufferedTail()).Add(position, bytes);

    /// <summary>Writes the buffered bytes to the file.</summary>
    public void Drain() => tail?.DrainTo(file);

    public void Write(long position, ReadOnlySpan<byte> data) => file.Write(position + SegmentHeader.Size, data);

    public void Write(long position, IReadOnlyList<ReadOnlyMemory<byte>> data) => file.Write(position + SegmentHeader.Size, data);

    public void WriteThrough(long position, IReadOnlyList<ReadOnlyMemory<byte>> data) =>
        file.WriteThrough(position + SegmentHeader.Size, data);

    public void Reserve(long length) => file.Reserve(length + SegmentHeader.Size);

    public void DropFromCache(long position, long length) => file.DropFromCache(position + SegmentHeader.Size, length);

    public void Prefetch(long position, long length) => file.Prefetch(position + SegmentHeader.Size, length);

    public void Flush()
    {
        Invariant.Check(!HasBufferedTail, "a segment is drained before it is flushed");
        file.Flush();
    }

    public void SetLength(long length) => file.SetLength(length + SegmentHeader.Size);

    public void Dispose()
    {
        tail?.Clear();
        file.Dispose();
    }
}
