using GoQueue.Consensus.Core;

namespace GoQueue.Consensus.DotNext;

/// <summary>A chunk of a snapshot.</summary>
/// <param name="Index">The index of the last entry that the snapshot covers; 0 if there is no snapshot.</param>
/// <param name="TotalBytes">The size of the whole snapshot.</param>
internal readonly record struct SnapshotPiece(long Index, long TotalBytes, long Position, ReadOnlyMemory<byte> Data)
{
    public static SnapshotPiece Of(RaftSnapshot snapshot, long position, int maxBytes)
    {
        int from = (int)Math.Min(position, snapshot.Bytes.Length);
        return new SnapshotPiece(
            snapshot.Index,
            snapshot.Bytes.Length,
            from,
            snapshot.Bytes.Slice(from, Math.Min(maxBytes, snapshot.Bytes.Length - from))
        );
    }
}

/// <summary>Assembles a snapshot from the chunks that one member sends. The snapshot is used only when it is complete and valid.</summary>
internal sealed class ArrivingSnapshot(MemberId from, in SnapshotPiece first)
{
    private readonly byte[] bytes = new byte[first.TotalBytes];

    public long Index { get; } = first.Index;

    public long ReceivedBytes { get; private set; }

    public bool IsComplete => ReceivedBytes == bytes.Length;

    public bool IsOf(MemberId sender, in SnapshotPiece piece) => from == sender && piece.Index == Index && piece.TotalBytes == bytes.Length;

    /// <summary>Appends a chunk. Ignores a chunk that does not start where the previous one ended.</summary>
    public void Add(in SnapshotPiece piece)
    {
        if (piece.Position == ReceivedBytes && piece.Data.Length <= bytes.Length - ReceivedBytes)
        {
            piece.Data.Span.CopyTo(bytes.AsSpan((int)ReceivedBytes));
            ReceivedBytes += piece.Data.Length;
        }
    }

    /// <summary>Parses the snapshot. Returns null if it is invalid or does not have the announced index.</summary>
    public RaftSnapshot? Read() => RaftSnapshot.TryParse(bytes) is { } read && read.Index == Index ? read : null;
}
