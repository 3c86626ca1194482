using GoQueue.Core;

namespace GoQueue.Consensus.Core;

/// <summary>Assembles the chunks of one snapshot in order.</summary>
internal sealed class SnapshotAssembly(RaftMessage.SnapshotChunk first)
{
    private readonly long totalBytes = first.TotalBytes;
    private readonly uint checksum = first.TotalChecksum;
    private readonly long term = first.IndexTerm;
    private readonly MemoryStream bytes = new();

    public long Index { get; } = first.Index;

    public long Length => bytes.Length;

    public bool IsComplete => bytes.Length == totalBytes;

    public bool IsOf(RaftMessage.SnapshotChunk chunk) =>
        chunk.Index == Index && chunk.IndexTerm == term && chunk.TotalBytes == totalBytes && chunk.TotalChecksum == checksum;

    public bool TryAdd(ReadOnlySpan<byte> piece)
    {
        if (piece.Length > totalBytes - bytes.Length)
        {
            return false;
        }

        bytes.Write(piece);
        return true;
    }

    /// <summary>Returns the snapshot, or null if it does not have the announced checksum, index and term.</summary>
    public RaftSnapshot? Verify()
    {
        byte[] whole = bytes.ToArray();
        return
            Crc32C.Compute(whole) == checksum && RaftSnapshot.TryParse(whole) is { } parsed && parsed.Index == Index && parsed.Term == term
            ? parsed
            : null;
    }
}
