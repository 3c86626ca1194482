using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>
/// What a leader remembers about its own appends, so that a lag query need not read them. The partition loop writes, and any thread reads.
/// </summary>
internal sealed class RecentAppends(TimeProvider time)
{
    /// <summary>Appends within this time share a mark.</summary>
    public const int PrecisionMillis = 1000;

    private const int MaxMarks = 16;

    private volatile Mark[] marks = [];
    private long endOfTtl = long.MaxValue;
    private long endOfTargeted = long.MaxValue;

    /// <summary>No message at or after this offset has a TTL.</summary>
    public Offset EndOfTtl => new(Volatile.Read(ref endOfTtl));

    /// <summary>No message at or after this offset was redriven for a single group.</summary>
    public Offset EndOfTargeted => new(Volatile.Read(ref endOfTargeted));

    /// <summary>Whether the log was empty when this node became its leader.</summary>
    public bool IsComplete { get; private set; }

    /// <summary>When this node became the leader.</summary>
    public UnixMillis Started { get; private set; }

    public void Begin(Offset end)
    {
        Started = UnixMillis.From(time);
        marks = [];
        IsComplete = end == Offset.Zero;
        Volatile.Write(ref endOfTtl, end.Value);
        Volatile.Write(ref endOfTargeted, end.Value);
    }

    /// <param name="hasTtl">Null if the records were not examined.</param>
    public void Add(ReadOnlySpan<byte> batch, bool? hasTtl)
    {
        RecordBatchHeader header = new(batch);
        if (hasTtl ?? RecordTtl.MayBeIn(batch))
        {
            Volatile.Write(ref endOfTtl, header.NextOffset.Value);
        }

        if (TargetedBatch.GroupOf(batch) is not null)
        {
            Volatile.Write(ref endOfTargeted, header.NextOffset.Value);
        }

        long now = UnixMillis.From(time).Value;
        if (marks is not [.., var last] || now >= last.Latest)
        {
            marks = [.. marks.Length < MaxMarks ? marks : Merge(marks, now), new(header.BaseOffset, now, now + PrecisionMillis)];
        }
    }

    /// <summary>Returns the interval in which a message was appended, or null if an earlier leader has appended it.</summary>
    public Mark? Find(Offset message)
    {
        Mark[] known = marks;
        return Array.FindLastIndex(known, mark => mark.First <= message) is >= 0 and var at ? known[at] : null;
    }

    /// <summary>Merges the two neighbours whose combined interval is the shortest in relation to its age.</summary>
    private static Mark[] Merge(Mark[] all, long now)
    {
        int at = Enumerable.Range(0, all.Length - 1).MinBy(i => (double)(all[i + 1].Latest - all[i].Earliest) / (now - all[i].Earliest));
        return [.. all.AsSpan(0, at), all[at] with { Latest = all[at + 1].Latest }, .. all.AsSpan(at + 2)];
    }

    internal readonly record struct Mark(Offset First, long Earliest, long Latest);
}
