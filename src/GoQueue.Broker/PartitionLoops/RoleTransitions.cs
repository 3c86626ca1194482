using GoQueue.Broker.Replication;
using GoQueue.Core;
using GoQueue.Replication;
using GoQueue.Storage;
using GoQueue.Storage.Directories;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>Applies metadata updates on the partition loop, which make the replica a leader, a follower or inactive.</summary>
internal sealed class RoleTransitions(
    PartitionLoop loop,
    PartitionLog partitionLog,
    PartitionFold fold,
    PartitionInbox inbox,
    PublishTracer tracer,
    LogFlusher flusher,
    GroupCommit commit,
    FollowerWriter follower,
    BrokerReplication replication,
    BrokerEnvironment environment
)
{
    private readonly LeaderEpoch epochAtOpen = partitionLog.Epochs.Latest; // from before this open; must not be led again
    private volatile PartitionView? deferredView;
    private bool hasLed;

    /// <summary>The view that a full disk has blocked, if any. Thread-safe.</summary>
    public PartitionView? DeferredView => deferredView;

    /// <summary>
    /// Applies a view. A new leader epoch must be persisted, so on a full disk the replica stays inactive and retries later instead of
    /// failing.
    /// </summary>
    public void TakeViewOrDefer(PartitionView view)
    {
        try
        {
            deferredView = null;
            TakeView(view);
        }
        catch (DiskFullException full)
        {
            Log.DiskFull(environment.Logger, full, loop.Partition);
            BecomeInactive(view);
            deferredView = view;
        }

        loop.WatchIfNeeded(); // also covers a corrupt replica that is no longer the only one
    }

    /// <summary>Retries a view that was blocked by a full disk. Thread-safe.</summary>
    public void RetryDeferredView()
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
        ReplicaStatus status = loop.Status;
        PartitionView known = status.View;
        if (loop.HasEnded || view.LeaderEpoch < known.LeaderEpoch || view.PartitionEpoch < known.PartitionEpoch)
        {
            return;
        }

        bool mayLead = MayLeadAlone(view) || (view.LeaderEpoch > epochAtOpen && MatchesBrokerEpoch(view));
        if (view.Leader == loop.Synchronized.Self && mayLead)
        {
            if (status.LeadingEpoch == view.LeaderEpoch)
            {
                loop.ApplyEffects(loop.Synchronized.ChangeView(view, loop.Now));
                environment.Metrics.InSyncChanged(view.InSyncCount - known.InSyncCount);
            }
            else if (!loop.DamagedAt.IsNone && view.EligibleCount > 1)
            {
                // The followers would truncate to this log (storage rule 4). The node's failure report moves the leadership.
                DiskLog.LeadershipDeclined(environment.Logger, loop.Partition);
                BecomeInactive(view);
            }
            else
            {
                fold.AcceptLoss();
                BecomeLeader(view);
            }
        }
        else if (view.Holds(loop.Synchronized.Self) && view.Leader is { } other && other != loop.Synchronized.Self)
        {
            BecomeFollower(view, other);
        }
        else
        {
            BecomeInactive(view);
        }
    }

    /// <summary>
    /// The only node of a cluster leads before its registration. Any other node may have been removed or copied. While a node replays the
    /// metadata, a view can also refer to another disk of the node, or precede the end of its log.
    /// </summary>
    private bool MayLeadAlone(PartitionView view) =>
        view.Replicas.Count == 1
        && (
            environment.Incarnation == Guid.Empty
            || MatchesBrokerEpoch(view)
            || (
                environment.Quorum?.Status.Members.Count is null or 1
                && view.LeaderDisk == environment.Incarnation
                && view.LeaderEpoch >= partitionLog.Epochs.Latest
            )
        );

    /// <summary>
    /// Returns whether the view refers to this process's broker epoch, which is required to lead. This prevents the following data loss:
    /// 1. A node leads epoch 3 and loses its disk.
    /// 2. It restarts empty and replays the metadata, which briefly names it the leader of epoch 3.
    /// 3. Its followers, still in epoch 3, truncate committed records to match the empty log.
    /// An epoch from an earlier process is also never led again (E1), because a follower may hold records that the leader lost in a crash.
    /// Registration raises the epoch.
    /// </summary>
    private bool MatchesBrokerEpoch(PartitionView view) =>
        !environment.Registration.Value.IsNone
        && view.Find(loop.Synchronized.Self) is { } self
        && self.BrokerEpoch == environment.Registration.Value;

    private void BecomeLeader(PartitionView view)
    {
        replication.Unfollow(loop);
        partitionLog.Flush();
        // A sole replica persists the epoch on its first append instead, so that it can serve reads on a full disk.
        if (view.Replicas.Count > 1 && partitionLog.Epochs.Latest < view.LeaderEpoch)
        {
            partitionLog.Epochs.Assign(view.LeaderEpoch, partitionLog.EndOffset); // E5
        }

        if (loop.Options.Replica.Has(DeliberateBugs.ForgetAborted))
        {
            fold.State.Transactions.ForgetAborted();
        }

        if (loop.Options.Replica.Has(DeliberateBugs.ForgetProducerState))
        {
            fold.Forget();
        }

        if (!hasLed && loop.LostAtOpen is { } lost)
        {
            replication.Losses.ReportCorruption(loop.Partition, lost); // no other replica can restore these records
        }

        hasLed = true;
        loop.Memory.Appends.Begin(partitionLog.EndOffset);
        commit.EndOfMessages = partitionLog.EndOffset; // an upper bound; costs at most one spurious wake-up
        loop.ApplyEffects(loop.Synchronized.Lead(view, partitionLog.EndOffset, loop.Now));
        if (view.Replicas.Count > 1)
        {
            Log.BecameLeader(environment.Logger, loop.Partition, view.LeaderEpoch, partitionLog.EndOffset, view.InSyncCount);
        }
    }

    private void BecomeFollower(PartitionView view, NodeId other)
    {
        ReplicaStatus before = loop.Status;
        bool isNew = before.Role != ReplicaRole.Follower || view.LeaderEpoch > before.Epoch;
        if (isNew)
        {
            partitionLog.Flush();
        }

        loop.ApplyEffects(loop.Synchronized.Follow(view, flusher.DurableEnd(), loop.Now, out FollowerStep step));
        if (!isNew)
        {
            if (view.Find(loop.Synchronized.Self) is not { IsInSync: true })
            {
                loop.Listeners.WakeAll(); // readers that wait here go to the leader
            }

            return;
        }

        loop.Listeners.LeadershipEnded();
        tracer.Uncommitted?.Clear();
        if (step.Move == FollowerMove.Truncate)
        {
            follower.Truncate(step);
        }

        Log.BecameFollower(environment.Logger, loop.Partition, other, view.LeaderEpoch, partitionLog.EndOffset);
        replication.Follow(loop, other);
    }

    private void BecomeInactive(PartitionView view)
    {
        replication.Unfollow(loop);
        loop.Synchronized.Stop(view);
        loop.Listeners.LeadershipEnded();
        tracer.Uncommitted?.Clear();
    }
}
