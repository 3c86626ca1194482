using System.Buffers.Binary;
using GoQueue.Core;

namespace GoQueue.Storage.Journal;

/// <summary>
/// The unit of one journal write and fsync: a header, a table of entries, a copy of the previous frame's table, and the entries' batches
/// (docs/internals/formats/journal.md). Frames never share a block, so a torn write cannot affect an acknowledged frame.
/// </summary>
/// <param name="Previous">The previous frame's entries, which identify the affected logs if that frame is corrupt.</param>
/// <param name="Length">The size of the frame without padding.</param>
internal sealed record JournalFrame(long Sequence, JournalEntry[] Entries, JournalEntry[] Previous, int Length)
{
    public const int BlockBytes = 4096;

    private const int IdAt = 4;
    private const int SequenceAt = 20;
    private const int CountAt = 28;
    private const int PreviousCountAt = 32;
    private const int TableAt = 36;

    /// <summary>Returns the size of the header and both tables.</summary>
    public static int HeadBytes(int rows) => TableAt + (rows * JournalEntry.Size);

    public static int Padded(int length) => (length + BlockBytes - 1) / BlockBytes * BlockBytes;

    /// <param name="head">A buffer of exactly <see cref="HeadBytes"/>.</param>
    public static void WriteHead(
        Span<byte> head,
        Guid journal,
        long sequence,
        ReadOnlySpan<JournalEntry> entries,
        ReadOnlySpan<JournalEntry> previous
    )
    {
        _ = journal.TryWriteBytes(head[IdAt..], bigEndian: true, out _);
        BinaryPrimitives.WriteInt64BigEndian(head[SequenceAt..], sequence);
        BinaryPrimitives.WriteInt32BigEndian(head[CountAt..], entries.Length);
        BinaryPrimitives.WriteInt32BigEndian(head[PreviousCountAt..], previous.Length);
        for (int row = 0; row < entries.Length + previous.Length; row++)
        {
            (row < entries.Length ? entries[row] : previous[row - entries.Length]).Write(head[HeadBytes(row)..]);
        }

        BinaryPrimitives.WriteUInt32BigEndian(head, Crc32C.Compute(head[IdAt..]));
    }

    /// <summary>Returns null unless the bytes start with a frame of this journal. Does not verify the entries' batches.</summary>
    public static JournalFrame? TryRead(ReadOnlySpan<byte> bytes, Guid journal)
    {
        if (bytes.Length < TableAt || new Guid(bytes[IdAt..SequenceAt], bigEndian: true) != journal)
        {
            return null;
        }

        long count = BinaryPrimitives.ReadUInt32BigEndian(bytes[CountAt..]);
        long rows = count + BinaryPrimitives.ReadUInt32BigEndian(bytes[PreviousCountAt..]);
        long length = TableAt + (rows * JournalEntry.Size);
        if (length > bytes.Length || BinaryPrimitives.ReadUInt32BigEndian(bytes) != Crc32C.Compute(bytes[IdAt..(int)length]))
        {
            return null;
        }

        JournalEntry[] table = new JournalEntry[rows];
        for (int row = 0; row < rows; row++)
        {
            table[row] = JournalEntry.Read(bytes[HeadBytes(row)..]);
            length += row < count ? table[row].Length : 0;
        }

        return length <= bytes.Length && Array.TrueForAll(table, static entry => entry.IsValid)
            ? new JournalFrame(
                BinaryPrimitives.ReadInt64BigEndian(bytes[SequenceAt..]),
                table[..(int)count],
                table[(int)count..],
                (int)length
            )
            : null;
    }
}
