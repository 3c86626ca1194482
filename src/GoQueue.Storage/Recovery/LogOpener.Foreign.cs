using GoQueue.Core;
using GoQueue.Storage.Segments;

namespace GoQueue.Storage.Recovery;

/// <content>Segments that belong to another log or have an unsupported version (ADR 0016).</content>
internal sealed partial class LogOpener
{
    /// <summary>Rejects an unsupported older format. Runs first, so that nothing is modified.</summary>
    private void ThrowIfOlderFormat()
    {
        foreach (string name in directory.FileNames)
        {
            if (SegmentName.TryParse(name, SegmentName.Log, out _))
            {
                SegmentHeader.ThrowIfOlderFormat(directory, name);
                return; // One check suffices: the same version wrote all segments.
            }
        }
    }

    /// <summary>
    /// Marks segments without this log's header as entirely corrupt. The header is durable before a segment is named, so a crash cannot
    /// explain its absence. Such segments are not scanned, truncated or counted.
    /// </summary>
    private void MarkForeign()
    {
        foreach (Segment segment in segments)
        {
            if (SegmentHeader.IsOwn(directory, segment.BaseOffset))
            {
                continue;
            }

            foreign.Add(segment);
            if (!segment.End.IsNone)
            {
                MarkCorrupt(Whole(segment));
            }
        }
    }

    private static CorruptRange Whole(Segment segment) => new(segment.BaseOffset, segment.End, segment.BaseOffset, 0, segment.Size);

    /// <summary>
    /// Handles a last segment that belongs to another log. The true log end is unknown, so the corrupt range extends to the highest
    /// recorded end. It covers at least one offset, so that the corruption is reported and the replica is replaced. A new segment starts
    /// after it.
    /// </summary>
    private Offset SkipForeign(Offset known)
    {
        Segment last = segments[^1];
        last.End = Offset.Max(known, last.BaseOffset.Next);
        MarkCorrupt(Whole(last));
        segments.Add(Segment.Create(directory, last.End));
        return last.End;
    }
}
