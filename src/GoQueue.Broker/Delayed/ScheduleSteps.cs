using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Tracing;
using GoQueue.Core;
using GoQueue.Partitions.Schedule;

namespace GoQueue.Broker.Delayed;

/// <summary>What is recorded of delayed messages, for topics that ask for it. Runs of recurring schedules are recorded when they are delivered, like any message.</summary>
internal static class ScheduleSteps
{
    /// <param name="first">Offset of the first; the others follow it.</param>
    /// <param name="repeats">Those of them that were there before; null for none.</param>
    public static void Scheduled(this TraceNotes traces, PartitionLoop partition, Offset first, IReadOnlyList<(UnixMillis DueAt, ReadOnlyMemory<byte> Batch)> messages, RepeatedMessage[]? repeats)
    {
        for (int i = 0; i < messages.Count; i++)
        {
            if (repeats is null || !Array.Exists(repeats, repeat => repeat.Index == i))
            {
                traces.Add(TraceStep.Scheduled, partition, first + i, messages[i].Batch, messages[i].DueAt);
            }
        }
    }

    /// <summary>It waits until another time, or, without one, no longer.</summary>
    public static void Changed(this TraceNotes traces, PartitionLoop partition, in ScheduledMessage message, UnixMillis dueAt, ChangeAuthor author) =>
        traces.Add(dueAt.IsNone ? TraceStep.Cancelled : TraceStep.Moved, partition, message.Id, message.Batch, dueAt, author: author);

    /// <param name="end">Behind the copies that readers see.</param>
    /// <param name="began">Before those were stored: steps are shown in the order of their times.</param>
    public static void Delivered(this TraceNotes traces, PartitionLoop partition, IReadOnlyList<ScheduledMessage> messages, Offset end, UnixMillis began)
    {
        for (int i = 0; i < messages.Count; i++)
        {
            if (messages[i].RunAt is null)
            {
                traces.Add(TraceStep.Due, partition, messages[i].Id, messages[i].Batch, UnixMillis.None, end + (i - messages.Count), time: began);
            }
        }
    }

    private static void Add(this TraceNotes traces, TraceStep step, PartitionLoop partition, Offset id, ReadOnlyMemory<byte> batch, UnixMillis dueAt, Offset? next = null, ChangeAuthor author = default, UnixMillis? time = null)
    {
        if (TraceNotes.Wants(partition.Topic, id, 1, failures: author.IsAlwaysRecorded ? 1 : 0))
        {
            traces.Add(new TraceNote(step, partition.Partition, id, 1, time ?? traces.Now)
            {
                IsForced = author.IsAlwaysRecorded, Reason = string.IsNullOrEmpty(author.Name) ? null : $"by {author.Name}", Until = dueAt, Next = next ?? Offset.None, Message = MessageFacts.Keep(batch.Span),
            });
        }
    }
}
