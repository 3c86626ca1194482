using GoQueue.Broker.Operations;
using GoQueue.Core;

namespace GoQueue.Server.Api.Browsing;

/// <summary>
/// Scans a partition forward or backward, one offset range at a time, and buffers the matches. Logs can be read only forward, so a backward
/// scan reads each range from its start. Ranges grow while they are cheap to read.
/// </summary>
/// <param name="partition">The partition to scan.</param>
/// <param name="begin">The start offset; exclusive when scanning backward.</param>
/// <param name="first">The lowest offset to scan.</param>
/// <param name="end">The exclusive upper bound of the scan.</param>
internal sealed class PartitionWalk(TopicPartition partition, Offset begin, Offset first, Offset end, bool isBackward)
{
    private const int MaxStretch = 1 << 14;
    private const int CheapBytes = 256 << 10;
    private const int ReadBytes = 1 << 20;

    private readonly Queue<FoundMessage> found = new();
    private int stretch = 16;
    private Offset position = begin;

    public PartitionIndex Index => partition.Partition;

    /// <summary>The error that interrupted the scan, if any.</summary>
    public Error? Failure { get; set; }

    /// <summary>Whether the whole range was scanned. Matches may still be buffered.</summary>
    public bool IsOver => isBackward ? position <= first : position >= end;

    public bool NeedsMore => found.Count == 0 && !IsOver && Failure is null;

    public FoundMessage? Next => found.TryPeek(out FoundMessage? next) ? next : null;

    /// <summary>The offset at which a later scan resumes without duplicates or gaps.</summary>
    public Offset Cursor =>
        found.TryPeek(out FoundMessage? next)
            ? isBackward
                ? next.Offset.Next
                : next.Offset
            : position;

    /// <summary>The number of offsets remaining from the cursor.</summary>
    public long Left => Math.Max(0, isBackward ? Cursor - first : end - Cursor);

    public FoundMessage Take() => found.Dequeue();

    /// <summary>Scans the next range.</summary>
    /// <param name="keep">The maximum number of matches to buffer. A later range finds the rest again.</param>
    public async ValueTask AdvanceAsync(
        IPartitionRequests partitions,
        MessageScan scan,
        int keep,
        bool mayReadUncommitted,
        CancellationToken cancellationToken
    )
    {
        Offset from = isBackward ? Offset.Max(first, position + -stretch) : position;
        Offset upTo = isBackward ? position : Offset.Min(end, position + stretch);
        List<FoundMessage> matches = [];
        long bytes = 0;
        for (Offset at = from; at < upTo && (isBackward || matches.Count < keep); )
        {
            using FetchResult read = await partitions.FetchAsync(
                new FetchRequest(partition, at, ReadBytes, TimeSpan.Zero) { MayReadUncommitted = mayReadUncommitted },
                cancellationToken
            );
            if (!read.IsOk)
            {
                if (read.Error.Code == ErrorCode.OffsetOutOfRange && read.LogStartOffset > at)
                {
                    at = read.LogStartOffset; // retention deleted the offset meanwhile
                    continue;
                }

                Failure = read.Error;
                return;
            }

            foreach (BufferSlice slice in read.Slices)
            {
                bytes += slice.Length;
                scan.Collect(slice.Span, Index.Value, at, upTo, matches);
            }

            if (read.NextOffset <= at)
            {
                break; // no more readable data
            }

            at = read.NextOffset;
            upTo = isBackward || matches.Count < keep ? upTo : Offset.Min(upTo, at);
        }

        Keep(matches, keep, isBackward ? from : upTo);
        stretch =
            bytes < CheapBytes ? Math.Min(stretch * 4, MaxStretch)
            : bytes > 4 * ReadBytes ? Math.Max(stretch / 4, 1)
            : stretch;
    }

    private void Keep(List<FoundMessage> matches, int keep, Offset reached)
    {
        bool isCut = matches.Count > keep;
        if (isBackward)
        {
            matches.Reverse();
        }

        foreach (FoundMessage message in matches.Take(keep))
        {
            found.Enqueue(message);
        }

        position =
            !isCut ? reached
            : isBackward ? matches[keep - 1].Offset
            : matches[keep - 1].Offset.Next;
    }
}
