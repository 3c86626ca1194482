using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Records;
using GoQueue.Partitions.Parts;

namespace GoQueue.Partitions.Lanes;

/// <summary>
/// Indexes log ranges by priority, so that a queue can find urgent messages without scanning the backlog. Recent ranges are exact. When
/// there are many, older ones are merged, and a scan there must skip other priorities.
/// </summary>
/// <remarks>
/// Updated on the partition loop and readable from any thread. A log without priorities or fairness keys costs one comparison per batch and
/// no snapshot space. Batches before the first indexed one count as normal regardless of their headers, because a release without
/// priorities may have applied them.
/// </remarks>
public sealed class LanePart : IStatePart
{
    internal const short SectionNumber = 6;

    /// <summary>Maximum number of ranges, 32 bytes each.</summary>
    public const int MaxStretches = 8192;

    private const int StretchSize = 8 + (5 * 4) + 1;

    private readonly Lock gate = new();
    private readonly List<LaneStretch> stretches = []; // sorted and contiguous; guarded by gate
    private volatile bool isUsed;
    private long since = long.MaxValue; // written once, before isUsed

    internal LanePart() { }

    /// <summary>Whether any message has had a priority or a fairness key.</summary>
    public bool IsUsed => isUsed;

    internal int Ranges => stretches.Count;

    short IStatePart.Section => SectionNumber;

    short IStatePart.SectionVersion => 1;

    bool IStatePart.IsUnused => !isUsed;

    /// <summary>Returns the lane in which a stored batch is delivered. The result never changes.</summary>
    public PriorityLane LaneOf(in RecordBatchHeader header) =>
        isUsed && header.BaseOffset.Value >= since ? header.Lane : PriorityLane.Normal;

    /// <summary>Returns the first offset that may hold a non-normal priority or a fairness key, capped at <paramref name="end"/>.</summary>
    public Offset EndOfPlain(Offset from, Offset end)
    {
        if (!isUsed)
        {
            return end;
        }

        lock (gate)
        {
            for (int at = Math.Max(0, LastFrom(from)); at < stretches.Count && stretches[at].First < end; at++)
            {
                if (!stretches[at].IsPlain)
                {
                    return Offset.Min(end, Offset.Max(from, stretches[at].First));
                }
            }
        }

        return end;
    }

    /// <summary>Returns the first offset that may hold a message of the lane, capped at <paramref name="end"/>.</summary>
    public Offset NextOf(PriorityLane lane, Offset from, Offset end)
    {
        if (lane == PriorityLane.Normal && (!isUsed || from.Value < since))
        {
            return Offset.Min(from, end);
        }

        lock (gate)
        {
            for (int at = Math.Max(0, LastFrom(from)); at < stretches.Count && stretches[at].First < end; at++)
            {
                if (stretches[at].CountOf(lane) > 0)
                {
                    return Offset.Min(end, Offset.Max(from, stretches[at].First));
                }
            }
        }

        return end;
    }

    /// <summary>Counts the lane's messages in <c>[from, to)</c>. Approximate in merged ranges.</summary>
    /// <param name="messages">Counts the messages of all lanes between two offsets.</param>
    public long Count(PriorityLane lane, Offset from, Offset to, Func<Offset, Offset, long> messages)
    {
        if (from >= to)
        {
            return 0;
        }

        long count = 0;
        lock (gate)
        {
            Offset known = stretches.Count > 0 ? stretches[0].First : to;
            count += lane == PriorityLane.Normal && from < known ? messages(from, Offset.Min(known, to)) : 0;
            for (int at = Math.Max(0, LastFrom(from)); at < stretches.Count && stretches[at].First < to; at++)
            {
                LaneStretch stretch = stretches[at];
                if (stretch.CountOf(lane) > 0)
                {
                    Offset end = at + 1 < stretches.Count ? Offset.Min(to, stretches[at + 1].First) : to;
                    count += (long)((double)messages(Offset.Max(from, stretch.First), end) * stretch.CountOf(lane) / stretch.Total);
                }
            }
        }

        return count;
    }

    bool IStatePart.Takes(short recordType) => recordType == StateRecordTypes.LaneRangesMerged;

    void IStatePart.Apply(in RecordBatchHeader header, ReadOnlySpan<byte> batch)
    {
        if (header.IsControl || (!isUsed && header.Lane == PriorityLane.Normal && !header.HasFairnessKeys))
        {
            return;
        }

        lock (gate)
        {
            Add(header);
        }
    }

    bool IStatePart.TryApply(in StateRecord record)
    {
        lock (gate)
        {
            Coarsen(record.Offset, Math.Max(8, stretches.Count));
        }

        return true;
    }

    Action<IBufferWriter<byte>> IStatePart.Freeze()
    {
        LaneStretch[] frozen;
        lock (gate)
        {
            frozen = [.. stretches];
        }

        return to =>
        {
            to.WriteInt32(frozen.Length);
            foreach (LaneStretch stretch in frozen)
            {
                to.WriteInt64(stretch.First.Value);
                for (PriorityLane lane = PriorityLane.Normal; lane <= PriorityLane.Background; lane++)
                {
                    to.WriteInt32(stretch.CountOf(lane));
                }

                to.WriteByte(stretch.HasKeys ? (byte)1 : (byte)0);
            }
        };
    }

    bool IStatePart.TryRead(short version, ReadOnlySpan<byte> section)
    {
        FieldReader from = new(section);
        for (int left = from.ReadCount(StretchSize, MaxStretches); left > 0; left--)
        {
            LaneStretch stretch = new(new Offset(from.ReadNumber()));
            for (PriorityLane lane = PriorityLane.Normal; lane <= PriorityLane.Background; lane++)
            {
                int messages = from.ReadInt32();
                if (messages < 0)
                {
                    return false;
                }

                stretch.Add(lane, messages);
            }

            stretch.HasKeys = from.ReadBoolean();
            if (stretch.Total == 0 || (stretches.Count > 0 && stretches[^1].First >= stretch.First))
            {
                return false;
            }

            stretches.Add(stretch);
        }

        UpdateUsed();
        return from.IsAtEnd; // an unused part is written, too, when the log holds an unknown record
    }

    private void Add(in RecordBatchHeader header)
    {
        LaneStretch added = new(header.BaseOffset) { HasKeys = header.HasFairnessKeys };
        added.Add(header.Lane, header.LastOffsetDelta + 1);
        if (stretches.Count > 0 && stretches[^1] is var last && last.HasKeys == added.HasKeys && last.CountOf(header.Lane) == last.Total)
        {
            last.Join(added);
            stretches[^1] = last;
            return;
        }

        stretches.Add(added);
        if (stretches.Count > MaxStretches)
        {
            Coarsen(header.NextOffset, MaxStretches);
        }

        UpdateUsed();
    }

    private void UpdateUsed()
    {
        if (!isUsed && stretches.Count > 0)
        {
            since = stretches[0].First.Value;
            isUsed = true;
        }
    }

    /// <summary>
    /// Merges adjacent ranges that are short relative to their distance from the log end. Recent ranges stay exact, and no range covers a
    /// large part of any backlog.
    /// </summary>
    /// <param name="limit">At most half as many ranges remain.</param>
    private void Coarsen(Offset end, int limit)
    {
        for (int parts = limit / 8; parts > 0 && stretches.Count > limit / 2; parts /= 2)
        {
            int kept = 0;
            for (int i = 1; i < stretches.Count; i++)
            {
                LaneStretch one = stretches[kept];
                Offset next = i + 1 < stretches.Count ? stretches[i + 1].First : end;
                if (next - one.First <= (end - one.First) / parts)
                {
                    one.Join(stretches[i]);
                    stretches[kept] = one;
                }
                else
                {
                    stretches[++kept] = stretches[i];
                }
            }

            stretches.RemoveRange(kept + 1, stretches.Count - kept - 1);
        }

        stretches.Capacity = limit + 1;
    }

    /// <summary>Returns the index of the last range that starts at or before the offset, or -1.</summary>
    private int LastFrom(Offset offset) => Ordered.LastFrom(stretches, offset, static stretch => stretch.First);
}
