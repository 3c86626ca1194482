using GoQueue.Core;
using GoQueue.Storage.Directories;

namespace GoQueue.Storage.Segments;

/// <summary>
/// The end of the active segment that is not yet written to its file, because the journal makes it durable. The log's writer changes it,
/// and any thread may read it.
/// </summary>
internal sealed class BufferedTail
{
    private readonly Lock gate = new();
    private readonly List<SharedBuffer> buffers = [];
    private long start;

    /// <summary>The number of buffered bytes. Writer only.</summary>
    public int Length { get; private set; }

    /// <summary>Appends the bytes of a position, and takes ownership of one reference.</summary>
    public void Add(long position, SharedBuffer buffer)
    {
        lock (gate)
        {
            start = Length == 0 ? position : start;
            Invariant.Check(position == start + Length, "a buffered tail is contiguous", start + Length, position);
            buffers.Add(buffer);
            Length += buffer.Length;
        }
    }

    public bool StartsBefore(long position)
    {
        lock (gate)
        {
            return Length > 0 && start < position;
        }
    }

    /// <summary>Copies the buffered part of a range to its place in <paramref name="destination"/>.</summary>
    /// <returns>The number of bytes before that part, which the file holds, and the number of bytes copied.</returns>
    public (int InFile, int Copied) Read(long position, Span<byte> destination)
    {
        lock (gate)
        {
            int inFile = Length == 0 ? destination.Length : (int)Math.Clamp(start - position, 0, destination.Length);
            int filled = inFile;
            long skip = position + inFile - start;
            for (int i = 0; i < buffers.Count && filled < destination.Length; i++)
            {
                if (skip < buffers[i].Length)
                {
                    int count = Math.Min(buffers[i].Length - (int)skip, destination.Length - filled);
                    buffers[i].Span.Slice((int)skip, count).CopyTo(destination[filled..]);
                    filled += count;
                }

                skip = Math.Max(0, skip - buffers[i].Length);
            }

            return (inFile, filled - inFile);
        }
    }

    /// <summary>Writes the bytes to the segment file without flushing it. They stay readable throughout, and after a failure.</summary>
    public void DrainTo(ILogFile file)
    {
        if (Length > 0)
        {
            file.WriteThrough(start + SegmentHeader.Size, buffers.ConvertAll(static buffer => (ReadOnlyMemory<byte>)buffer.Memory));
            Clear();
        }
    }

    public void Clear()
    {
        lock (gate)
        {
            buffers.ForEach(static buffer => buffer.Release());
            buffers.Clear();
            Length = 0;
        }
    }
}
