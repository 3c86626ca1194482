using System.Text;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Tenants;
using GoQueue.Partitions.Cursors;
using GoQueue.Partitions.Jobs;
using GoQueue.Partitions.Schedule;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>
/// Decides whether an id has a pending job in a partition. The declared shared groups decide, or else the shared groups with an offset.
/// Without any, a job is pending while its message exists. Use an instance for one call on the partition loop.
/// </summary>
internal sealed class UniqueJobs
{
    private const int MaxDescribedRuns = 200;

    public static readonly Error NeedsHistory = new(
        ErrorCode.InvalidArgument,
        "a unique job needs a topic with a job history: set jobHistoryMs"
    );
    public static readonly Error InTransaction = new(ErrorCode.InvalidArgument, "a transaction cannot publish a unique job");

    private readonly JobHistoryReader history;
    private readonly List<TopicReader> groups;

    public UniqueJobs(JobHistoryReader history)
    {
        this.history = history;
        groups = history.Loop.Retention.FindReaders().FindAll(static one => one.Group?.Type == GroupType.Shared);
        if (groups.Exists(static one => one.IsDeclared))
        {
            groups.RemoveAll(static one => !one.IsDeclared);
        }
        else if (groups.Count == 0)
        {
            groups.Add(new TopicReader(null, GroupCursor.At(Offset.Zero), IsDeclared: false));
        }
    }

    /// <summary>Finds the originals of unique messages: their own earlier attempts, or else pending jobs.</summary>
    /// <param name="tokens">The tokens of the unique messages, by their index in <paramref name="ids"/>.</param>
    public static Result<List<DeduplicatedMessage>> FindOriginals(
        JobHistoryReader history,
        IReadOnlyList<IdHash> ids,
        IReadOnlyDictionary<int, long> tokens
    )
    {
        Result<Result<List<DeduplicatedMessage>>> found = history.Run(_ => new UniqueJobs(history).FindOriginals(ids, tokens));
        return found.IsOk ? found.Value : found.Error;
    }

    /// <summary>Returns whether a schedule must skip a run.</summary>
    public bool HasPendingRun(RecurringSchedule schedule) =>
        history.State.Jobs.IsOn && UniqueJob.IsInSchedule(schedule.Batch.Span) && RunsOf(schedule).Exists(IsPending);

    /// <summary>Describes the latest runs of a schedule. A failure in any group takes precedence.</summary>
    public ScheduleRuns Describe(RecurringSchedule schedule)
    {
        ScheduleRuns found = new(JobEndKind.Unknown, UnixMillis.None, HasPending: false);
        foreach (IdEntry run in RunsOf(schedule, MaxDescribedRuns).Where(run => run.IsDelayed || !history.IsAborted(run)))
        {
            bool isPending = IsPending(run);
            (JobEndKind outcome, UnixMillis endedAt) =
                run.IsDelayed ? default
                : isPending ? (StateOf(run), default)
                : EndOf(run);
            found = found with
            {
                Outcome = found.Outcome == JobEndKind.Unknown ? outcome : found.Outcome,
                HasPending = found.HasPending || isPending,
            };
            if (outcome == JobEndKind.Acknowledged)
            {
                return found with { LastSuccess = endedAt };
            }
        }

        return found;
    }

    private JobEndKind StateOf(IdEntry pending) =>
        groups.Exists(group => group.Cursor.FailureOf(pending.Offset) is { Kind: FailureKind.Failed })
            ? ScheduleRuns.Retrying
            : JobEndKind.Unknown;

    private (JobEndKind Kind, UnixMillis At) EndOf(IdEntry run) =>
        groups
            .Select(group => history.FindOutcome(group.Cursor, run.Offset))
            .Select(static end => (Kind: end?.Jobs.Kind ?? JobEndKind.Skipped, At: end?.EndedAt ?? UnixMillis.None))
            .MinBy(static end => (!ScheduleRuns.IsFailure(end.Kind), end.Kind));

    private Result<List<DeduplicatedMessage>> FindOriginals(IReadOnlyList<IdHash> ids, IReadOnlyDictionary<int, long> tokens)
    {
        List<DeduplicatedMessage> originals = [];
        foreach ((int index, long token) in tokens)
        {
            List<IdEntry> known = Find(ids[index]);
            int at = known.FindLastIndex(one => one.Token == token);
            at = at >= 0 ? at : known.FindIndex(one => !history.IsUncommitted(one) && IsPending(one));
            if (at >= 0)
            {
                originals.Add(new DeduplicatedMessage(index, known[at].Offset, known[at].Timestamp));
            }
            else if (known.Exists(history.IsUncommitted))
            {
                return new Error(ErrorCode.ConcurrentTransactions, "an open transaction is publishing a message with this id; retry");
            }
        }

        return originals;
    }

    private List<IdEntry> RunsOf(RecurringSchedule schedule, int max = int.MaxValue) =>
        Find(JobKeys.IdOfSchedule(Encoding.ASCII.GetBytes(schedule.Name)), max)
            .FindAll(run => run.IsDelayed || run.Offset >= history.State.Jobs.Floor);

    private List<IdEntry> Find(IdHash id, int max = int.MaxValue) => history.Find(id, groups.Min(static one => one.Cursor.Start), max);

    private bool IsPending(IdEntry message) =>
        message.IsDelayed
            ? groups.Exists(group => group.Cursor.Purge?.Covers(message.Offset) is not true) && history.IsScheduled(message)
            : groups.Exists(group => IsPending(message, group)) && !history.IsAborted(message);

    private bool IsPending(IdEntry message, TopicReader reader)
    {
        Offset offset = message.Offset;
        if (
            reader.Cursor.IsSettled(offset)
            || (reader.Group is { } named && !message.IsFor(IdEntry.HashOfGroup(TenantName.Unqualified(named.Name))))
        )
        {
            return false;
        }

        // A job keeps running after its message has expired or was deleted.
        bool exists = offset >= history.Loop.LogStart && (message.ExpiresAt == 0 || message.ExpiresAt > history.Now.Value);
        return exists
            || reader.Cursor.Leases.Any(lease => lease.Message == offset)
            || (
                reader.Group is { } group
                && Array.Exists(history.Loop.Retention.Holds.HeldBy(group.Id, includesLeased: true), held =>
                    held.First <= offset && offset < held.End
                )
            );
    }
}
