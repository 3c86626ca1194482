using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Topics;
using GoQueue.Partitions;
using GoQueue.Partitions.Cursors;
using GoQueue.Replication;
using GoQueue.Storage;
using GoQueue.Storage.Cleaning;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>Why a partition frees space.</summary>
internal enum SpaceNeed
{
    /// <summary>The periodic maintenance, or a release of the leader.</summary>
    Routine,

    SizeLimit,

    NearQuota,

    QuotaReached,
}

/// <summary>
/// Frees the settled messages behind pending ones (ADR 0101). The leader appends a release record. Each replica removes the messages from
/// its log once that record and a snapshot are committed. Used only on the partition loop.
/// </summary>
internal sealed class SettledSpace(
    PartitionLoop loop,
    PartitionLog log,
    PartitionFold fold,
    GroupCommit commit,
    IMetadataLog metadata,
    BrokerEnvironment environment
)
{
    private static readonly TimeSpan CommitWait = TimeSpan.FromSeconds(1);

    /// <summary>A full queue asks with every rejected publish, and may copy much to free little.</summary>
    private static readonly TimeSpan MinPause = TimeSpan.FromMilliseconds(100);

    /// <summary>The pause after another partition has not reported its groups.</summary>
    private static readonly TimeSpan SurveyPause = TimeSpan.FromSeconds(1);

    private TimeSpan notBefore = TimeSpan.MinValue;
    private Offset followed = Offset.None;

    /// <summary>The current or last round. Thread-safe.</summary>
    public Task Round { get; private set; } = Task.CompletedTask;

    public bool MayRelease =>
        loop.Status is { Role: ReplicaRole.Leader, KnowsEnd: true }
        && commit.Frozen is null
        && ReleasePlanner.FindObstacle(loop.Topic, metadata.Image) is null;

    private ReleasePlanner Planner => field ??= new(loop, log, fold, metadata, environment);

    private ReleasedMessages Released => fold.State.Cursors.Released;

    /// <summary>Call in each maintenance pass. A partition that is far from its limits does nothing.</summary>
    public void Maintain()
    {
        if (loop.Topic.DeleteSettledAfterMillis > 0 && MayRelease)
        {
            Planner.Observe();
        }

        if (MayRelease && loop.Retention.Capacity.HasSettledExcess(loop.Options, loop.Status))
        {
            Request(SpaceNeed.SizeLimit);
        }
        else if (Released.End > log.StartOffset || loop.Topic.ReleaseSettled == ReleaseSettled.Always)
        {
            Request(SpaceNeed.Routine);
        }
    }

    /// <summary>Call after a follower has applied fetched records.</summary>
    public void FollowLeader()
    {
        if (Released.At != followed && Round.IsCompleted)
        {
            followed = Released.At;
            Request(SpaceNeed.Routine);
        }
    }

    /// <summary>Starts a round, unless one is running or has just failed to help.</summary>
    public void Request(SpaceNeed need)
    {
        if (Round.IsCompleted && loop.Now >= notBefore)
        {
            environment.Tasks.Observe(Round = RunAsync(need), "freeing settled messages");
        }
    }

    private async Task RunAsync(SpaceNeed need)
    {
        if (need != SpaceNeed.Routine && MayRelease && environment.SurveyReaders.Value is { } survey)
        {
            await survey(loop.Partition);
        }

        TimeSpan started = loop.Now;
        if (await loop.InspectAsync(_ => Begin(need)) is not { IsOk: true, Value: { } work })
        {
            return;
        }

        bool skipsCommit = loop.Options.Replica.Has(DeliberateBugs.FreeBeforeCommit);
        await loop.WaitUntilCommittedAsync(skipsCommit ? Offset.Zero : work.LogEnd, CommitWait, CancellationToken.None);
        if (await loop.InspectAsync(_ => skipsCommit ? work.Offsets.End : FindCoveredEnd(work)) is not { IsOk: true, Value: var end })
        {
            return;
        }

        try
        {
            await loop.Maintenance.FreeAsync(loop.Topic, work.Offsets with { End = end }, work.Record);
        }
        catch (IOException failure)
        {
            Log.MaintenanceFailed(environment.Logger, failure, loop.Partition);
        }

        bool isComplete = end == work.Offsets.End;
        TimeSpan copied = loop.Now - started;
        await loop.InspectAsync(_ =>
        {
            if (!isComplete || work.Offsets.IsUrgent)
            {
                notBefore = loop.Now + MinPause + copied;
            }

            return loop.Retention.Capacity.FreedEnd = isComplete ? work.Excess : Offset.Min(work.Excess, end);
        });
    }

    /// <summary>Returns null if the log needs no copy.</summary>
    private Work? Begin(SpaceNeed need)
    {
        PartitionCapacity capacity = loop.Retention.Capacity;
        Offset excess = Offset.Zero;
        if (MayRelease && (need != SpaceNeed.Routine || loop.Topic.ReleaseSettled == ReleaseSettled.Always))
        {
            Offset exceeded = capacity.FindExcess(loop.Topic, loop.Status);
            excess = loop.Retention.Readers.LimitToKnown(exceeded, fold.State);
            if (excess < exceeded)
            {
                notBefore = loop.Now + SurveyPause;
            }

            commit.CommitInternalBatches(Planner.Plan(nearsQuota: need >= SpaceNeed.NearQuota));
        }

        bool isUrgent = need == SpaceNeed.QuotaReached || (need == SpaceNeed.SizeLimit && capacity.IsFullBelow(excess, loop.Topic));
        ReleasedOffsets offsets = new(Released.End, Released.Offsets.Count, isUrgent);
        bool mayCopy = fold.IsComplete && !loop.IsDamaged && loop.Topic is { Tiered: false, CleanupPolicy: CleanupPolicy.Delete };
        if (!mayCopy || !offsets.Prepare(log))
        {
            if (isUrgent)
            {
                notBefore = loop.Now + MinPause;
            }

            capacity.FreedEnd = Offset.Max(capacity.FreedEnd, excess);
            return null;
        }

        log.Flush(); // a committed end is stored only up to the flushed offset
        if (log.NewestStateUpTo(log.EndOffset) < offsets.End)
        {
            fold.Save(loop.Status.HighWatermark);
        }

        return new Work(fold.State, offsets, Released.At, log.EndOffset, excess);
    }

    /// <summary>Returns the offset below which the released records may go. A truncation replaces the state.</summary>
    private Offset FindCoveredEnd(Work work)
    {
        log.PersistCommitted(loop.Status.HighWatermark);
        return ReferenceEquals(fold.State, work.State) && log.CommittedEnd > work.Record
            ? Offset.Min(work.Offsets.End, log.NewestStateUpTo(log.CommittedEnd))
            : Offset.None;
    }

    /// <param name="Record">The offset of the last release record.</param>
    /// <param name="Excess">The offset below which the log exceeded its size limit.</param>
    private sealed record Work(PartitionState State, ReleasedOffsets Offsets, Offset Record, Offset LogEnd, Offset Excess);
}
