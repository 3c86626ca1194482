using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.Groups;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Tracing;
using GoQueue.Core;

namespace GoQueue.Broker.Delivery;

/// <summary>
/// Records delivery trace events. Messages are always traced after a failure, otherwise according to the topic's sampling. Untraced
/// messages cost one check per run.
/// </summary>
internal sealed class DeliveryTracer(GroupId group, ILeaderPartition partition, DeliveryServices services)
{
    private UnixMillis Wall => UnixMillis.From(services.Time);

    public void Leased(Poll poll, UnixMillis expiresAt)
    {
        if (services.Traces is not { } traces)
        {
            return;
        }

        foreach (LeasedRange lease in poll.Leases)
        {
            if (TraceBuffer.Wants(partition.Topic, lease.First, lease.Count, lease.Attempt - 1))
            {
                traces.Add(
                    new PendingTraceEvent(TraceStep.Leased, partition.Partition, lease.First, lease.Count, Wall)
                    {
                        IsForced = lease.Attempt > 1,
                        Group = group,
                        Consumer = poll.Request.Consumer,
                        Attempt = lease.Attempt,
                        Until = expiresAt,
                    }
                );
            }
        }
    }

    public void Acked(IReadOnlyList<MessageRun> runs)
    {
        for (int i = 0; i < runs.Count; i++)
        {
            Add(TraceStep.Acked, runs[i]);
        }
    }

    public void Failed(TraceStep step, in MessageRun run, string? reason = null, TimeSpan? rest = null) =>
        services.Traces?.Add(
            new PendingTraceEvent(step, partition.Partition, run.First, run.Count, Wall)
            {
                IsForced = true,
                Group = group,
                Attempt = run.History.Deliveries,
                Reason = reason,
                Until = rest is { } delay ? new UnixMillis(Wall.Value + (long)delay.TotalMilliseconds) : UnixMillis.None,
            }
        );

    public void Add(TraceStep step, in MessageRun run, UnixMillis? until = null, bool isInTransaction = false)
    {
        if (services.Traces is { } traces && TraceBuffer.Wants(partition.Topic, run.First, run.Count, run.History.Failures))
        {
            traces.Add(
                new PendingTraceEvent(step, partition.Partition, run.First, run.Count, Wall)
                {
                    IsForced = run.History.Failures > 0,
                    Group = group,
                    Attempt = run.History.Deliveries,
                    Until = until ?? UnixMillis.None,
                    IsInTransaction = isInTransaction,
                }
            );
        }
    }
}
