using System.Buffers.Binary;
using GoQueue.Core;

namespace GoQueue.Storage.Journal;

/// <summary>A row of a frame's table: describes consecutive whole batches of one segment.</summary>
/// <param name="Position">The position of the first batch in the segment.</param>
/// <param name="End">The offset after the last batch.</param>
/// <param name="Checksum">The CRC-32C of the batches.</param>
internal readonly record struct JournalEntry(LogIdentity Log, Offset SegmentBase, int Position, int Length, Offset End, uint Checksum)
{
    public const int Size = 48;

    public bool IsValid => SegmentBase.Value >= 0 && End > SegmentBase && Position >= 0 && Length > 0;

    public static JournalEntry Read(ReadOnlySpan<byte> row) =>
        new(
            LogIdentity.Read(row),
            new Offset(BinaryPrimitives.ReadInt64BigEndian(row[20..])),
            BinaryPrimitives.ReadInt32BigEndian(row[28..]),
            BinaryPrimitives.ReadInt32BigEndian(row[32..]),
            new Offset(BinaryPrimitives.ReadInt64BigEndian(row[36..])),
            BinaryPrimitives.ReadUInt32BigEndian(row[44..])
        );

    public void Write(Span<byte> row)
    {
        Log.Write(row);
        BinaryPrimitives.WriteInt64BigEndian(row[20..], SegmentBase.Value);
        BinaryPrimitives.WriteInt32BigEndian(row[28..], Position);
        BinaryPrimitives.WriteInt32BigEndian(row[32..], Length);
        BinaryPrimitives.WriteInt64BigEndian(row[36..], End.Value);
        BinaryPrimitives.WriteUInt32BigEndian(row[44..], Checksum);
    }
}
