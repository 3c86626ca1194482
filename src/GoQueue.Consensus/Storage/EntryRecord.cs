using System.Buffers.Binary;
using GoQueue.Consensus.Core;

namespace GoQueue.Consensus.Storage;

/// <summary>
/// Encodes a Raft entry as a record value: format, kind, term, index, payload (docs/internals/formats/raft-log.md). The batch header also
/// has the term and index, but its checksum does not cover them there.
/// </summary>
internal static class EntryRecord
{
    public const int HeaderSize = 1 + 1 + 8 + 8;

    private const byte Format = 1;

    public static void Write(in RaftEntry entry, Span<byte> to)
    {
        to[0] = Format;
        to[1] = (byte)entry.Kind;
        BinaryPrimitives.WriteInt64BigEndian(to[2..], entry.Term);
        BinaryPrimitives.WriteInt64BigEndian(to[10..], entry.Index);
        entry.Payload.Span.CopyTo(to[HeaderSize..]);
    }

    /// <summary>Parses an entry. Returns false if it is malformed or does not have the expected index and term.</summary>
    public static bool TryRead(ReadOnlySpan<byte> value, long index, long term, out RaftEntry entry)
    {
        entry = default;
        if (
            value.Length < HeaderSize
            || value[0] != Format
            || BinaryPrimitives.ReadInt64BigEndian(value[2..]) != term
            || BinaryPrimitives.ReadInt64BigEndian(value[10..]) != index
        )
        {
            return false;
        }

        RaftEntryKind kind = (RaftEntryKind)value[1];
        bool isSound = kind switch
        {
            RaftEntryKind.NoOp => value.Length == HeaderSize,
            RaftEntryKind.Command => true,
            RaftEntryKind.Configuration => RaftConfiguration.TryRead(value[HeaderSize..]) is not null,
            _ => false,
        };
        entry = new RaftEntry(index, term, kind, value[HeaderSize..].ToArray());
        return isSound;
    }

    /// <summary>Returns true if the entry has a newer format version than this program supports.</summary>
    public static bool IsNewer(ReadOnlySpan<byte> value) => value.Length > 0 && value[0] > Format;
}
