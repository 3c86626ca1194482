using GoQueue.Core;
using GoQueue.Partitions.Parts;

namespace GoQueue.Partitions.Cursors;

/// <summary>
/// Tracks the offsets of state records and of aborted and released messages, which are neither delivered nor counted as lag. Recent ranges
/// are exact. To bound memory, old ranges are merged and keep only a count, so counts that start there are approximate.
/// </summary>
internal sealed class HiddenOffsets
{
    /// <summary>Maximum number of ranges, 32 bytes each.</summary>
    public const int MaxStretches = 8192;

    /// <summary>The number of coarse ranges kept below the lowest committed offset, where approximate counts suffice.</summary>
    private const int CoarseParts = 128;

    private readonly List<Stretch> stretches = [];

    /// <summary>The ranges in offset order.</summary>
    public IReadOnlyList<Stretch> Stretches => stretches;

    /// <summary>Changes when a merge may have changed the counts above the committed offsets.</summary>
    public int Merges { get; private set; }

    /// <summary>Whether to try coarsening. Depends only on the range count, so every replica coarsens at the same record.</summary>
    public bool MayBeCoarser => stretches.Count % (2 * CoarseParts) == 0;

    /// <summary>Appends a range of state records. Returns false if it was merged into the previous range.</summary>
    public bool Add(Offset first, Offset end)
    {
        if (stretches.Count > 0 && stretches[^1] is { IsExact: true } last && last.End == first)
        {
            stretches[^1] = last with { End = end, Count = end - last.First };
            return false;
        }

        Append(first, end, end - first);
        return true;
    }

    /// <summary>
    /// Inserts an aborted transaction's sorted message ranges, before its marker is added. They are not merged with state records, which
    /// <see cref="BeginBefore"/> relies on.
    /// </summary>
    public void Insert(IReadOnlyList<OffsetRange> messages)
    {
        int at = Math.Max(0, LastFrom(messages[0].First));
        List<Stretch> later = stretches.GetRange(at, stretches.Count - at);
        stretches.RemoveRange(at, later.Count);
        int next = 0;
        foreach (Stretch known in later)
        {
            for (; next < messages.Count && messages[next].First < known.First; next++)
            {
                Append(messages[next].First, messages[next].End, messages[next].Count);
            }

            long within = 0; // aborted messages inside a merged range
            for (; next < messages.Count && messages[next].First < known.End; next++)
            {
                within += messages[next].Count;
            }

            Append(known.First, known.End, Math.Min(known.End - known.First, known.Count + within));
        }

        for (; next < messages.Count; next++)
        {
            Append(messages[next].First, messages[next].End, messages[next].Count);
        }
    }

    /// <summary>Hides sorted ranges entirely. The offsets between them keep their counts.</summary>
    public void Cover(IEnumerable<OffsetRange> ranges)
    {
        List<Stretch> all = [];
        Offset done = Offset.Zero;
        foreach (OffsetRange range in ranges)
        {
            all.AddRange(PiecesOf(done, range.First));
            Offset first = all is [.., var last] ? Offset.Max(last.End, range.First) : range.First;
            if (first < range.End)
            {
                all.Add(new Stretch(first, range.End, range.End - first, 0));
            }

            done = range.End;
        }

        all.AddRange(PiecesOf(done, new Offset(long.MaxValue)));
        stretches.Clear();
        all.ForEach(one => Append(one.First, one.End, one.Count));
        stretches.TrimExcess();
    }

    public long CountMessages(OffsetRange range) => range.End <= range.First ? 0 : range.Count - Count(range.First, range.End);

    /// <summary>Merges adjacent ranges below the lowest committed offset, keeping each to a small fraction of the total span.</summary>
    public void Coarsen(Offset smallestStart)
    {
        int count = LastFrom(smallestStart);
        if (count <= CoarseParts)
        {
            return;
        }

        long span = (stretches[count - 1].End - stretches[0].First) / CoarseParts;
        int kept = 0;
        for (int i = 1; i < count; i++)
        {
            if (stretches[i].End - stretches[kept].First <= span)
            {
                stretches[kept] = Join(stretches[kept], stretches[i]);
            }
            else
            {
                stretches[++kept] = stretches[i];
            }
        }

        stretches.RemoveRange(kept + 1, count - kept - 1);
        stretches.Capacity = Math.Min(stretches.Capacity, stretches.Count + (2 * CoarseParts));
    }

    /// <summary>Returns the end of the exact range that contains the offset, or the offset itself.</summary>
    public Offset Skip(Offset from) =>
        LastFrom(from) is >= 0 and var at && stretches[at].IsExact ? Offset.Max(from, stretches[at].End) : from;

    /// <summary>Returns whether the offset is in a merged range, which does not record which of its offsets are hidden.</summary>
    public bool IsApproximate(Offset offset) => LastFrom(offset) is >= 0 and var at && !stretches[at].IsExact && offset < stretches[at].End;

    /// <summary>Hidden offsets in <c>[from, to)</c>.</summary>
    public long Count(Offset from, Offset to) => to <= from ? 0 : Before(to) - Before(from);

    /// <summary>Returns whether every offset in <c>[from, to)</c> is known to be hidden. True for an empty range.</summary>
    public bool Covers(Offset from, Offset to)
    {
        for (
            int at = to > from ? LastFrom(from) : -1;
            at >= 0 && at < stretches.Count && from < to && stretches[at] is { IsExact: true } stretch && stretch.First <= from;
            at++
        )
        {
            from = Offset.Max(from, stretch.End);
        }

        return to <= from;
    }

    /// <summary>
    /// Returns the start of the run of state records that ends at <paramref name="end"/>, or that offset if there is no such run.
    /// </summary>
    public Offset BeginBefore(Offset end)
    {
        int at = end > Offset.Zero ? LastFrom(new Offset(end.Value - 1)) : -1;
        return at >= 0 && stretches[at] is { IsExact: true } stretch && stretch.End >= end ? stretch.First : end;
    }

    /// <summary>Appends a range from a snapshot. Returns false if it is invalid or out of order.</summary>
    public bool TryRestore(Offset first, Offset end, long count)
    {
        bool fits =
            first < end
            && count > 0
            && count <= end - first
            && stretches.Count < MaxStretches
            && (stretches.Count == 0 || stretches[^1].End <= first);
        if (fits)
        {
            stretches.Add(new Stretch(first, end, count, Before(first)));
        }

        return fits;
    }

    private void Append(Offset first, Offset end, long count)
    {
        stretches.Add(new Stretch(first, end, count, stretches.Count == 0 ? 0 : stretches[^1].Before + stretches[^1].Count));
        if (stretches.Count > MaxStretches)
        {
            Coarsen();
        }
    }

    /// <summary>Merges the older half of the ranges in pairs.</summary>
    public void Coarsen()
    {
        Merges++;
        int half = stretches.Count / 2 & ~1;
        for (int i = 0; i < half / 2; i++)
        {
            stretches[i] = Join(stretches[2 * i], stretches[(2 * i) + 1]);
        }

        stretches.RemoveRange(half / 2, half - (half / 2));
        stretches.Capacity = (half * 2) + 4; // about the size before the merge
    }

    /// <summary>
    /// A piece of a merged range stays approximate, so that it neither hides a message nor takes a state record for one. Like every merged
    /// range, it ends with a hidden offset: a piece that is cut short includes the offset at which it is cut.
    /// </summary>
    private IEnumerable<Stretch> PiecesOf(Offset from, Offset to)
    {
        for (int at = Math.Max(0, LastFrom(from)); from < to && at < stretches.Count && stretches[at].First < to; at++)
        {
            Stretch whole = stretches[at];
            OffsetRange piece = new(Offset.Max(from, whole.First), Offset.Min(to, whole.End));
            if (piece.End <= piece.First)
            {
                continue;
            }

            long count = Math.Min(Count(piece.First, piece.End), piece.Count - (whole.IsExact ? 0 : 1));
            yield return !whole.IsExact && to < whole.End
                ? new Stretch(piece.First, to.Next, count + 1, 0)
                : new Stretch(piece.First, piece.End, Math.Max(1, count), 0);
        }
    }

    private static Stretch Join(in Stretch one, in Stretch next) => one with { End = next.End, Count = one.Count + next.Count };

    private long Before(Offset offset)
    {
        int at = LastFrom(offset);
        if (at < 0)
        {
            return 0;
        }

        Stretch stretch = stretches[at];
        return stretch.Before
            + (
                offset >= stretch.End
                    ? stretch.Count
                    : (long)((double)(offset - stretch.First) * stretch.Count / (stretch.End - stretch.First))
            );
    }

    /// <summary>Returns the index of the last range that starts at or before the offset, or -1.</summary>
    private int LastFrom(Offset offset) => Ordered.LastFrom(stretches, offset, static stretch => stretch.First);

    /// <param name="Count">Hidden offsets in <c>[First, End)</c>.</param>
    /// <param name="Before">Hidden offsets before it.</param>
    internal readonly record struct Stretch(Offset First, Offset End, long Count, long Before)
    {
        public bool IsExact => Count == End - First;
    }
}
