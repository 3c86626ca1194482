using GoQueue.Broker.Cursors;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Groups.Filters;
using GoQueue.Metadata.Tenants;
using GoQueue.Storage;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>
/// Reads the unsettled messages that retention is about to delete, to find those that a group would not receive. It reads only the local
/// log, and stops when its budget is used, because it blocks the partition loop.
/// </summary>
internal sealed class ExpiringBacklog(PartitionLog log, TopicReaders readers, UnixMillis now)
{
    private const int ReadBytes = 256 << 10;

    private long budget = 4 << 20;

    /// <summary>Counts the messages that are expired, filtered or redriven for another group.</summary>
    /// <param name="includesExpired">False if the group receives expired messages or must dead-letter them.</param>
    /// <param name="next">The offset reached.</param>
    public long CountUnwanted(GroupImage group, GroupBacklog backlog, OffsetRange range, bool includesExpired, out Offset next)
    {
        long count = 0;
        for (next = range.First; next < range.End && budget > 0; )
        {
            List<Unwanted> found = [];
            next = Read(group, backlog, range with { First = next }, found);
            count += found.Where(run => includesExpired || !run.IsExpired).Sum(run => backlog.Count(run.First, run.End));
        }

        return count;
    }

    /// <summary>Finds the first expired message that is not leased. Without one, returns false and the offset reached.</summary>
    /// <param name="leased">Sorted by their first offsets.</param>
    public bool TryFindExpired(GroupImage group, GroupBacklog backlog, OffsetRange range, OffsetRange[] leased, out Offset next)
    {
        int lease = 0;
        for (next = range.First; next < range.End && budget > 0; )
        {
            List<Unwanted> found = [];
            next = Read(group, backlog, range with { First = next }, found);
            foreach (Unwanted run in found.Where(static run => run.IsExpired))
            {
                for (Offset message = run.First; message < run.End; message = message.Next)
                {
                    while (lease < leased.Length && leased[lease].End <= message)
                    {
                        lease++;
                    }

                    if ((lease == leased.Length || leased[lease].First > message) && backlog.Count(message, message.Next) > 0)
                    {
                        next = message;
                        return true;
                    }
                }
            }
        }

        return false;
    }

    private static void Add(List<Unwanted> found, Offset message, bool isExpired)
    {
        if (found is [.., var last] && last.End == message && last.IsExpired == isExpired)
        {
            found[^1] = last with { End = message.Next };
        }
        else
        {
            found.Add(new Unwanted(message, message.Next, isExpired));
        }
    }

    /// <summary>Reads once and returns the offset reached. An unreadable range is passed, so that it cannot stop retention.</summary>
    private Offset Read(GroupImage group, GroupBacklog backlog, OffsetRange range, List<Unwanted> found)
    {
        Offset from = range.End > log.StartOffset ? backlog.First(Offset.Max(range.First, log.StartOffset), range.End) : range.End;
        if (from >= range.End)
        {
            return range.End;
        }

        GroupFilter? filter = group.Settings?.Filter is { } text ? GroupFilter.Parse(text).Value : null;
        string name = TenantName.Unqualified(group.Name);
        Offset next = from;
        foreach (BufferSlice slice in log.Read(from, log.EndOffset, ReadBytes).Slices)
        {
            foreach (ReadOnlySpan<byte> batch in new RecordBatchSequence(slice.Span))
            {
                next = new RecordBatchHeader(batch).NextOffset;
                Examine(batch, range with { First = from }, name, filter, found);
            }

            budget -= slice.Length;
            slice.Buffer.Release();
        }

        return next > from ? Offset.Min(next, range.End) : range.End;
    }

    private void Examine(ReadOnlySpan<byte> batch, OffsetRange range, string group, GroupFilter? filter, List<Unwanted> found)
    {
        RecordBatchHeader header = new(batch);
        if (header.IsControl || header.BaseOffset >= range.End)
        {
            return;
        }

        bool isForOthers = TargetedBatch.GroupOf(batch) is { } target && readers.RecipientOf(target) != group;
        GroupFilter? applied = GroupFilter.ForBatch(batch, filter);
        if (!isForOthers && applied is null && !RecordTtl.MayBeIn(batch))
        {
            return;
        }

        using RecordBatchReader reader = RecordBatchReader.Open(batch, RecordReadLimits.Default, out _);
        foreach (Record record in reader)
        {
            if (record.Offset >= range.First && record.Offset < range.End)
            {
                bool isHidden = isForOthers || applied?.Matches(record, header.Lane) is false;
                if (isHidden || RecordTtl.IsExpired(record, now))
                {
                    Add(found, record.Offset, isExpired: !isHidden);
                }
            }
        }
    }

    private readonly record struct Unwanted(Offset First, Offset End, bool IsExpired);
}
