using GoQueue.Core;
using GoQueue.Storage.Segments;

namespace GoQueue.Storage.Cleaning;

/// <summary>The offsets whose records a log may drop, although it keeps earlier ones (ADR 0101).</summary>
/// <param name="End">Nothing is dropped from this offset on. A committed snapshot must cover it.</param>
/// <param name="CountAll">Counts the released offsets of a range. Must be thread-safe.</param>
/// <param name="IsUrgent">Whether any released offset justifies the copy of a segment. Otherwise half of the segment must go.</param>
public sealed record ReleasedOffsets(Offset End, Func<OffsetRange, long> CountAll, bool IsUrgent)
{
    /// <summary>Returns whether a segment justifies a copy. Seals the active segment if it does. Writer only.</summary>
    public bool Prepare(PartitionLog log)
    {
        if (Justifies(log.AllSegments()[^1], log.EndOffset))
        {
            log.SealActive();
        }

        return Array.Exists(log.AllSegments(), segment => !segment.End.IsNone && Justifies(segment, segment.End));
    }

    internal long Count(Offset first, Offset end) => first < End ? CountAll(new OffsetRange(first, Offset.Min(end, End))) : 0;

    internal bool Justifies(Segment segment, Offset end) =>
        segment.Size > 0
        && Count(segment.BaseOffset, end) - segment.FreedOffsets is > 0 and long fresh
        && (IsUrgent || 2 * fresh >= end - segment.BaseOffset - segment.FreedOffsets);
}
