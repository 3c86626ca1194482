using GoQueue.Broker.Delivery.Operations;
using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Threading;

namespace GoQueue.Broker.Delivery.Polling;

/// <summary>
/// Releases the lease requests that this node has given up on, at whichever node then leads. Each group and partition has one request in
/// flight, which is retried until a leader confirms it. Thread-safe.
/// </summary>
internal sealed class LeaseReleases(IPartitionRoutes routes, IMetadataLog metadata, TimeProvider time, TaskObserver tasks)
{
    /// <summary>Further requests were sent while the partition was unavailable, so they are unlikely to have leased anything.</summary>
    private const int MaxPerPartition = 1024;

    private static readonly TimeSpan FirstBackoff = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromMilliseconds(500);

    private readonly Dictionary<(GroupId Group, TopicPartition Partition), List<long>> pending = []; // also its own lock

    public CancellationToken Stopping { get; set; }

    public void Add(GroupId group, TopicPartition partition, long delivery)
    {
        List<long>? deliveries;
        lock (pending)
        {
            if (pending.TryGetValue((group, partition), out deliveries))
            {
                if (deliveries.Count < MaxPerPartition)
                {
                    deliveries.Add(delivery);
                }

                return;
            }

            deliveries = [delivery];
            pending.Add((group, partition), deliveries);
        }

        tasks.Observe(RunAsync(group, partition, deliveries), "releasing unreceived leases");
    }

    private async Task RunAsync(GroupId group, TopicPartition partition, List<long> deliveries)
    {
        try
        {
            await SendAsync(group, partition, deliveries);
        }
        finally
        {
            lock (pending)
            {
                // After an exception, the next release must start a new sender. These leases end by their visibility timeout.
                if (pending.GetValueOrDefault((group, partition)) == deliveries)
                {
                    pending.Remove((group, partition));
                }
            }
        }
    }

    private async Task SendAsync(GroupId group, TopicPartition partition, List<long> deliveries)
    {
        TimeSpan backoff = FirstBackoff;
        for (int released = 0; ; )
        {
            ReleaseOperation release;
            lock (pending)
            {
                deliveries.RemoveRange(0, released);
                MetadataImage image = metadata.Image;
                if (
                    deliveries.Count == 0
                    || Stopping.IsCancellationRequested
                    || !image.TryGetPartition(partition, out _)
                    || !image.TryGetGroup(group, out _)
                )
                {
                    pending.Remove((group, partition));
                    return;
                }

                release = new ReleaseOperation(group, [.. deliveries]);
            }

            using OperationReply reply = await routes.OperateAsync(partition, release.ToOperation(), CancellationToken.None);

            // An older node does not know the operation. The leases then end by their visibility timeout.
            released = reply.Error.Code is ErrorCode.None or ErrorCode.MalformedRequest ? release.Deliveries.Count : 0;
            if (released == 0)
            {
                await new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously).CompletedAsync(backoff, time, Stopping);
                backoff = backoff * 2 < MaxBackoff ? backoff * 2 : MaxBackoff;
            }
        }
    }
}
