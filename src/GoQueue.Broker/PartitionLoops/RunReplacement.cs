using GoQueue.Broker.Policies;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Groups;
using GoQueue.Partitions.Cursors;
using GoQueue.Partitions.Jobs;
using GoQueue.Partitions.Schedule;
using GoQueue.Replication;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>
/// Ends the runs of unique ids that stored successors replace (ADR 0102). A run that a worker holds stays. Use an instance for one call on
/// the leader's partition loop.
/// </summary>
internal sealed class RunReplacement(JobHistoryReader history)
{
    /// <summary>Each replacement leaves one waiting run, so only a failed write leaves one among the earlier runs.</summary>
    private const int LatestRuns = 16;

    private readonly PendingRuns pending = new(history);
    private readonly SortedDictionary<Offset, (IdEntry Run, Successor By)> runs = [];

    /// <summary>Runs a selection on the loop, and appends its records. Returns whether it has appended any.</summary>
    public static async Task<Result<bool>> RunAsync(PartitionLoop loop, LeaderEpoch epoch, TimeProvider time, Action<RunReplacement> select)
    {
        Result<Result<bool>> result = await JobHistoryReader.QueryAsync<Result<bool>>(loop, time, history =>
        {
            RunReplacement replacement = new(history);
            select(replacement);
            return replacement.runs.Count == 0 ? false
                : loop.LeadingEpoch != epoch || loop.Status.NotLeaderError.Code != ErrorCode.None
                    ? new Error(ErrorCode.NotLeader, $"this node no longer leads partition {loop.Partition} in epoch {epoch}")
                : loop.CheckWritable() is { } unwritable ? new Error(ErrorCode.NotEnoughReplicas, unwritable)
                : replacement.Store(batch => loop.Commit.CommitInternalBatches(batch));
        });
        return result.IsOk ? result.Value : result.Error;
    }

    public JobHistoryReader History => history;

    /// <summary>Selects the latest runs of an id that precede its newest replacing run.</summary>
    /// <param name="added">The number of replacing runs that have just been appended.</param>
    /// <param name="complete">The replacements at these offsets have ended their predecessors, so no file is read beyond one of them.</param>
    public void SelectSuperseded(IdHash id, int added = 0, OffsetRange complete = default)
    {
        List<IdEntry> latest = history.InMemory.FindPublished(id, LatestRuns + added);
        if (!latest.Exists(one => one.Replaces && complete.First <= one.Offset && one.Offset < complete.End))
        {
            latest = history.FindPublished(id, LatestRuns + added);
        }

        if (latest.FindIndex(static one => one.Replaces) is >= 0 and int newest)
        {
            IdEntry next = latest[newest];
            latest
                .Skip(newest + 1)
                .Where(one => one.Token != next.Token)
                .ToList()
                .ForEach(run => runs[run.Offset] = (run, new(id, next.Token, next.IsDelayed ? Offset.None : next.Offset)));
        }
    }

    /// <summary>Selects runs for a successor. A redriven run is replaced only after it has failed again.</summary>
    public void Select(IdHash id, IEnumerable<IdEntry> earlier, long successor)
    {
        foreach (IdEntry run in earlier.Where(one => (one.Transaction.IsNone || one.IsRedriven) && one.Token != successor))
        {
            runs[run.Offset] = (run, new(id, successor, Offset.None));
        }
    }

    /// <summary>Appends one batch that ends the selected runs. Returns whether any run was waiting. Errors: DiskFull.</summary>
    public Result<bool> Store(Action<SharedBuffer> append)
    {
        // The history can throw, so it is read before the first claim.
        List<(PendingEntry Entry, IdHash Id, IdEntry Run, long Successor)> delayed =
        [
            .. from one in runs.Values
            where one.Run.IsDelayed
            let entry = history.FindScheduled(one.Run)
            where entry is not null
            select (entry.Value, one.By.Id, one.Run, one.By.Token),
        ];
        List<(TopicReader Group, List<Offset> Jobs)> waiting =
            runs.Values.All(static one => one.Run.IsDelayed) || history.Loop.Options.Replica.Has(DeliberateBugs.KeepReplacedRun)
                ? []
                : [.. history.Loop.Retention.Backlogs.FindReaders().Where(Follows).Select(group => (group, FindWaiting(group)))];

        int rewinds = history.State.Schedule.Entries.RewindCount;
        List<SharedBuffer> records = delayed.ConvertAll(one =>
            ScheduleRecords.Replaced(one.Entry, rewinds, one.Id, one.Run, one.Successor, history.Now)
        );
        List<(GroupId Group, Action<GroupCursor> End)> claims = [];
        foreach ((TopicReader group, List<Offset> jobs) in waiting.Where(static one => one.Jobs.Count > 0))
        {
            Claim(group, jobs, claims);
            records.AddRange(jobs.Count == 0 ? [] : RecordsOf(group.Group!.Id, jobs));
        }

        int replaced = delayed.Count + waiting.Sum(static one => one.Jobs.Count);
        Offset before = history.Loop.EndOffset;
        if (records.Count > 0)
        {
            append(CursorRecords.Join(records));
        }

        history.Loop.Commit.CountReplaced(history.Loop.EndOffset > before ? replaced : 0);
        claims.ForEach(claim => claim.End(history.CursorOf(claim.Group)));
        return records.Count > 0 && history.Loop.EndOffset == before
            ? new Error(ErrorCode.DiskFull, $"not enough disk space for partition {history.Loop.Partition}")
            : records.Count > 0;
    }

    /// <summary>An observer, and a group that commits offsets, receives every run in order.</summary>
    private bool Follows(TopicReader reader) =>
        reader.Group is { Type: GroupType.Shared, Settings: not { IsObserver: true } } group
        && !DeliveryPolicy.IsKafkaConsumer(history.Image, group);

    private List<Offset> FindWaiting(TopicReader group) =>
        [
            .. runs
                .Values.Select(static one => one.Run)
                .Where(run => !run.IsDelayed && pending.IsPending(run, group) && !PendingRuns.HasStopped(run, group.Cursor))
                .Where(run => !run.IsRedriven || group.Cursor.FailureOf(run.Offset) is { Failures: > 0 })
                .Select(static run => run.Offset),
        ];

    /// <summary>Removes the jobs that a worker or a transaction holds, and keeps polls from leasing the others.</summary>
    private void Claim(TopicReader reader, List<Offset> jobs, List<(GroupId, Action<GroupCursor>)> claims)
    {
        GroupId group = reader.Group!.Id;
        IHeldMessages[] holders = history.Loop.Retention.Holds.ToReplace(group);
        IEnumerable<OffsetRange> stored = history
            .State.Transactions.Of(group)
            .SelectMany(static open => open.Records, (_, record) => CursorRecords.RangesOf(record, group))
            .SelectMany(static ranges => ranges)
            .Concat(
                Array.Exists(holders, static one => one.KnowsLeases)
                    ? []
                    : reader.Cursor.Leases.Select(static one => new OffsetRange(one.Message, one.Message.Next))
            );
        OffsetSet held = OffsetSet.Of(stored);
        claims.AddRange(
            holders
                .Select(holder => holder.ClaimWaiting(jobs, held, job => runs[job].By))
                .OfType<Action<GroupCursor>>()
                .Select(end => (group, end))
        );
        jobs.RemoveAll(job => held.Contains(job, out _));
    }

    private IEnumerable<SharedBuffer> RecordsOf(GroupId group, List<Offset> jobs)
    {
        if (!history.State.Cursors.TryGet(group, out _))
        {
            yield return CursorRecords.Opened(group, history.Loop.Status.PromisedStart, 0, history.Now);
        }

        yield return CursorRecords.Ended(
            group,
            jobs.ConvertAll(static job => new OffsetRange(job, job.Next)),
            OutcomeKind.Cancelled,
            history.Now,
            jobs.ConvertAll(job => JobEnd.OfReplaced(job, runs[job].By.Token))
        );
    }
}
