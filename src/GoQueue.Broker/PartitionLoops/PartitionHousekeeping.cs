using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Topics;
using GoQueue.Partitions.Jobs;
using GoQueue.Replication;
using GoQueue.Storage;
using GoQueue.Storage.Directories;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>The periodic maintenance pass on the partition loop: retention, expiry of producers and message ids, and snapshots.</summary>
internal sealed class PartitionHousekeeping(
    PartitionLoop loop,
    PartitionLog partitionLog,
    PartitionFold fold,
    RoleTransitions roles,
    PartitionBackgroundWork background,
    GroupCommit commit,
    LogStartKeeper logStart,
    IMetadataLog metadata,
    BrokerEnvironment environment
)
{
    /// <summary>Exceeds the time that the recovery of one log takes.</summary>
    private const long MaxRecoveryMillis = 600_000;

    /// <summary>A crash extends retention by at most this fraction of its period. A log gains at most this many segments.</summary>
    private const int IdlePeriodsPerRetention = 8;

    private readonly long openedTimestamp = environment.Time.GetTimestamp();
    private UnixMillis? unverifiedOpenTime = environment.IsClockVerified ? null : UnixMillis.From(environment.Time);

    public void Run()
    {
        if (loop.HasEnded)
        {
            return;
        }

        if (roles.DeferredView is { } view)
        {
            roles.TakeViewOrDefer(view);
        }

        try
        {
            Maintain();
        }
        catch (DiskFullException full)
        {
            Log.DiskFull(environment.Logger, full, loop.Partition); // harmless; the next pass retries
        }
    }

    private void Maintain()
    {
        bool isVerified = environment.IsClockVerified; // before the time is read
        UnixMillis now = UnixMillis.From(environment.Time);
        bool mayExpire = isVerified && environment.MayExpireAt(now);
        if (mayExpire)
        {
            CorrectArrivals(now);
        }

        partitionLog.CheckLength(); // writes also check the length, but an idle partition has none
        partitionLog.DropIdleCache();
        fold.DropIncoming(loop.Status.HighWatermark);
        loop.Leased.Trim();
        loop.Memory.Queries.Trim();
        logStart.ApplyRetention(now, mayExpire);
        if (mayExpire)
        {
            SealIdle(now);
            fold.Tier.Evict(loop.Options, loop.Status, now);
            MarkProducers(now);
            ForgetIds(now);
            ExpireJobs(now);
            UnpinExpiredHistory(now);
        }

        commit.ShrinkStateIfDue();
        if (loop.Status is { Role: ReplicaRole.Leader, KnowsStart: true } leader)
        {
            commit.CommitInternalBatches(loop.Memory.SettleDeletedRetries(leader.LogStart, loop.Retention.Holds, now));
        }

        if (
            loop.Status is { Role: ReplicaRole.Leader, KnowsStart: true }
            && fold.State.Transactions.ForgetDue(now, Offset.Max(loop.Status.LogStart, fold.Manifest.LocalFrom)) is { } forgotten
        )
        {
            commit.CommitInternalBatches(forgotten);
        }

        if (loop.Options.Topic.CleanupPolicy.Compacts())
        {
            partitionLog.SealAged(now);
        }

        if (
            loop.Status.Role == ReplicaRole.Leader
            && loop.Options.Topic.CleanupPolicy.Compacts()
            && fold.State.SnapshotRecordDue(now, partitionLog.EndOffset, loop.Options.Topic.MaxMessageBytes) is { } snapshot
        )
        {
            commit.CommitInternalBatches(snapshot); // compaction drops the state records before it
        }

        logStart.Space.Maintain();
        fold.SaveForNextRound(loop.Status.HighWatermark);
        background.Schedule();
    }

    /// <summary>
    /// Recovery dates segments before the cluster has checked the clock, and the check can be wrong until all nodes have started. A slow
    /// clock would make those segments expire early.
    /// </summary>
    private void CorrectArrivals(UnixMillis now)
    {
        if (unverifiedOpenTime is not { } opened)
        {
            return;
        }

        UnixMillis uncorrected = new(opened.Value + (long)environment.Time.GetElapsedTime(openedTimestamp).TotalMilliseconds);
        if (now.Value - uncorrected.Value is > Registration.AgreedTime.MaxSkewMillis and long step)
        {
            ArrivalTimes.Shift(partitionLog, new UnixMillis(opened.Value - MaxRecoveryMillis), uncorrected, step);
        }

        bool isAnyAbsent = metadata.Image.Brokers.Any(static broker => !broker.MayLead);
        unverifiedOpenTime = isAnyAbsent ? new UnixMillis(opened.Value + now.Value - uncorrected.Value) : null;
    }

    private void SealIdle(UnixMillis now)
    {
        if (loop.Topic is { RetentionMillis: >= 0 and long period } topic && topic.CleanupPolicy.Deletes())
        {
            ArrivalTimes.SealIdle(partitionLog, now, Math.Max(Registration.StoredTime.MarginMillis, period / IdlePeriodsPerRetention));
        }
    }

    /// <summary>Appends the record that expires idle producers on all replicas.</summary>
    private void MarkProducers(UnixMillis now)
    {
        (int before, (TimeSpan idle, int kept)) = (fold.State.ProducerCount, loop.Options.Producers);
        if (
            loop.Status.Role != ReplicaRole.Leader
            || (before <= kept && !loop.HasGroups && loop.Memory.AdmitsProducers)
            || fold.State.ProducerMarkDue(now, idle) is not { } mark
        )
        {
            return;
        }

        commit.CommitInternalBatches(mark);
        if (fold.State.ProducerCount < before)
        {
            Log.ProducersExpired(environment.Logger, loop.Partition, before - fold.State.ProducerCount);
        }
    }

    private void ExpireJobs(UnixMillis now)
    {
        if (
            loop.Status is { Role: ReplicaRole.Leader, KnowsStart: true } leader
            && fold.State.Jobs.ExpiryMarkDue(now, loop.Topic.JobHistoryMillis, leader.LogStart) is { } mark
        )
        {
            commit.CommitInternalBatches(mark);
        }
    }

    /// <summary>
    /// An expired file stays until every snapshot has its expiry. An idle partition takes no snapshots, and a full quota keeps it idle.
    /// </summary>
    private void UnpinExpiredHistory(UnixMillis now)
    {
        JobHistoryPart history = fold.State.Jobs;
        if (fold.Files.Of(JobHistoryPart.SectionNumber) is not { Count: > 0 } files || !files.HasObsolete(history.Entries.FreezeLimits()))
        {
            return;
        }

        if (loop.Status.Role == ReplicaRole.Leader && partitionLog.NewestStateUpTo(partitionLog.EndOffset) == partitionLog.EndOffset)
        {
            commit.CommitInternalBatches(JobHistoryPart.WriteMark(now, history.IsOn)); // each snapshot needs its own offset
        }

        fold.Save(loop.Status.HighWatermark);
    }

    /// <summary>Appends a record that expires message ids on all replicas, if the deduplication window has passed or is disabled.</summary>
    private void ForgetIds(UnixMillis now)
    {
        if (
            loop.Status.Role == ReplicaRole.Leader
            && fold.State.MessageIds.ExpiryMarkDue(now, loop.Topic.DeduplicationWindowMillis) is { } mark
        )
        {
            commit.CommitInternalBatches(mark);
        }
    }
}
