using GoQueue.Broker.Groups;
using GoQueue.Broker.Tracing;
using GoQueue.Core;

namespace GoQueue.Broker.Delivery;

/// <summary>What is recorded of a reset, whatever the topic says: a line for each stretch of offsets, however many messages it has.</summary>
internal static class ResetSteps
{
    /// <summary>Of a name, which a token may make any length; what is longer is cut.</summary>
    private const int MaxLetters = 200;

    /// <param name="before">What the group had done before it, up to <paramref name="to"/>.</param>
    /// <param name="to">None: the partition has forgotten the group.</param>
    /// <param name="by">A user, or an address.</param>
    public static void Reset(this TraceNotes traces, GroupId group, TopicPartition partition, GroupMessages before, Offset to, string? by)
    {
        TraceNote note = new(TraceStep.Skipped, partition, default, 0, traces.Now) { IsForced = true, Group = group, By = by is { Length: > MaxLetters } ? by[..MaxLetters] : by };
        Offset from = Offset.Max(before.Start, default);
        if (to < from)
        {
            traces.AddStretch(note with { Step = TraceStep.Rewound }, Offset.Max(to, default), from);
            return;
        }

        foreach (OffsetRange done in before.Settled) // out of order: these were not skipped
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
