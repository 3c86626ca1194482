using GoQueue.Broker.Cursors;
using GoQueue.Broker.Policies;
using GoQueue.Broker.Retention;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata;
using GoQueue.Metadata.Groups;
using GoQueue.Partitions.Cursors;
using GoQueue.Partitions.Jobs;
using GoQueue.Storage;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>
/// Stores the decisions of retention, and reports its losses. The start of the log and the polls of the affected groups wait for the commit
/// (ADR 0100). Used only on the partition loop.
/// </summary>
internal sealed class RetentionRecords(
    PartitionLoop loop,
    PartitionLog log,
    PartitionFold fold,
    PartitionDisk disk,
    GroupCommit commit,
    IMetadataLog metadata,
    BrokerEnvironment environment
)
{
    private static readonly TimeSpan CommitWait = TimeSpan.FromSeconds(1);

    private Stored? last;
    private volatile bool isPending;

    /// <summary>Completes after the pass that follows the commit of the last records. Thread-safe.</summary>
    public Task Following { get; private set; } = Task.CompletedTask;

    /// <summary>Whether a further pass must confirm the commit of the last records. Thread-safe.</summary>
    public bool IsPending => isPending;

    /// <summary>Ends the claims if their records are committed. Returns whether the next pass may decide.</summary>
    public bool Confirm()
    {
        if (last?.Epoch != loop.LeadingEpoch)
        {
            last = null;
        }

        if (loop.HighWatermark < last?.LogEnd)
        {
            return disk.IsAnyNodeFull; // the commit may need the space that retention frees
        }

        isPending = false;
        loop.Retention.Holds.Release();
        return true;
    }

    /// <summary>Returns the start that the leader may promise now. A full disk cannot store the records, and does not stop retention.</summary>
    public Offset Store(RetentionPlan plan)
    {
        Offset decided = Offset.Max(loop.Status.PromisedStart, last?.Start ?? Offset.Zero);
        OffsetRange deleted = new(decided, plan.Start);
        GroupBacklogs backlogs = loop.Retention.Backlogs;
        if (plan.Start > decided && backlogs.ReceivesDeadLetters && backlogs.AwaitsFirstRedrive(backlogs.FindReaders()))
        {
            ReportLoss(backlogs.NameOfTopic, GroupBacklog.OfAll(fold.State).Count(decided, plan.Start));
        }

        Offset before = log.EndOffset;
        foreach (GroupDecision decision in plan.Decisions)
        {
            if (metadata.Image.TryGetGroup(decision.Group, out GroupImage? group))
            {
                Store(group, decision, deleted);
            }
        }

        if (log.EndOffset > before)
        {
            last = new Stored(loop.LeadingEpoch, log.EndOffset, Offset.Max(decided, plan.Start));
            isPending = true;
            Following = FollowAsync(log.EndOffset);
            environment.Tasks.Observe(Following, "awaiting the records of retention");
        }

        return Confirm() ? plan.Start : Offset.Min(plan.Start, decided);
    }

    private static FailedMessages RejectionOf(DueMessages messages) =>
        new(
            messages.Range.First,
            messages.Range.End,
            messages.Failures + (messages.State == DueState.Revoked ? 1 : 0) + FailedMessages.RejectionFlag,
            UnixMillis.None
        )
        {
            Error = messages.State switch
            {
                DueState.Expired => "expired",
                DueState.Revoked => "retention ended during the lease",
                _ => DeliveryPolicy.RetentionReason,
            },
        };

    /// <summary>One batch has all records of the group, so that no leader has the settlement without the count.</summary>
    private void Store(GroupImage group, GroupDecision decision, OffsetRange deleted)
    {
        UnixMillis now = UnixMillis.From(environment.Time);
        OffsetRange[] settled = [.. decision[Fate.Lose].Concat(decision[Fate.Skip]).Select(static one => one.Range)];
        FailedMessages[] rejected = [.. decision[Fate.Reject].Select(RejectionOf)];
        bool hasCursor = fold.State.Cursors.TryGet(group.Id, out GroupCursor? known);
        long counted = Count(decision[Fate.Count], deleted with { First = Offset.Max(deleted.First, known?.CountedBelow ?? Offset.Zero) });
        long lost = counted + Count(decision[Fate.Lose], new(Offset.Zero, log.EndOffset));
        List<SharedBuffer> records = [];
        if (settled.Length > 0)
        {
            IEnumerable<JobEnd> ends = decision[Fate.Lose]
                .Select(static one => new JobEnd(one.Range.First, one.Range.End, JobEndKind.Skipped) { Error = JobEnd.Deleted });
            records.Add(CursorRecords.Settled(group.Id, settled, now, ends: fold.State.Jobs.IsOn ? [.. ends] : null));
        }

        if (rejected.Length > 0)
        {
            bool hasReasons = metadata.Image.Level >= FeatureLevel.JobControl;
            records.Add(
                CursorRecords.Failed(
                    group.Id,
                    hasReasons ? rejected : Array.ConvertAll(rejected, static one => one with { Error = null }),
                    now,
                    now
                )
            );
        }

        if (
            lost > 0
            && metadata.Image.Level >= FeatureLevel.LossCounts
            && (hasCursor || !DeliveryPolicy.IsKafkaConsumer(metadata.Image, group))
        )
        {
            // The counted messages stay unsettled, and the next leader may have this record without the promise.
            bool storesOffset = counted > 0 && metadata.Image.Level >= FeatureLevel.CountedOffsets;
            records.Add(CursorRecords.Lost(group.Id, lost, now, storesOffset ? deleted.End : Offset.Zero));
        }

        Offset before = log.EndOffset;
        if (records.Count > 0)
        {
            commit.CommitInternalBatches(
                CursorRecords.Join(hasCursor ? records : [CursorRecords.Opened(group.Id, loop.Status.PromisedStart, 0, now), .. records])
            );
        }

        ReportLoss(group.Name, log.EndOffset > before ? lost : counted + Count(decision[Fate.Lose], deleted));
        if (log.EndOffset > before && settled.Length + rejected.Length > 0 && fold.State.Cursors.TryGet(group.Id, out GroupCursor? cursor))
        {
            OffsetSet ended = OffsetSet.Of(settled.Concat(decision[Fate.Reject].Select(static one => one.Range)));
            Array.ForEach(loop.Retention.Holds.Of(group.Id), holder => holder.Adopt(cursor, ended, rejected));
        }
    }

    private long Count(IEnumerable<DueMessages> runs, OffsetRange within) =>
        runs.Sum(one => fold.State.Cursors.CountMessages(Offset.Max(one.Range.First, within.First), Offset.Min(one.Range.End, within.End)));

    public void ReportLoss(string group, long lost)
    {
        if (lost > 0)
        {
            Log.UnsettledMessagesDeleted(environment.Logger, lost, loop.Retention.Backlogs.NameOfTopic, loop.Partition.Partition, group);
            environment.Metrics.Groups.Lost(group, loop.Retention.Backlogs.NameOfTopic, lost);
        }
    }

    private async Task FollowAsync(Offset logEnd)
    {
        await loop.WaitUntilCommittedAsync(logEnd, CommitWait, CancellationToken.None);
        await loop.MaintainAsync(null);
    }

    /// <param name="Start">The losses below it are counted.</param>
    private sealed record Stored(LeaderEpoch Epoch, Offset LogEnd, Offset Start);
}
