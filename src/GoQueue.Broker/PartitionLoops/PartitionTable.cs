using System.Collections.Concurrent;
using GoQueue.Broker.Replication;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Metadata.Topics;
using GoQueue.Replication;
using GoQueue.Storage;
using GoQueue.Storage.Directories;
using Microsoft.Extensions.Logging;
using static GoQueue.Broker.PartitionLoops.PartitionDirectories;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>
/// Keeps the local partitions in sync with the metadata image by opening, reconfiguring, closing and removing them. A single task applies
/// images (<see cref="FollowAsync"/>), so changes never race.
/// </summary>
/// <remarks>
/// Data is deleted only if successive images show a topic deletion or a reassignment, if the image records the deletion, or if a provably
/// current image assigns the partition elsewhere (<see cref="RemoveStraysAsync"/>). Absence from the metadata is never enough, because a
/// node with stale metadata would delete data that is still needed.
/// </remarks>
internal sealed partial class PartitionTable(
    BrokerOptions options,
    BrokerEnvironment environment,
    ILogDirectory directory,
    IMetadataLog metadata,
    BrokerReplication replication,
    ReplicaInventory inventory
)
{
    private readonly ConcurrentDictionary<TopicPartition, PartitionLoop> loops = new();
    private readonly ConcurrentDictionary<TopicPartition, Error> unopenable = new();
    private readonly ConcurrentDictionary<TopicPartition, string> notDurable = new(); // new directories not yet fsynced
    private readonly Lock versionGate = new();
    private readonly List<(long Version, TaskCompletionSource Source)> versionWaiters = [];
    private readonly ConcurrentQueue<(Func<Task> Work, TaskCompletionSource Done)> requested = new();
    private MetadataImage? applied;
    private TaskCompletionSource retryRequested = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Every open partition; the order is not defined.</summary>
    public IEnumerable<PartitionLoop> Loops => loops.Values;

    public int Count => loops.Count;

    public ReplicaInventory Inventory => inventory;

    /// <summary>Increases whenever a partition is opened or removed.</summary>
    public int Changes => Volatile.Read(ref changes);

    /// <summary>The partitions that failed to open, with their errors.</summary>
    public IReadOnlyDictionary<TopicPartition, Error> Unopenable => unopenable;

    /// <summary>Gets a partition's loop, or the error that explains its absence.</summary>
    public bool TryGet(
        TopicPartition partition,
        [System.Diagnostics.CodeAnalysis.NotNullWhen(true)] out PartitionLoop? loop,
        out Error error
    )
    {
        if (loops.TryGetValue(partition, out loop))
        {
            error = default;
            return true;
        }

        error = MissingPartitionError(partition);
        return false;
    }

    /// <summary>
    /// Opens all partitions assigned in the image. A partition that fails to open is reported and rejects requests; the others are
    /// unaffected.
    /// </summary>
    public async Task OpenAsync()
    {
        directory.Sync(); // an earlier run may have created directories without syncing them
        PartitionLog.SweepDeleted(directory);
        foreach (LogDirectoryEntry entry in directory.List())
        {
            await SweepAsync(entry);
        }

        await ApplyAsync(metadata.Image);
    }

    /// <summary>Follows the image until cancelled.</summary>
    public async Task FollowAsync(CancellationToken cancellationToken)
    {
        Task<MetadataImage>? change = null;
        while (!cancellationToken.IsCancellationRequested)
        {
            change ??= metadata.WaitForChangeAsync(applied?.Version ?? 0, cancellationToken).AsTask();
            await TaskWaiting.EitherAsync(change, retryRequested.Task);
            if (change.IsCompleted)
            {
                MetadataImage image = await change;
                change = null;
                await ApplyAsync(image);
                orphans.ReportOnce(image, IsRegisteredIn(image));
            }
            else
            {
                retryRequested = new(TaskCreationOptions.RunContinuationsAsynchronously);
                await TryUnopenableAgainAsync(); // between two images, so that the two never race
                await ReopenStoppedAsync(); // re-creates a missing parent directory, which the next step lists
                await RemoveStraysAsync();
                while (requested.TryDequeue(out (Func<Task> Work, TaskCompletionSource Done) request))
                {
                    await request.Work();
                    request.Done.SetResult();
                }
            }
        }
    }

    /// <summary>Signals the metadata task to retry unopenable partitions, reopen stopped ones and remove stray replicas.</summary>
    public void RequestDirectoryCheck() => retryRequested.TrySetResult();

    /// <summary>
    /// Requests that a follower's log be discarded and restarted at the leader's log start, using the leader's snapshot. Used when the
    /// follower's log ends before the leader's first offset.
    /// </summary>
    /// <param name="asking">The request is ignored if this log has been replaced, because its successor owns the copied pending files.</param>
    public Task StartOverAsync(PartitionLoop asking, LeaderSnapshot snapshot) =>
        RequestAsync(() =>
            loops.GetValueOrDefault(asking.Partition) == asking ? ReplaceLogAsync(asking.Partition, snapshot) : Task.CompletedTask
        );

    /// <summary>Removes a replica that stayed open for <see cref="Tiering.RemovedReplicaChecks"/>, unless it is assigned again.</summary>
    public Task RetireAsync(TopicPartition id, bool keepsLog) =>
        RequestAsync(() =>
            loops.ContainsKey(id) && metadata.Image.TryGetPartition(id, out PartitionImage? now) && !now.Replicas.Contains(options.Node)
                ? RemoveAsync(id, keepsLog ? SetAside : DeleteLog)
                : Task.CompletedTask
        );

    /// <summary>Completes when the partitions reflect metadata version <paramref name="version"/>.</summary>
    public Task ReachedAsync(long version)
    {
        lock (versionGate)
        {
            if (applied is not null && applied.Version >= version)
            {
                return Task.CompletedTask;
            }

            TaskCompletionSource source = new(TaskCreationOptions.RunContinuationsAsynchronously);
            versionWaiters.Add((version, source));
            return source.Task;
        }
    }

    /// <summary>After <see cref="CloseAsync"/>: no partition failed, so everything that was acknowledged is on the disk (L3).</summary>
    public bool IsClosedCleanly => unopenable.IsEmpty && loops.Values.All(loop => loop.CloseError.Code == ErrorCode.ShuttingDown);

    /// <summary>Closes every partition, in parallel.</summary>
    public Task CloseAsync(CancellationToken hurry) => TaskWaiting.AllAsync(loops.Values.Select(loop => loop.CloseAsync(hurry)));

    /// <summary>Runs work on the metadata task, between two images.</summary>
    private Task RequestAsync(Func<Task> work)
    {
        TaskCompletionSource done = new(TaskCreationOptions.RunContinuationsAsynchronously);
        requested.Enqueue((work, done));
        retryRequested.TrySetResult();
        return done.Task;
    }

    private async Task ApplyAsync(MetadataImage image)
    {
        MetadataImage? before = applied;
        List<Task> work = [];
        TopicImage[] changed = [.. before is null ? image.Topics : image.TopicsChangedSince(before.Version)];
        await CreateInBulkAsync(changed);
        foreach (TopicImage topic in changed)
        {
            PartitionLoopOptions loopOptions = OptionsFor(topic);
            foreach (PartitionImage partition in topic.Partitions)
            {
                work.Add(HostAsync(image, topic, partition, loopOptions.For(topic, partition.Index)));
            }
        }

        foreach (TopicId gone in before is null ? [] : image.TopicsDeletedSince(before.Version))
        {
            LeaveTopic(gone, before!, image, work);
        }

        if (before is not null && !ReferenceEquals(before.Brokers, image.Brokers))
        {
            ApplyBrokerChanges(before, image, work);
        }

        await TaskWaiting.AllAsync(work);
        Publish(image);
    }

    /// <summary>
    /// Opens, changes or removes one partition as the image says. A replica is removed only where two successive images show it and then
    /// show it replaced: a reassignment was committed.
    /// </summary>
    private async Task HostAsync(MetadataImage image, TopicImage topic, PartitionImage partition, PartitionLoopOptions loopOptions)
    {
        TopicPartition id = new(topic.Id, partition.Index);
        await (loops.GetValueOrDefault(id)?.Handover.WaitAsync(image, topic, partition, options.Replication) ?? Task.CompletedTask);
        if (partition.Replicas.Contains(options.Node))
        {
            await OpenOrApplyAsync(id, PartitionViews.Of(image, topic, partition), loopOptions);
            return;
        }

        bool wasHere = applied?.TryGetPartition(id, out PartitionImage? known) == true && known.Replicas.Contains(options.Node);
        if (!wasHere)
        {
            return;
        }

        Log.ReplicaRemoved(environment.Logger, id, partition.PartitionEpoch.Value);
        bool staysOpen = topic.Settings.Tiered && environment.Tiering is not null && loops.GetValueOrDefault(id) is { HasFailed: false };
        Func<ILogDirectory, string, bool> remove = topic.Settings.Tiered ? SetAside : Delete;
        await (staysOpen ? OpenOrApplyAsync(id, PartitionViews.Of(image, topic, partition), loopOptions) : RemoveAsync(id, remove));
    }

    private async Task ReplaceLogAsync(TopicPartition id, LeaderSnapshot snapshot)
    {
        bool isFollowed =
            loops.TryGetValue(id, out PartitionLoop? loop) && loop.Status.Role == ReplicaRole.Follower && loop.EndOffset < snapshot.At;
        if (
            !isFollowed
            || applied is null
            || !applied.TryGetTopic(id.Topic, out TopicImage? topic)
            || !applied.TryGetPartition(id, out PartitionImage? partition)
        )
        {
            if (loop is not null)
            {
                replication.Positioned(loop); // the situation has changed; fetch again from the current position
            }

            return;
        }

        Log.StartsOver(environment.Logger, id, loop!.EndOffset, snapshot.LogStart);
        Offset first = snapshot.LogStart;
        TryRemove(id, out _);
        await loop.CloseAsync();

        await RemoveFilesAsync(id.ToString(), id, snapshot.KeepsOldLog ? SetAside : DeleteLog);
        try
        {
            await environment.Committers.RunAsync(() =>
            {
                TakeIncoming(id);
                ILogDirectory own = DirectoryOf(id);
                if (snapshot.Before.Epoch != LeaderEpoch.None)
                {
                    PartitionLog.KeepEpochBefore(own, LogIdentity.Of(id), snapshot.Before);
                }

                PartitionLog.KeepIncomingState(own, LogIdentity.Of(id), snapshot.At, snapshot.State);
                return true;
            });
        }
        catch (IOException failure)
        {
            Log.PartitionUnopenable(environment.Logger, failure, id);
            first = Offset.Zero; // Without the snapshot, starting at the leader's log start would lose the state of deleted records.
        }

        await OpenOrApplyAsync(
            id,
            PartitionViews.Of(applied, topic, partition),
            OptionsFor(topic).For(topic, partition.Index) with
            {
                FirstOffset = first,
            }
        );
    }

    private void Publish(MetadataImage image)
    {
        replication.Throttle.Change(
            image.ReassignmentBytesPerSecond is > 0 and long rate ? rate : options.Replication.ReassignmentBytesPerSecond
        );
        List<TaskCompletionSource> reached;
        lock (versionGate)
        {
            applied = image;
            reached = [.. versionWaiters.Where(waiter => waiter.Version <= image.Version).Select(waiter => waiter.Source)];
            versionWaiters.RemoveAll(waiter => waiter.Version <= image.Version);
        }

        foreach (TaskCompletionSource source in reached)
        {
            source.TrySetResult();
        }
    }

    /// <param name="on">The scheduler on which to open the partition; null uses the default.</param>
    private async Task OpenOrApplyAsync(
        TopicPartition partition,
        PartitionView view,
        PartitionLoopOptions loopOptions,
        ITurnScheduler? on = null
    )
    {
        if (loops.TryGetValue(partition, out PartitionLoop? known))
        {
            await known.ApplyAsync(view, loopOptions);
            return;
        }

        try
        {
            PartitionLoop loop = await (on ?? environment.Openers ?? environment.Committers).RunAsync(() =>
                PartitionLoop.Open(
                    partition,
                    options.Node,
                    DirectoryOf(partition),
                    inventory.AddTo(loopOptions, partition),
                    environment,
                    replication
                )
            );
            unopenable.TryRemove(partition, out _);
            kept.TryRemove(partition, out _);
            Add(loop);
            inventory.Forget(partition);
            await loop.ApplyAsync(view, null);
        }
        catch (Exception failure)
            when (failure is IOException or UnauthorizedAccessException or InvariantViolationException or OutOfMemoryException)
        {
            if (!unopenable.ContainsKey(partition))
            {
                Log.PartitionUnopenable(environment.Logger, failure, partition);
            }

            ErrorCode code =
                failure is DiskFullException full ? full.Code
                : failure is OutOfMemoryException ? ErrorCode.Overloaded
                : ErrorCode.StorageFailure;
            unopenable[partition] = new Error(code, $"partition {partition} cannot be opened: {failure.Message}");
        }
    }

    /// <summary>
    /// Returns the partition's directory, synced before any write in it is acknowledged. If an earlier sync failed, the still empty
    /// directory is re-created, because a retried fsync can succeed without persisting anything.
    /// </summary>
    private ILogDirectory DirectoryOf(TopicPartition partition)
    {
        string name = partition.ToString();
        if (notDurable.ContainsKey(partition))
        {
            directory.DeleteSubdirectory(name);
        }

        bool isNew = !directory.Exists(name);
        if (isNew)
        {
            notDurable[partition] = name;
        }

        ILogDirectory own = directory.Subdirectory(name);
        if (isNew)
        {
            directory.Sync();
            notDurable.TryRemove(partition, out _);
        }

        return own;
    }

    private async Task CloseOneAsync(TopicPartition partition)
    {
        if (TryRemove(partition, out PartitionLoop? loop))
        {
            await loop.CloseAsync();
        }

        Cursors.Attach(partition, null);
        unopenable.TryRemove(partition, out _);
    }

    private async Task RemoveAsync(TopicPartition partition, Func<ILogDirectory, string, bool>? remove = null)
    {
        await CloseOneAsync(partition);
        kept.TryRemove(partition, out _);
        await RemoveFilesAsync(partition.ToString(), partition, remove);
        await RemoveFilesAsync(partition + IncomingSuffix, partition);
    }

    private async Task RemoveFilesAsync(string name, TopicPartition partition, Func<ILogDirectory, string, bool>? remove = null)
    {
        await inventory.RemoveAsync(this, partition);
        try
        {
            await (environment.Openers ?? environment.Readers).RunAsync(() => (remove ?? Delete)(directory, name));
        }
        catch (IOException failure)
        {
            Log.RemovalFailed(environment.Logger, failure, partition);
        }
    }

    /// <summary>At startup, finishes deletions interrupted by a crash. Unknown directories are left alone.</summary>
    private async Task SweepAsync(LogDirectoryEntry entry)
    {
        if (entry.Name.EndsWith(IncomingSuffix, StringComparison.Ordinal))
        {
            PartitionLog.Delete(directory, entry.Name); // left by an unfinished rebuild
            return;
        }

        if (!entry.IsDirectory || !TryParse(entry.Name, out TopicPartition id))
        {
            return;
        }

        if (metadata.Image.IsRemoved(id.Topic))
        {
            await RemoveFilesAsync(entry.Name, id);
        }
        else if (metadata.Image.DeletedTopics.Contains(id.Topic))
        {
            RecordKeptSize(id);
        }
    }

    private PartitionLoopOptions OptionsFor(TopicImage topic) =>
        new()
        {
            Topic = topic.Settings,
            Tenant = metadata.Image.Tenants.OwnerOf(topic.Name),
            MaxPendingBytes = options.MaxPendingBytesPerPartition,
            MaxPendingBatches = options.MaxPendingBatchesPerPartition,
            MaxGroupBytes = options.MaxGroupBytes,
            TailCacheBytes = options.TailCacheBytesPerPartition,
            Memory = environment.Memory,
            Disk = environment.Disk,
            MaxSegmentBytes = options.MaxSegmentBytes,
            Producers = (options.ProducerIdle, options.KeptProducers),
            Replica = options.Replication.Replica,
            Pause = metadata.Image.DeletedTopics.PauseOf(topic.Id),
            GroupIdleRetention = options.Groups.IdleRetention,
        };

    private Error MissingPartitionError(TopicPartition partition)
    {
        if (unopenable.TryGetValue(partition, out Error error))
        {
            return error;
        }

        if (!metadata.Image.TryGetTopic(partition.Topic, out TopicImage? topic))
        {
            return new Error(ErrorCode.UnknownTopic, $"no topic has id {partition.Topic}");
        }

        if (partition.Partition.Value < 0 || partition.Partition.Value >= topic.Partitions.Count)
        {
            return new Error(
                ErrorCode.UnknownPartition,
                $"topic {topic.Name} has partitions 0 to {topic.Partitions.Count - 1}, not {partition.Partition}"
            );
        }

        PartitionImage image = topic.Partitions[partition.Partition.Value];
        return image.Replicas.Contains(options.Node)
            ? new Error(ErrorCode.NotLeader, $"partition {partition.Partition} of topic {topic.Name} is not open yet")
            : new Error(
                ErrorCode.NotLeader,
                $"partition {partition.Partition} of topic {topic.Name} has no replica on {options.Node}: its leader is {image.Leader?.ToString() ?? "none"} in epoch {image.LeaderEpoch}"
            );
    }
}
