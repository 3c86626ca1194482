using System.Collections.Concurrent;
using System.Runtime.ExceptionServices;
using GoQueue.Broker.Delayed.Operations;
using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Metadata.Topics;
using GoQueue.Partitions.Schedule;
using GoQueue.Threading;

namespace GoQueue.Broker.Delayed.Recurring;

/// <summary>Hands the schedules of locally led partitions over to the added partitions that now have their keys (ADR 0022).</summary>
/// <remarks>
/// <code>
/// 1. the old partition marks the schedule as moving   it publishes no further run, and rejects changes
/// 2. the new partition stores it, unless it has it    with the pending run and the status
/// 3. the old partition deletes it
/// </code>
/// A new leader repeats steps 2 and 3 for each marked schedule, so no run is lost or published twice.
/// </remarks>
internal sealed class ScheduleMover(
    IMetadataLog metadata,
    PartitionTable partitions,
    RecurringTable table,
    Func<IPartitionRoutes> routes,
    TimeProvider time,
    TaskObserver tasks
)
{
    /// <summary>How often a failed move is retried, and a new leader epoch is noticed.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    private readonly SortedSet<TopicId> grown = [];
    private readonly ConcurrentDictionary<TopicPartition, Check> passed = new();
    private long seenVersion;
    private long startedAt;

    /// <summary>The pass in progress. It ends when the token of its tick is cancelled.</summary>
    public Task Running { get; private set; } = Task.CompletedTask;

    /// <summary>Starts a pass in the background if a partition may have schedules to move. One caller at a time.</summary>
    public void Tick(CancellationToken cancellationToken)
    {
        if (Running.Exception is { } failure)
        {
            Running = Task.CompletedTask;
            ExceptionDispatchInfo.Throw(failure);
        }

        MetadataImage image = metadata.Image;
        bool isDue = image.Version != seenVersion || (grown.Count > 0 && time.GetElapsedTime(startedAt) >= Interval);
        if (!isDue || !Running.IsCompleted || image.Level < FeatureLevel.ScheduleStatus)
        {
            return;
        }

        Follow(image);
        startedAt = time.GetTimestamp();
        List<Task> moves = [];
        foreach (TopicImage topic in grown.Select(id => image.TryGetTopic(id, out TopicImage? found) ? found : null).OfType<TopicImage>())
        {
            foreach (PartitionImage partition in topic.Partitions)
            {
                if (!partitions.TryGet(new TopicPartition(topic.Id, partition.Index), out PartitionLoop? loop, out _))
                {
                    continue;
                }

                Check check = new(loop.LeadingEpoch, topic.Partitions.Count, table.KeyedWrites);
                if (check.Epoch != LeaderEpoch.None && passed.GetValueOrDefault(loop.Partition) != check)
                {
                    moves.Add(MoveAllAsync(topic, loop, check, cancellationToken));
                }
            }
        }

        Running = moves.Count == 0 ? Task.CompletedTask : TaskWaiting.AllAsync(moves);
        tasks.Observe(Running, "moving schedules");
    }

    private void Follow(MetadataImage image)
    {
        IEnumerable<TopicImage> changed = seenVersion == 0 ? image.Topics : image.TopicsChangedSince(seenVersion);
        grown.UnionWith(changed.Where(ScheduleRouting.HasAddedPartitions).Select(static topic => topic.Id));
        seenVersion = image.Version;
        if (grown.RemoveWhere(topic => !image.TryGetTopic(topic, out _)) > 0)
        {
            passed.Clear();
        }
    }

    private async Task MoveAllAsync(TopicImage topic, PartitionLoop partition, Check check, CancellationToken cancellationToken)
    {
        try
        {
            Result<RecurringSchedule[]> marked = await table.MarkMovingAsync(partition, topic);
            bool isComplete = marked.IsOk;
            foreach (RecurringSchedule schedule in marked.IsOk ? marked.Value : [])
            {
                isComplete &= await TryMoveAsync(topic, partition, check.Epoch, schedule, cancellationToken);
            }

            if (isComplete)
            {
                passed[partition.Partition] = check;
            }
        }
        catch (Exception end) when (end is OperationCanceledException or ObjectDisposedException)
        {
            // Shutting down.
        }
    }

    private async Task<bool> TryMoveAsync(
        TopicImage topic,
        PartitionLoop partition,
        LeaderEpoch leadership,
        RecurringSchedule schedule,
        CancellationToken cancellationToken
    )
    {
        TopicPartition target = new(topic.Id, topic.PartitionOf(ScheduleRouting.KeyOf(schedule.Batch.Span)));
        if (target == partition.Partition || partition.LeadingEpoch != leadership)
        {
            return false; // the previous leader had newer metadata, or the next leader continues
        }

        (ReadOnlyMemory<byte> batch, string? producer) = ProducerHeader.Split(schedule.Batch);
        RecurringOperation handover = new(schedule.Name, ScheduleRules.Read(schedule.Rule.Span), batch)
        {
            Producer = ProducerHeader.Encode(producer),
            Status = schedule.Status with { IsMoving = false },
            InheritedRun = schedule.DueAt,
        };
        using OperationReply stored = await routes().OperateAsync(target, handover.ToOperation(), cancellationToken);
        return stored.Error.Code == ErrorCode.None
            && (await partition.AppendStateAsync(ScheduleRecords.Deleted(schedule.Id, UnixMillis.From(time)), leadership)).IsOk;
    }

    /// <summary>A partition that had no schedule to move is checked again when one of these values changes.</summary>
    private readonly record struct Check(LeaderEpoch Epoch, int Partitions, long KeyedWrites);
}
