using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Tracing;
using GoQueue.Core;
using GoQueue.Partitions.Schedule;

namespace GoQueue.Broker.Delayed;

/// <summary>
/// Records trace events for delayed messages in topics with tracing enabled. Recurring runs are traced on delivery, like normal messages.
/// </summary>
internal static class ScheduleTraceEvents
{
    /// <param name="first">The offset of the first message; the rest are consecutive.</param>
    /// <param name="repeats">The messages that were duplicates; null if none.</param>
    public static void Scheduled(
        this TraceBuffer traces,
        PartitionLoop partition,
        Offset first,
        IReadOnlyList<(UnixMillis DueAt, ReadOnlyMemory<byte> Batch)> messages,
        DeduplicatedMessage[]? repeats
    )
    {
        for (int i = 0; i < messages.Count; i++)
        {
            if (repeats is null || !Array.Exists(repeats, repeat => repeat.Index == i))
            {
                traces.Add(TraceStep.Scheduled, partition, first + i, messages[i].Batch, messages[i].DueAt);
            }
        }
    }

    /// <summary>Records a reschedule, or a cancellation if there is no due time.</summary>
    public static void Changed(
        this TraceBuffer traces,
        PartitionLoop partition,
        in ScheduledMessage message,
        UnixMillis dueAt,
        ChangeAuthor author
    ) => traces.Add(dueAt.IsNone ? TraceStep.Cancelled : TraceStep.Moved, partition, message.Id, message.Batch, dueAt, author: author);

    /// <param name="end">The offset after the visible copies.</param>
    /// <param name="began">A time before the copies were stored, because trace events are sorted by time.</param>
    public static void Delivered(
        this TraceBuffer traces,
        PartitionLoop partition,
        IReadOnlyList<ScheduledMessage> messages,
        Offset end,
        UnixMillis began
    )
    {
        for (int i = 0; i < messages.Count; i++)
        {
            if (messages[i].RunAt is null)
            {
                traces.Add(
                    TraceStep.Due,
                    partition,
                    messages[i].Id,
                    messages[i].Batch,
                    UnixMillis.None,
                    end + (i - messages.Count),
                    time: began
                );
            }
        }
    }

    private static void Add(
        this TraceBuffer traces,
        TraceStep step,
        PartitionLoop partition,
        Offset id,
        ReadOnlyMemory<byte> batch,
        UnixMillis dueAt,
        Offset? next = null,
        ChangeAuthor author = default,
        UnixMillis? time = null
    )
    {
        if (TraceBuffer.Wants(partition.Topic, id, 1, failures: author.IsAlwaysRecorded ? 1 : 0))
        {
            traces.Add(
                new PendingTraceEvent(step, partition.Partition, id, 1, time ?? traces.Now)
                {
                    IsForced = author.IsAlwaysRecorded,
                    Reason = string.IsNullOrEmpty(author.Name) ? null : $"by {author.Name}",
                    Until = dueAt,
                    Next = next ?? Offset.None,
                    Message = MessageFacts.Keep(batch.Span),
                }
            );
        }
    }
}
