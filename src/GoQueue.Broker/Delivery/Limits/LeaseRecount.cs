using GoQueue.Broker.Delivery.Operations;
using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Delivery.Limits;

/// <summary>
/// Fills a ledger with the lease counts of the partition leaders. A full count follows every change of the brokers or of the group's
/// settings, because leases may have been granted without this ledger. Periodic counts repair lost reports. Thread-safe.
/// </summary>
internal sealed class LeaseRecount(PermitLedger ledger, IPartitionRoutes routes, TimeProvider time)
{
    private const int MaxConcurrentQueries = 64;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(250);

    private readonly Lock gate = new();
    private (object? Brokers, object? Settings) counted; // compared by reference
    private List<TaskCompletionSource>? waiters; // not null while a count runs
    private long finishedAt;

    /// <summary>Returns whether the ledger covers all partitions. Waits briefly for a full count.</summary>
    public async ValueTask<bool> IsCompleteAsync(MetadataImage image, GroupImage group)
    {
        TaskCompletionSource? done = null;
        bool starts;
        lock (gate)
        {
            starts = waiters is null && (!IsCounted(image, group) || time.GetElapsedTime(finishedAt) >= Interval);
            waiters = starts ? [] : waiters;
            if (!IsCounted(image, group))
            {
                waiters!.Add(done = new(TaskCreationOptions.RunContinuationsAsynchronously));
            }
        }

        _ = starts ? CountAsync(image, group, isFull: done is not null) : null;
        await (done?.CompletedAsync(MaxWait, time, CancellationToken.None) ?? Task.CompletedTask);
        lock (gate)
        {
            return IsCounted(image, group);
        }
    }

    private bool IsCounted(MetadataImage image, GroupImage group) =>
        ReferenceEquals(counted.Brokers, image.Brokers) && ReferenceEquals(counted.Settings, group.Settings);

    private async Task CountAsync(MetadataImage image, GroupImage group, bool isFull)
    {
        bool isComplete = false;
        try
        {
            // A consumer can poll a topic that the group does not declare.
            IEnumerable<TopicPartition> all = image.Topics.SelectMany(
                static topic => topic.Partitions,
                static (topic, partition) => new TopicPartition(topic.Id, partition.Index)
            );
            int failures = 0;
            foreach (TopicPartition[] some in ledger.Holders().Union(isFull ? all : []).Chunk(MaxConcurrentQueries))
            {
                await TaskWaiting.AllAsync(
                    some.Select(async partition =>
                    {
                        if (!await TryCountAsync(image, group, partition))
                        {
                            Interlocked.Increment(ref failures);
                        }
                    })
                );
            }

            isComplete = isFull && failures == 0;
        }
        finally
        {
            lock (gate)
            {
                counted = isComplete ? (image.Brokers, group.Settings) : counted;
                waiters!.ForEach(static waiter => waiter.TrySetResult());
                (waiters, finishedAt) = (null, time.GetTimestamp());
            }
        }
    }

    /// <summary>Returns false if the partition may have leases whose number is unknown.</summary>
    private async Task<bool> TryCountAsync(MetadataImage image, GroupImage group, TopicPartition partition)
    {
        GroupSettings settings = group.Settings!;
        if (
            !image.TryGetTopic(partition.Topic, out TopicImage? topic)
            || !image.TryGetPartition(partition, out PartitionImage? state)
            || (state.Leader is null && !settings.DurableLeases)
        )
        {
            ledger.Clear(partition, image.Version, settings);
            return true;
        }

        using OperationReply reply = await routes.OperateAsync(
            partition,
            new PermitUsageQuery(group.Id, image.Version).ToOperation(),
            CancellationToken.None
        );
        if (PermitUsageQuery.ReadReply(reply.Body.Span) is not { } usage)
        {
            return settings.Topics.Count > 0 ? !group.Declares(topic.Name) : state.Leader is null;
        }

        ledger.Correct(partition, usage, settings);
        return true;
    }
}
