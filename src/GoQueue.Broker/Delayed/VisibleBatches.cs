using System.Globalization;
using System.Text;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Partitions.Cursors;
using GoQueue.Partitions.Schedule;

namespace GoQueue.Broker.Delayed;

/// <summary>
/// Builds the batches that make scheduled messages visible, in order. Adjacent messages with the same priority share a batch.
/// </summary>
internal static class VisibleBatches
{
    /// <summary>Bounded because a fetch returns at least one whole batch.</summary>
    private const int MaxBatchBytes = 256 << 10;

    private static readonly byte[] DeliverAt = Encoding.UTF8.GetBytes(DelayHeaders.DeliverAt);

    /// <param name="now">The record timestamp. Retention and TTL start when a message becomes visible.</param>
    /// <param name="isMarked">Whether the batches remove their messages from the schedule. False only for an injected test bug.</param>
    /// <param name="purges">A message that one of them covers gets its own batch, which that group skips.</param>
    public static IReadOnlyList<SharedBuffer> Of(
        IReadOnlyList<ScheduledMessage> messages,
        UnixMillis now,
        bool isMarked = true,
        DelayedPurge[]? purges = null
    )
    {
        List<SharedBuffer> batches = [];
        using RecordBatchBuilder builder = new();
        PriorityLane lane = PriorityLane.Normal;
        PendingKey last = default;
        bool wasAlone = false;
        Span<byte> digits = stackalloc byte[20];
        foreach (ScheduledMessage message in messages)
        {
            using RecordBatchReader reader = RecordBatchReader.Open(message.Batch.Span, RecordReadLimits.Default, out Error? error);
            Invariant.Check(error is null, "a scheduled message was checked when it was taken in");
            PriorityLane its = reader.Header.Lane;
            bool isAlone = IsPurged(purges, message.Id);
            (message.RunAt ?? message.DueAt).Value.TryFormat(digits, out int length, default, CultureInfo.InvariantCulture);
            ReadOnlySpan<byte> dueAt = digits[..length];
            foreach (Record waiting in reader)
            {
                Record record = waiting.WithoutLastHeader(DelayHeaders.Producer, out _);
                bool mayShare = its == lane && !isAlone && !wasAlone;
                if (builder.Count > 0 && mayShare && builder.TryAppendCopy(now, record, DeliverAt, dueAt, MaxBatchBytes))
                {
                    continue;
                }

                if (builder.Count > 0)
                {
                    End();
                }

                lane = its;
                builder.Reset(lane: lane);
                builder.TryAppendCopy(now, record, DeliverAt, dueAt, int.MaxValue);
            }

            last = ScheduleKeys.ByTime(message.DueAt, message.Id);
            wasAlone = isAlone;
        }

        End();
        return batches;

        void End()
        {
            SharedBuffer batch = builder.Build();
            if (isMarked)
            {
                DeliveredMessages.Mark(batch.Span, now, last);
            }

            batches.Add(batch);
        }
    }

    private static bool IsPurged(DelayedPurge[]? purges, Offset id)
    {
        foreach (DelayedPurge purge in purges ?? [])
        {
            if (purge.Covers(id))
            {
                return true;
            }
        }

        return false;
    }
}
