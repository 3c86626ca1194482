using GoQueue.Core;

namespace GoQueue.Partitions.Transactions;

/// <summary>
/// The last stable offset for every high watermark that may still come up (docs/rules.md RC1): the fold runs ahead of what is committed, and a marker that is not committed yet does not count. Immutable;
/// any thread.
/// </summary>
public sealed class StableOffsets
{
    /// <summary>Everything that is committed may be read.</summary>
    public static readonly StableOffsets All = new([]);

    private readonly Step[] steps;

    private StableOffsets(Step[] steps) => this.steps = steps;

    /// <summary>From <paramref name="from"/> on, and before it nothing is known: there a reader waits.</summary>
    /// <param name="firstOpen">The first message of the earliest open transaction; none without one.</param>
    public static StableOffsets StartingAt(Offset from, Offset firstOpen) => from == Offset.Zero && firstOpen.IsNone ? All : new([new Step(from, firstOpen)]);

    /// <summary>Where readers of committed messages have to stop.</summary>
    public Offset At(Offset highWatermark)
    {
        if (steps.Length == 0)
        {
            return highWatermark;
        }

        int at = StepOf(highWatermark);
        return at < 0 ? Offset.Zero : steps[at].FirstOpen.IsNone ? highWatermark : Offset.Min(highWatermark, steps[at].FirstOpen);
    }

    /// <summary>The same, until a record at <paramref name="from"/> - 1 changed it.</summary>
    internal StableOffsets Then(Offset from, Offset firstOpen) => new([.. steps.Length == 0 ? [new Step(Offset.Zero, Offset.None)] : steps, new Step(from, firstOpen)]);

    /// <summary>Without what no high watermark asks for any more.</summary>
    internal StableOffsets Since(Offset highWatermark)
    {
        int at = StepOf(highWatermark);
        return at >= 0 && at == steps.Length - 1 && steps[at].FirstOpen.IsNone ? All
            : at > 0 ? new StableOffsets(steps[at..])
            : this;
    }

    /// <summary>The last one that has begun; -1 when none has.</summary>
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
