using System.Buffers;
using System.Buffers.Binary;
using GoQueue.Core;
using GoQueue.Core.Fields;

namespace GoQueue.Partitions.MessageIds;

/// <summary>Encodes the in-memory message ids at the end of their snapshot section (docs/internals/formats/partition-state.md).</summary>
internal static class IdSection
{
    public const short Version = 2;

    /// <summary>The version with unpacked ids.</summary>
    private const short FirstVersion = 1;

    private const int RowBytes = 16 + IdKeys.ValueBytes;

    /// <summary>Small enough that the rows of a pack have similar offsets and timestamps.</summary>
    private const int RowsPerPack = 128;

    /// <summary>The typical encoded size of a full table.</summary>
    private const int FullBytes = MessageIdPart.MaxInMemory * RowBytes / 2;

    public static void Write(ReadOnlySpan<IdTable.Entry> ids, IBufferWriter<byte> to)
    {
        to.WriteInt32((ids.Length + RowsPerPack - 1) / RowsPerPack);
        to.GetSpan(ids.Length < MessageIdPart.MaxInMemory / 10 ? 0 : FullBytes); // reserve up front so that a reused buffer grows only once
        Span<byte> rows = stackalloc byte[RowsPerPack * RowBytes];
        for (int first = 0; first < ids.Length; first += RowsPerPack)
        {
            int at = 0;
            foreach (ref readonly IdTable.Entry id in ids.Slice(first, Math.Min(RowsPerPack, ids.Length - first)))
            {
                BinaryPrimitives.WriteInt64BigEndian(rows[at..], id.Key.First);
                BinaryPrimitives.WriteInt64BigEndian(rows[(at + sizeof(long))..], id.Key.Second);
                IdKeys.Write(rows[(at + (2 * sizeof(long)))..], id.Offset, id.Timestamp);
                at += RowBytes;
            }

            Span<byte> blob = to.GetSpan(sizeof(int) + PackedRows.MaxLength(at));
            int length = PackedRows.Pack(rows[..at], RowBytes, blob[sizeof(int)..]);
            BinaryPrimitives.WriteInt32BigEndian(blob, length);
            to.Advance(sizeof(int) + length);
        }
    }

    /// <summary>Reads the ids into the table. Returns false if they are invalid.</summary>
    public static bool TryRead(short version, ref FieldReader from, IdTable into)
    {
        if (version == FirstVersion)
        {
            return TryReadRows(ref from, from.ReadCount(RowBytes, int.MaxValue), into);
        }

        for (int left = from.ReadCount(sizeof(int), int.MaxValue); left > 0; left--)
        {
            if (
                PackedRows.Unpack(from.ReadBlob(PackedRows.MaxLength(RowsPerPack * RowBytes)))
                is not { Length: <= RowsPerPack * RowBytes } bytes
            )
            {
                return false;
            }

            FieldReader rows = new(bytes);
            if (!TryReadRows(ref rows, bytes.Length / RowBytes, into) || !rows.IsAtEnd)
            {
                return false;
            }
        }

        return true;
    }

    private static bool TryReadRows(ref FieldReader from, int count, IdTable into)
    {
        for (int i = 0; i < count; i++)
        {
            (PendingKey key, Offset offset) = (new PendingKey(from.ReadInt64(), from.ReadInt64()), new Offset(from.ReadNumber()));
            if (into.Count > 0 && offset < into.Entries[^1].Offset)
            {
                return false;
            }

            into.Add(key, offset, new UnixMillis(from.ReadInt64()));
        }

        return true;
    }
}
