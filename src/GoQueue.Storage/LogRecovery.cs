using GoQueue.Core;

namespace GoQueue.Storage;

/// <summary>A range of offsets whose stored bytes are corrupt. It is kept, never skipped and never served.</summary>
/// <param name="Start">First offset of the range.</param>
/// <param name="End">The first offset after the range.</param>
/// <param name="SegmentBase">Base offset of the segment file.</param>
/// <param name="StartPosition">The byte position at which the corruption starts.</param>
/// <param name="EndPosition">Byte position of the next good batch, or the end of the segment's data.</param>
public readonly record struct CorruptRange(Offset Start, Offset End, Offset SegmentBase, long StartPosition, long EndPosition);

/// <summary>The result of recovering a log when it is opened.</summary>
/// <param name="WasClean">
/// The log was closed properly, so nothing was scanned (docs/internals/rules.md, storage rule 8). Also true for a new log.
/// </param>
/// <param name="TruncatedBytes">The number of bytes truncated from a torn tail.</param>
/// <param name="ScannedSegments">The number of segments that were at least partly verified.</param>
/// <param name="ScannedBytes">Bytes verified.</param>
/// <param name="CorruptRanges">Corruption that precedes the checkpoint or is followed by valid batches.</param>
public sealed record LogRecovery(
    bool WasClean,
    long TruncatedBytes,
    int ScannedSegments,
    long ScannedBytes,
    IReadOnlyList<CorruptRange> CorruptRanges
)
{
    /// <summary>The first batch whose leader epoch contradicts the epoch list; None if there is none. Its records are readable.</summary>
    public Offset CorruptEpochAt { get; init; } = Offset.None;

    /// <summary>The first gap at the end of a compacted segment whose index is lost, so that it may be lost data; None if there is none.</summary>
    public Offset UnverifiedGapAt { get; init; } = Offset.None;
}
