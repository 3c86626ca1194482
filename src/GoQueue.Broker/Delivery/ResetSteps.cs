using GoQueue.Broker.Groups;
using GoQueue.Broker.Tracing;
using GoQueue.Core;

namespace GoQueue.Broker.Delivery;

/// <summary>Records trace events for an offset reset, regardless of the topic's sampling. Writes one event per offset range.</summary>
internal static class ResetSteps
{
    /// <summary>Maximum name length in characters. Longer names, which tokens can contain, are truncated.</summary>
    private const int MaxLetters = 200;

    /// <param name="before">The group's state before the reset, up to <paramref name="to"/>.</param>
    /// <param name="to">None if the group's offset was removed.</param>
    /// <param name="by">The user or address that requested the reset.</param>
    public static void Reset(this TraceNotes traces, GroupId group, TopicPartition partition, GroupMessages before, Offset to, string? by)
    {
        TraceNote note = new(TraceStep.Skipped, partition, default, 0, traces.Now) { IsForced = true, Group = group, By = by is { Length: > MaxLetters } ? by[..MaxLetters] : by };
        Offset from = Offset.Max(before.Start, default);
        if (to < from)
        {
            traces.AddStretch(note with { Step = TraceStep.Rewound }, Offset.Max(to, default), from);
            return;
        }

        foreach (OffsetRange done in before.Settled) // settled out of order, so not skipped
        {
            traces.AddStretch(note, from, done.First);
            from = Offset.Max(from, done.End);
        }

        traces.AddStretch(note, from, Offset.Min(to, before.Known));
    }

    private static void AddStretch(this TraceNotes traces, TraceNote note, Offset first, Offset end)
    {
        for (long next = first.Value; next < end.Value; next += int.MaxValue)
        {
            traces.Add(note with { First = new Offset(next), Count = (int)Math.Min(end.Value - next, int.MaxValue) });
        }
    }
}
