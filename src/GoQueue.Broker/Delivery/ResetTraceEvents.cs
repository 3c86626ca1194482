using GoQueue.Broker.Groups;
using GoQueue.Broker.Tracing;
using GoQueue.Core;
using GoQueue.Core.Text;

namespace GoQueue.Broker.Delivery;

/// <summary>Records trace events for an offset reset, regardless of the topic's sampling. Writes one event per offset range.</summary>
internal static class ResetTraceEvents
{
    /// <summary>Maximum name length in characters. Longer names, which tokens can contain, are truncated.</summary>
    private const int MaxNameLength = 200;

    /// <param name="before">The group's state before the reset, up to <paramref name="to"/>.</param>
    /// <param name="to">None if the group's offset was removed.</param>
    /// <param name="by">The user or address that requested the reset.</param>
    public static void Reset(this TraceBuffer traces, GroupId group, TopicPartition partition, GroupMessages before, Offset to, string? by)
    {
        PendingTraceEvent pendingTraceEvent = new(TraceStep.Skipped, partition, default, 0, traces.Now)
        {
            IsForced = true,
            Group = group,
            By = by is null ? null : BoundedText.Cut(by, MaxNameLength),
        };
        Offset from = Offset.Max(before.Start, default);
        if (to < from)
        {
            traces.AddRange(pendingTraceEvent with { Step = TraceStep.Rewound }, Offset.Max(to, default), from);
            return;
        }

        foreach (OffsetRange done in before.Settled) // settled out of order, so not skipped
        {
            traces.AddRange(pendingTraceEvent, from, done.First);
            from = Offset.Max(from, done.End);
        }

        traces.AddRange(pendingTraceEvent, from, Offset.Min(to, before.Known));
    }

    private static void AddRange(this TraceBuffer traces, PendingTraceEvent pendingTraceEvent, Offset first, Offset end)
    {
        for (long next = first.Value; next < end.Value; next += int.MaxValue)
        {
            traces.Add(pendingTraceEvent with { First = new Offset(next), Count = (int)Math.Min(end.Value - next, int.MaxValue) });
        }
    }
}
