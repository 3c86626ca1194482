using GoQueue.Core;

namespace GoQueue.Partitions.Transactions;

/// <summary>
/// Maps each possible high watermark to its last stable offset (docs/rules.md RC1). Needed because the state includes uncommitted markers,
/// which must not count yet. Immutable and thread-safe.
/// </summary>
public sealed class StableOffsets
{
    /// <summary>Everything that is committed may be read.</summary>
    public static readonly StableOffsets All = new([]);

    private readonly Step[] steps;

    private StableOffsets(Step[] steps) => this.steps = steps;

    /// <summary>Creates a map that starts at <paramref name="from"/>. For lower high watermarks, nothing is readable.</summary>
    /// <param name="firstOpen">The first message of the earliest open transaction; none without one.</param>
    public static StableOffsets StartingAt(Offset from, Offset firstOpen) =>
        from == Offset.Zero && firstOpen.IsNone ? All : new([new Step(from, firstOpen)]);

    /// <summary>Returns the last stable offset for a high watermark.</summary>
    public Offset At(Offset highWatermark)
    {
        if (steps.Length == 0)
        {
            return highWatermark;
        }

        int at = StepOf(highWatermark);
        return at < 0 ? Offset.Zero
            : steps[at].FirstOpen.IsNone ? highWatermark
            : Offset.Min(highWatermark, steps[at].FirstOpen);
    }

    /// <summary>Returns a copy that includes the change caused by the record at <paramref name="from"/> - 1.</summary>
    internal StableOffsets Then(Offset from, Offset firstOpen) =>
        new([.. steps.Length == 0 ? [new Step(Offset.Zero, Offset.None)] : steps, new Step(from, firstOpen)]);

    /// <summary>Returns a copy without the steps that apply only to lower high watermarks.</summary>
    internal StableOffsets Since(Offset highWatermark)
    {
        int at = StepOf(highWatermark);
        return at >= 0 && at == steps.Length - 1 && steps[at].FirstOpen.IsNone ? All
            : at > 0 ? new StableOffsets(steps[at..])
            : this;
    }

    /// <summary>Returns the index of the step in effect at the high watermark, or -1.</summary>
    private int StepOf(Offset highWatermark)
    {
        int at = steps.Length - 1;
        while (at >= 0 && steps[at].From > highWatermark)
        {
            at--;
        }

        return at;
    }

    private readonly record struct Step(Offset From, Offset FirstOpen);
}
