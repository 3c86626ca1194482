using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Policies;
using GoQueue.Core;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Broker.Delivery.Settling;

/// <summary>
/// Keeps the messages that could not be dead-lettered, whatever the cause. Their failure is stored in the group's cursor, because
/// retention waits only for the failures that it finds there. Thread-safe.
/// </summary>
internal sealed class PostponedDeadLetters(DeliveryState state, DurableState durable)
{
    private readonly Dictionary<Offset, string> reasons = []; // of the runs that are not redelivered, by first offset; guarded by the gate

    /// <summary>Queues the messages for another attempt. Call it only when no open transaction can settle them.</summary>
    public async Task AddAsync(MessageRun run, string reason, TimeSpan backoff)
    {
        int deleted = (int)Math.Clamp(state.Partition.LogStart - run.First, 0, run.Count);
        if (run.History.IsRejected)
        {
            QueueWithoutRedelivery(run, reason, backoff);
        }
        else
        {
            // Only the leader's copy of a deleted message remains. It can be dead-lettered, but not delivered.
            QueueWithoutRedelivery(run with { Count = deleted }, reason, backoff);
            await QueueForRedeliveryAsync(run with { First = run.First + deleted, Count = run.Count - deleted }, reason, backoff);
        }

        await durable.ReleaseAsync([run]);
    }

    /// <summary>Removes and returns the messages that are due for dead-lettering without another delivery.</summary>
    public List<(MessageRun Run, string Reason)> TakeDue()
    {
        List<(MessageRun, string)> due = [];
        lock (state.Gate)
        {
            while (state.Leases.TryTakeRejected(state.Now, out MessageRun run))
            {
                due.Add((run, reasons.Remove(run.First, out string? reason) ? reason : "rejected"));
            }
        }

        return due;
    }

    private void QueueWithoutRedelivery(MessageRun run, string reason, TimeSpan backoff)
    {
        if (run.Count == 0)
        {
            return;
        }

        DeliveryAttempts rejected = run.History with { Failures = run.History.FailureCount + DeliveryAttempts.Rejection };
        lock (state.Gate)
        {
            reasons[run.First] = reason;
            state.GiveBack([run with { History = rejected }], state.Now + backoff);
        }
    }

    private async Task QueueForRedeliveryAsync(MessageRun run, string reason, TimeSpan backoff)
    {
        if (run.Count == 0)
        {
            return;
        }

        // An expired message may never have failed. The record is appended first, so that it cannot follow a later settlement.
        FailedMessages failed = state.FailureOf(run, Math.Max(1, run.History.Failures), reason);
        UnixMillis now = state.Wall;
        UnixMillis retryAt = new(now.Value + (long)backoff.TotalMilliseconds);
        ValueTask<PublishReceipt> stored = state.Partition.AppendStateAsync(
            CursorRecords.Failed(state.Group, [failed], retryAt, now),
            state.Leadership
        );
        state.GiveBack([run], state.Now + backoff);
        await stored;
    }
}
