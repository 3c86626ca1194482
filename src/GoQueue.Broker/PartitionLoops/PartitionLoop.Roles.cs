using GoQueue.Core;
using GoQueue.Partitions;
using GoQueue.Replication;
using GoQueue.Storage.Directories;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>Role changes: applies metadata updates on the partition loop.</summary>
internal sealed partial class PartitionLoop
{
    private readonly LeaderEpoch epochAtOpen; // from before this open; must not be led again
    private volatile PartitionView? deferredView;

    /// <summary>Queues a metadata update and completes once this replica has processed it.</summary>
    /// <param name="view">The partition's metadata. Ignored if older than the current view.</param>
    /// <param name="changed">The new options; null keeps the current ones.</param>
    public Task ApplyAsync(PartitionView view, PartitionLoopOptions? changed) =>
        inbox.PostAsync(() =>
        {
            if (changed is not null && changed != options)
            {
                UseOptions(changed);
            }

            TakeViewOrDefer(view);
        });

    /// <summary>
    /// Applies a view. A new leader epoch must be persisted, so on a full disk the replica stays inactive and retries later instead of
    /// failing.
    /// </summary>
    private void TakeViewOrDefer(PartitionView view)
    {
        try
        {
            deferredView = null;
            TakeView(view);
        }
        catch (DiskFullException full)
        {
            Log.DiskFull(log, full, Partition);
            BecomeInactive(view);
            deferredView = view;
        }

        WatchIfNeeded(); // also covers a corrupt replica that is no longer the only one
    }

    /// <summary>Retries a view that was blocked by a full disk. Thread-safe.</summary>
    private void RetryDeferredView()
    {
        if (deferredView is not null)
        {
            inbox.Post(() =>
            {
                if (deferredView is { } view)
                {
                    TakeViewOrDefer(view);
                }
            });
        }
    }

    private void TakeView(PartitionView view)
    {
        ReplicaStatus status = Status;
        PartitionView known = status.View;
        if (HasEnded || view.LeaderEpoch < known.LeaderEpoch || view.PartitionEpoch < known.PartitionEpoch)
        {
            return;
        }

        bool mayLead = view.Replicas.Count == 1 || (view.LeaderEpoch > epochAtOpen && MatchesBrokerEpoch(view));
        if (view.Leader == Synchronized.Self && mayLead)
        {
            if (status.LeadingEpoch == view.LeaderEpoch)
            {
                ApplyEffects(Synchronized.ChangeView(view, Now));
                metrics.InSyncChanged(view.InSyncCount - known.InSyncCount);
            }
            else
            {
                BecomeLeader(view);
            }
        }
        else if (view.Holds(Synchronized.Self) && view.Leader is { } other && other != Synchronized.Self)
        {
            BecomeFollower(view, other);
        }
        else
        {
            BecomeInactive(view);
        }
    }

    /// <summary>
    /// Returns whether the view refers to this process's broker epoch, which is required to lead. This prevents the following data loss:
    /// 1. A node leads epoch 3 and loses its disk.
    /// 2. It restarts empty and replays the metadata, which briefly names it the leader of epoch 3.
    /// 3. Its followers, still in epoch 3, truncate committed records to match the empty log.
    /// An epoch from an earlier process is also never led again (E1), because a follower may hold records that the leader lost in a crash.
    /// Registration raises the epoch.
    /// </summary>
    private bool MatchesBrokerEpoch(PartitionView view) =>
        !registration.Value.IsNone && view.Find(Synchronized.Self) is { } self && self.BrokerEpoch == registration.Value;

    private void BecomeLeader(PartitionView view)
    {
        replication.Unfollow(this);
        partitionLog.Flush();
        // A sole replica persists the epoch on its first append instead, so that it can serve reads on a full disk.
        if (view.Replicas.Count > 1 && partitionLog.Epochs.Latest < view.LeaderEpoch)
        {
            partitionLog.Epochs.Assign(view.LeaderEpoch, partitionLog.EndOffset); // E5
        }

        if (options.Replica.Has(DeliberateBugs.ForgetAborted))
        {
            fold.State.Transactions.ForgetAborted();
        }

        if (options.Replica.Has(DeliberateBugs.ForgetProducerState))
        {
            fold.Forget();
        }

        Interlocked.Exchange(ref endOfMessages, partitionLog.EndOffset.Value); // an upper bound; costs at most one spurious wake-up
        ApplyEffects(Synchronized.Lead(view, partitionLog.EndOffset, Now));
        if (view.Replicas.Count > 1)
        {
            Log.BecameLeader(log, Partition, view.LeaderEpoch, partitionLog.EndOffset, view.InSyncCount);
        }
    }

    private void BecomeFollower(PartitionView view, NodeId other)
    {
        ReplicaStatus before = Status;
        bool isNew = before.Role != ReplicaRole.Follower || view.LeaderEpoch > before.Epoch;
        if (isNew)
        {
            partitionLog.Flush();
        }

        ApplyEffects(Synchronized.Follow(view, DurableEnd(), Now, out FollowerStep step));
        if (!isNew)
        {
            if (view.Find(Synchronized.Self) is not { IsInSync: true })
            {
                Listeners.WakeAll(); // readers that wait here go to the leader
            }

            return;
        }

        Listeners.LeadershipEnded();
        uncommittedTraces?.Clear();
        if (step.Move == FollowerMove.Truncate)
        {
            Truncate(step);
        }

        Log.BecameFollower(log, Partition, other, view.LeaderEpoch, partitionLog.EndOffset);
        replication.Follow(this, other);
    }

    private void BecomeInactive(PartitionView view)
    {
        replication.Unfollow(this);
        Synchronized.Stop(view);
        Listeners.LeadershipEnded();
        uncommittedTraces?.Clear();
    }
}
