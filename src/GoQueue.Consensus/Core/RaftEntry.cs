namespace GoQueue.Consensus.Core;

/// <summary>The type of a Raft log entry. The numbers are part of the formats (docs/internals/formats/raft-log.md).</summary>
internal enum RaftEntryKind : byte
{
    /// <summary>The first entry of every term: committing it commits everything before (paper section 8).</summary>
    NoOp = 1,

    /// <summary>A state machine command. The payload is opaque to Raft.</summary>
    Command = 2,

    /// <summary>The whole membership from this entry on.</summary>
    Configuration = 3,
}

/// <summary>One entry of the log. The payload is never changed once the entry exists.</summary>
/// <param name="Index">The position in the log. Indexes start at 1 and have no gaps.</param>
/// <param name="Term">The term in which the entry was created. Terms never decrease along the log.</param>
internal readonly record struct RaftEntry(long Index, long Term, RaftEntryKind Kind, ReadOnlyMemory<byte> Payload)
{
    /// <summary>The size in bytes that counts towards all limits.</summary>
    public int Size => Payload.Length + 32;
}
