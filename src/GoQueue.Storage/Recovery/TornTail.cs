using System.Buffers.Binary;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Storage.Directories;
using GoQueue.Storage.Segments;

namespace GoQueue.Storage.Recovery;

/// <summary>A valid batch found after invalid data.</summary>
internal readonly record struct GoodBatch(long Position, Offset BaseOffset);

/// <summary>
/// Classifies invalid data at or after the checkpoint (docs/internals/rules.md, storage rule 4). With no valid batch after it, it is a torn
/// tail. Otherwise it is corruption, with one exception: the disk may have persisted a later batch of an unflushed write but not an earlier
/// one. That is also a torn tail. It is recognized because the unwritten sectors still hold preallocated zeros and all data from there on
/// fits in the unflushed window.
/// </summary>
internal static class TornTail
{
    private const int SectorBytes = 512;
    private const int ChunkBytes = 1024 * 1024;

    /// <summary>Limits the bytes checksummed in one search, as protection against data crafted to look like batches.</summary>
    private const long SearchBudgetBytes = 4L * 1024 * 1024 * 1024;

    /// <summary>
    /// Finds the first valid batch after <paramref name="bad"/> that is followed by its successor or by the end of the data.
    /// </summary>
    public static GoodBatch? FindValidBatchAfter(ILogFile file, long bad, long limit, Offset expected, LeaderEpoch epoch)
    {
        long budget = SearchBudgetBytes;
        using SharedBuffer buffer = SharedBuffer.Rent((int)Math.Min(ChunkBytes, limit - bad));
        long start = bad + 1;
        while (limit - start >= RecordBatchLayout.HeaderSize)
        {
            int wanted = (int)Math.Min(buffer.Length, limit - start);
            ReadOnlySpan<byte> chunk = buffer.Span[..file.Read(start, buffer.Span[..wanted])];
            if (chunk.Length < RecordBatchLayout.HeaderSize)
            {
                return null;
            }

            int at = 0;
            while (true)
            {
                // A batch has its magic byte 16 bytes in; zeros, the usual content here, are skipped at memory speed.
                int hit = chunk[(at + RecordBatchLayout.Magic)..].IndexOf(RecordBatchLayout.CurrentMagic);
                if (hit < 0 || at + hit > chunk.Length - RecordBatchLayout.HeaderSize)
                {
                    break;
                }

                at += hit;
                if (
                    IsPlausible(chunk[at..], limit - start - at, expected, epoch, out int size)
                    && IsValidBatch(file, start + at, size, limit, ref budget)
                )
                {
                    return new GoodBatch(start + at, new RecordBatchHeader(chunk[at..]).BaseOffset);
                }

                at++;
                if (at > chunk.Length - RecordBatchLayout.HeaderSize)
                {
                    break;
                }
            }

            start += chunk.Length - RecordBatchLayout.HeaderSize + 1;
        }

        return null;
    }

    /// <summary>
    /// True when [<paramref name="bad"/>, <paramref name="good"/>) shows a sector that was never written and the rest of the data is within
    /// the un-flushed window.
    /// </summary>
    public static bool IsUnwritten(ILogFile file, long bad, long good, long dataEnd, long window)
    {
        if (dataEnd - bad > window)
        {
            return false;
        }

        Span<byte> sector = stackalloc byte[SectorBytes];
        for (long from = bad; from < good; )
        {
            // The last sector may extend into the valid batch, whose first bytes (the high bytes of the offset) are zero even when written.
            long boundary = ((from / SectorBytes) + 1) * SectorBytes;
            Span<byte> part = sector[..(int)(boundary - from)];
            if (file.Read(from, part) != part.Length || !part.ContainsAnyExcept((byte)0))
            {
                return true;
            }

            from = boundary;
        }

        return false;
    }

    /// <summary>Returns the position after the last non-zero byte, which is taken as the end of the data.</summary>
    public static long DataEnd(ILogFile file, long from, long limit)
    {
        using SharedBuffer buffer = SharedBuffer.Rent((int)Math.Clamp(limit - from, 1, ChunkBytes));
        long end = limit;
        while (end > from)
        {
            int wanted = (int)Math.Min(buffer.Length, end - from);
            ReadOnlySpan<byte> chunk = buffer.Span[..file.Read(end - wanted, buffer.Span[..wanted])];
            int last = chunk.LastIndexOfAnyExcept((byte)0);
            if (last >= 0)
            {
                return end - wanted + last + 1;
            }

            end -= wanted;
        }

        return from;
    }

    private static bool IsPlausible(ReadOnlySpan<byte> seen, long room, Offset expected, LeaderEpoch epoch, out int size) =>
        BatchScanner.TryMeasure(seen, room, out size)
        && BinaryPrimitives.ReadInt64BigEndian(seen) is long offset
        && offset > expected.Value
        && offset - expected.Value <= int.MaxValue
        && new RecordBatchHeader(seen).LeaderEpoch >= epoch;

    /// <summary>
    /// Returns true if the batch is valid and is followed by the end of the file, preallocated zeros or the header for the next offset.
    /// </summary>
    private static bool IsValidBatch(ILogFile file, long position, int size, long limit, ref long budget)
    {
        budget -= size;
        if (budget < 0)
        {
            return false;
        }

        using SharedBuffer batch = SharedBuffer.Rent(size);
        if (file.Read(position, batch.Span) != size || !BatchScanner.HasValidCrc(batch.Span))
        {
            return false;
        }

        Offset next = new RecordBatchHeader(batch.Span).NextOffset;
        Span<byte> follower = stackalloc byte[RecordBatchLayout.HeaderSize];
        int read = file.Read(position + size, follower[..(int)Math.Min(follower.Length, limit - position - size)]);
        return BatchScanner.IsZeroHeader(follower[..read])
            || (read >= sizeof(long) && BinaryPrimitives.ReadInt64BigEndian(follower) == next.Value);
    }
}
