using GoQueue.Broker.Operations;
using GoQueue.Core;

namespace GoQueue.Server.Api.Browsing;

/// <summary>
/// Goes through a partition in one direction, a stretch of offsets at a time, and keeps what it finds until somebody takes it. Logs are read forward only, so backward each stretch is read from its
/// start; stretches grow as long as they are cheap.
/// </summary>
/// <param name="partition">Which one.</param>
/// <param name="begin">Backward: the offset behind the first one to look at.</param>
/// <param name="first">The oldest offset to look at.</param>
/// <param name="end">The offset behind the newest one.</param>
internal sealed class PartitionWalk(TopicPartition partition, Offset begin, Offset first, Offset end, bool isBackward)
{
    private const int MaxStretch = 1 << 14;
    private const int CheapBytes = 256 << 10;
    private const int ReadBytes = 1 << 20;

    private readonly Queue<FoundMessage> found = new();
    private int stretch = 16;
    private Offset position = begin;

    public PartitionIndex Index => partition.Partition;

    /// <summary>Why it cannot go on for now.</summary>
    public Error? Failure { get; set; }

    /// <summary>Everything was looked at. What was found may still be here.</summary>
    public bool IsOver => isBackward ? position <= first : position >= end;

    public bool NeedsMore => found.Count == 0 && !IsOver && Failure is null;

    public FoundMessage? Next => found.TryPeek(out FoundMessage? next) ? next : null;

    /// <summary>Where another walk goes on, so that nothing is taken twice and nothing is left out.</summary>
    public Offset Cursor => found.TryPeek(out FoundMessage? next) ? isBackward ? next.Offset.Next : next.Offset : position;

    /// <summary>Offsets from the cursor on.</summary>
    public long Left => Math.Max(0, isBackward ? Cursor - first : end - Cursor);

    public FoundMessage Take() => found.Dequeue();

    /// <summary>Looks at one more stretch.</summary>
    /// <param name="keep">So many messages are kept at most; a later stretch finds the others again.</param>
    public async ValueTask AdvanceAsync(IPartitionRequests partitions, MessageScan scan, int keep, bool mayReadUncommitted, CancellationToken cancellationToken)
    {
        Offset from = isBackward ? Offset.Max(first, position + -stretch) : position;
        Offset upTo = isBackward ? position : Offset.Min(end, position + stretch);
        List<FoundMessage> matches = [];
        long bytes = 0;
        for (Offset at = from; at < upTo && (isBackward || matches.Count < keep);)
        {
            using FetchResult read = await partitions.FetchAsync(new FetchRequest(partition, at, ReadBytes, TimeSpan.Zero) { MayReadUncommitted = mayReadUncommitted }, cancellationToken);
            if (!read.IsOk)
            {
                if (read.Error.Code == ErrorCode.OffsetOutOfRange && read.LogStartOffset > at)
                {
                    at = read.LogStartOffset; // retention was quicker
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
                break; // nothing is readable behind it
            }

            at = read.NextOffset;
            upTo = isBackward || matches.Count < keep ? upTo : Offset.Min(upTo, at);
        }

        Keep(matches, keep, isBackward ? from : upTo);
        stretch = bytes < CheapBytes ? Math.Min(stretch * 4, MaxStretch) : bytes > 4 * ReadBytes ? Math.Max(stretch / 4, 1) : stretch;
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

        position = !isCut ? reached : isBackward ? matches[keep - 1].Offset : matches[keep - 1].Offset.Next;
    }
}
