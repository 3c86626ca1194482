namespace GoQueue.Storage.Segments;

/// <summary>Splits large writes into chunks, so that flushes of other files need not wait for the whole write.</summary>
internal sealed class ChunkedWriter
{
    private readonly List<ReadOnlyMemory<byte>> piece = [];

    /// <summary>
    /// Writes the vector in chunks; the caller flushes the last one. Chunks end at multiples of the chunk size in the file, so no sector
    /// spans two chunks. A sector lost in a crash then reads as zeros, which lets recovery distinguish a torn tail from corruption.
    /// </summary>
    public void Write(Segment active, List<ReadOnlyMemory<byte>> writeVector, long bytes, int most)
    {
        if (bytes <= most)
        {
            active.File.WriteThrough(active.Size, writeVector);
            return;
        }

        piece.Clear(); // May hold leftovers from a write that failed on a full disk.
        long position = active.Size;
        int length = 0;
        int room = most - (int)((SegmentHeader.Size + position) % most);
        foreach (ReadOnlyMemory<byte> part in writeVector)
        {
            for (ReadOnlyMemory<byte> rest = part; !rest.IsEmpty; )
            {
                if (length == room)
                {
                    active.File.WriteThrough(position, piece);
                    active.File.Flush();
                    position += length;
                    length = 0;
                    room = most;
                    piece.Clear();
                }

                int taken = Math.Min(rest.Length, room - length);
                piece.Add(rest[..taken]);
                rest = rest[taken..];
                length += taken;
            }
        }

        active.File.WriteThrough(position, piece);
        piece.Clear();
    }
}
