using System.Buffers;
using System.Collections.Immutable;
using GoQueue.Core;
using GoQueue.Core.Fields;

namespace GoQueue.Partitions.Cursors;

/// <summary>
/// The cancelled, failed and dead-lettered messages among a group's settled ones. It keeps the ranges with the highest offsets, and knows
/// where its knowledge ends. Acknowledgements cost nothing here. Immutable.
/// </summary>
public sealed class OutcomeHistory
{
    /// <summary>Part of the format, because all replicas must drop the same ranges.</summary>
    public const int MaxRanges = 1024;

    internal static readonly OutcomeHistory None = new(
        ImmutableSortedSet.Create<RangeOutcome>(Comparer<RangeOutcome>.Create(static (one, other) => one.First.CompareTo(other.First))),
        Offset.Zero
    );

    private readonly ImmutableSortedSet<RangeOutcome> ranges;
    private readonly Offset knownFrom; // below this offset, ranges may have been dropped

    private OutcomeHistory(ImmutableSortedSet<RangeOutcome> ranges, Offset knownFrom)
    {
        this.ranges = ranges;
        this.knownFrom = knownFrom;
    }

    internal bool IsEmpty => ranges.IsEmpty && knownFrom == Offset.Zero;

    /// <summary>Returns the outcome of a settled message, or null if the group is known to have acknowledged or skipped it.</summary>
    public RangeOutcome? Find(Offset message) =>
        LastFrom(message) is { } range && message < range.End ? range
        : message < knownFrom ? new RangeOutcome(message, message.Next, OutcomeKind.Unknown)
        : null;

    internal static OutcomeHistory Read(ref FieldReader from)
    {
        Offset knownFrom = new(from.ReadNumber());
        RangeOutcome[] outcomes = RangeOutcome.Read(ref from);
        if (outcomes.Length > MaxRanges)
        {
            from.Break();
        }

        return new OutcomeHistory(None.ranges.Union(outcomes), knownFrom);
    }

    internal void Write(IBufferWriter<byte> to)
    {
        to.WriteInt64(knownFrom.Value);
        RangeOutcome.Write(to, ranges);
    }

    /// <summary>A message ends once, so a range that overlaps a known one comes from a retry and is ignored.</summary>
    internal OutcomeHistory With(RangeOutcome outcome)
    {
        RangeOutcome? previous = LastFrom(new Offset(outcome.End.Value - 1));
        if (previous?.End > outcome.First)
        {
            return this;
        }

        ImmutableSortedSet<RangeOutcome> added =
            previous is { } known && known.IsContinuedBy(outcome)
                ? ranges.Remove(known).Add(known with { End = outcome.End })
                : ranges.Add(outcome);
        return added.Count <= MaxRanges ? new(added, knownFrom) : new(added.Remove(added.Min), Offset.Max(knownFrom, added.Min.End));
    }

    /// <summary>Drops the outcomes of the messages that an offset reset replays.</summary>
    internal OutcomeHistory Below(Offset end) =>
        IsEmpty
            ? this
            : new(
                None.ranges.Union(ranges.Where(one => one.First < end).Select(one => one with { End = Offset.Min(one.End, end) })),
                Offset.Min(knownFrom, end)
            );

    /// <summary>Drops the outcomes that name a dead-letter topic, because a restored topic has another id.</summary>
    internal OutcomeHistory WithoutCopies() =>
        IsEmpty
            ? this
            : new(
                None.ranges.Union(
                    ranges.Select(static one => one.Kind == OutcomeKind.DeadLettered ? new(one.First, one.End, OutcomeKind.Unknown) : one)
                ),
                knownFrom
            );

    /// <summary>Returns the last range that starts at or before the offset.</summary>
    private RangeOutcome? LastFrom(Offset message)
    {
        int at = ranges.IndexOf(new RangeOutcome(message, message, OutcomeKind.Unknown));
        at = at >= 0 ? at : ~at - 1;
        return at >= 0 ? ranges[at] : null;
    }
}
