using GoQueue.Core;

namespace GoQueue.Partitions.Transactions;

/// <summary>
/// Maps each possible high watermark to its last stable offset (docs/internals/rules.md RC1). Needed because the state includes uncommitted
/// markers, which must not count yet. Immutable and thread-safe.
/// </summary>
public sealed class StableOffsets
{
    /// <summary>Everything that is committed may be read.</summary>
    public static readonly StableOffsets All = new(Offset.Zero, Offset.None, null);

    // A list of steps, newest first. Adding a step copies nothing, because a replay adds two for each transaction and discards none.
    private readonly Offset from;
    private readonly Offset firstOpen;
    private readonly StableOffsets? previous;

    private StableOffsets(Offset from, Offset firstOpen, StableOffsets? previous) =>
        (this.from, this.firstOpen, this.previous) = (from, firstOpen, previous);

    /// <summary>Creates a map that starts at <paramref name="from"/>. For lower high watermarks, nothing is readable.</summary>
    /// <param name="firstOpen">The first message of the earliest open transaction; none without one.</param>
    public static StableOffsets StartingAt(Offset from, Offset firstOpen) =>
        from == Offset.Zero && firstOpen.IsNone ? All : new(from, firstOpen, null);

    /// <summary>Returns the last stable offset for a high watermark.</summary>
    public Offset At(Offset highWatermark) =>
        ReferenceEquals(this, All) ? highWatermark
        : StepOf(highWatermark) is not { } step ? Offset.Zero
        : step.firstOpen.IsNone ? highWatermark
        : Offset.Min(highWatermark, step.firstOpen);

    /// <summary>Returns a map that includes the change caused by the record at <paramref name="start"/> - 1.</summary>
    internal StableOffsets Then(Offset start, Offset first) => new(start, first, this);

    /// <summary>Returns a map without the steps that apply only to lower high watermarks.</summary>
    internal StableOffsets Since(Offset highWatermark)
    {
        StableOffsets? oldest = StepOf(highWatermark);
        if (ReferenceEquals(oldest, this) && firstOpen.IsNone)
        {
            return All;
        }

        if (oldest?.previous is null)
        {
            return this;
        }

        Stack<StableOffsets> later = [];
        for (StableOffsets step = this; !ReferenceEquals(step, oldest); step = step.previous!)
        {
            later.Push(step);
        }

        return later.Aggregate(new StableOffsets(oldest.from, oldest.firstOpen, null), static (kept, step) =>
            kept.Then(step.from, step.firstOpen)
        );
    }

    /// <summary>Returns the step in effect at the high watermark, or null.</summary>
    private StableOffsets? StepOf(Offset highWatermark)
    {
        StableOffsets? step = this;
        while (step is not null && step.from > highWatermark)
        {
            step = step.previous;
        }

        return step;
    }
}
