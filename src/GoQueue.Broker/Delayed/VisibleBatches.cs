using System.Globalization;
using System.Text;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Partitions.Schedule;

namespace GoQueue.Broker.Delayed;

/// <summary>Scheduled messages as the batches that make them visible, in their order. Neighbours of one priority share a batch.</summary>
internal static class VisibleBatches
{
    /// <summary>A reader gets a whole batch at least.</summary>
    private const int MaxBatchBytes = 256 << 10;

    private static readonly byte[] DeliverAt = Encoding.UTF8.GetBytes(DelayHeaders.DeliverAt);

    /// <param name="now">Their timestamp: retention and time to live begin when they can be read.</param>
    /// <param name="isMarked">They take the messages off the schedule; false only for a bug that tests plant.</param>
    public static IReadOnlyList<SharedBuffer> Of(IReadOnlyList<ScheduledMessage> messages, UnixMillis now, bool isMarked = true)
    {
        List<SharedBuffer> batches = [];
        using RecordBatchBuilder builder = new();
        PriorityLane lane = PriorityLane.Normal;
        PendingKey last = default;
        Span<byte> digits = stackalloc byte[20];
        foreach (ScheduledMessage message in messages)
        {
            using RecordBatchReader reader = RecordBatchReader.Open(message.Batch.Span, RecordReadLimits.Default, out Error? error);
            Invariant.Check(error is null, "a scheduled message was checked when it was taken in");
            PriorityLane its = reader.Header.Lane;
            (message.RunAt ?? message.DueAt).Value.TryFormat(digits, out int length, default, CultureInfo.InvariantCulture);
            ReadOnlySpan<byte> dueAt = digits[..length];
            foreach (Record waiting in reader)
            {
                Record record = waiting.WithoutLastHeader(DelayHeaders.Producer, out _);
                if (builder.Count > 0 && its == lane && builder.TryAppendCopy(now, record, DeliverAt, dueAt, MaxBatchBytes))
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
}
