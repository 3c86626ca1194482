using System.Text;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Groups;
using GoQueue.Partitions.Cursors;
using GoQueue.Partitions.Jobs;
using GoQueue.Partitions.Schedule;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>Decides whether a unique message or a schedule starts a new job. Use an instance for one call on the partition loop.</summary>
internal sealed class UniqueJobs(JobHistoryReader history)
{
    private const int MaxDescribedRuns = 200;

    /// <summary>A group is idle if it has not started a job this long after another group has ended it.</summary>
    private const long IdleMillis = 60_000;

    public static readonly Error NeedsHistory = new(
        ErrorCode.InvalidArgument,
        "a unique job needs a topic with a job history: set jobHistoryMs"
    );
    public static readonly Error InTransaction = new(ErrorCode.InvalidArgument, "a transaction cannot publish a unique job");
    public static readonly Error ReplacingSchedule = new(
        ErrorCode.InvalidArgument,
        "the message of a schedule cannot have replace: use unique to skip overlapping runs"
    );

    private readonly PendingRuns pending = new(history);

    /// <summary>Returns the key under which the original of a message is kept. A replacing message has only its own attempts.</summary>
    public static IdHash KeyOf(IdHash id, long token, bool replaces) => replaces ? new IdHash(id.High, token) : id;

    /// <summary>Finds the originals of unique messages: their own earlier attempts, or else pending jobs.</summary>
    /// <param name="tokens">The tokens of the unique messages, by their index in <paramref name="ids"/>.</param>
    /// <param name="replacing">The indexes of the messages that replace a pending job, and are therefore not its duplicates.</param>
    /// <param name="reportIdle">Receives each idle group that makes a message a duplicate.</param>
    public static Result<List<DeduplicatedMessage>> FindOriginals(
        JobHistoryReader history,
        IReadOnlyList<IdHash> ids,
        IReadOnlyDictionary<int, long> tokens,
        IReadOnlySet<int>? replacing,
        Action<GroupImage>? reportIdle = null
    )
    {
        Result<Result<List<DeduplicatedMessage>>> found = history.Run(_ =>
            new UniqueJobs(history).FindOriginals(ids, tokens, replacing, reportIdle)
        );
        return found.IsOk ? found.Value : found.Error;
    }

    /// <summary>Returns whether a schedule must skip a run, because its previous run or a job with its message id is pending.</summary>
    public bool HasPendingRun(RecurringSchedule schedule) =>
        history.State.Jobs.IsOn
        && UniqueJob.IsInSchedule(schedule.Batch.Span)
        && ((IdHash[])[IdOf(schedule), RoutingKeys.IdOfUnique(schedule.Batch.Span) is { } given ? IdHash.Of(given) : IdHash.None]).Any(id =>
            !id.IsNone && pending.Find(id, history.FindLatest(id)).Any(one => IsKnown(one.Run))
        );

    /// <summary>Describes the latest runs of a schedule. A failure in any group takes precedence.</summary>
    public ScheduleRuns Describe(RecurringSchedule schedule)
    {
        ScheduleRuns found = new(JobEndKind.Unknown, UnixMillis.None, HasPending: false);
        IdHash id = IdOf(schedule);
        foreach (IdEntry run in history.FindLatest(id, MaxDescribedRuns).Where(run => IsKnown(run) && !history.IsAborted(run)))
        {
            bool isPending = pending.Find(id, [run]).Any();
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

    private static IdHash IdOf(RecurringSchedule schedule) => JobKeys.IdOfSchedule(Encoding.ASCII.GetBytes(schedule.Name));

    private bool IsKnown(IdEntry run) => run.IsDelayed || run.Offset >= history.State.Jobs.Floor;

    private JobEndKind StateOf(IdEntry run) =>
        pending.Deciding.Exists(group => group.Cursor.FailureOf(run.Offset) is { Kind: FailureKind.Failed })
            ? ScheduleRuns.Retrying
            : JobEndKind.Unknown;

    private (JobEndKind Kind, UnixMillis At) EndOf(IdEntry run) =>
        pending.Deciding.Select(group => EndOf(run, group)).MinBy(static end => (!ScheduleRuns.IsFailure(end.Kind), end.Kind));

    /// <summary>The history records an offset commit as a skip, but an exclusive group commits what it has processed.</summary>
    private (JobEndKind Kind, UnixMillis At) EndOf(IdEntry run, TopicReader reader)
    {
        EndEntry? end = history.FindOutcome(reader.Cursor, run.Offset);
        JobEndKind kind = end?.Jobs.Kind ?? JobEndKind.Skipped;
        bool isCommitted =
            reader.Group is { Type: GroupType.Exclusive } group
            && reader.Cursor.IsSettled(run.Offset)
            && (end?.Jobs.Error == JobEnd.Purged || (end is null && group.Settings?.Filter is null));
        return (isCommitted ? JobEndKind.Acknowledged : kind, end?.EndedAt ?? UnixMillis.None);
    }

    private Result<List<DeduplicatedMessage>> FindOriginals(
        IReadOnlyList<IdHash> ids,
        IReadOnlyDictionary<int, long> tokens,
        IReadOnlySet<int>? replacing,
        Action<GroupImage>? reportIdle
    )
    {
        List<DeduplicatedMessage> originals = [];
        foreach ((int index, long token) in tokens)
        {
            bool replaces = replacing?.Contains(index) is true;
            List<IdEntry> known = replaces ? [] : history.FindLatest(ids[index]);
            List<IdEntry> attempts = known.FindAll(one => one.Token == token);
            if ((attempts.Count == 0 && (replaces || known.Count > 0) ? history.FindRun(ids[index], token) : attempts) is [.., var first])
            {
                originals.Add(new DeduplicatedMessage(index, first.Offset, first.Timestamp));
            }
            else if (
                known.Count > 0
                && pending.Find(ids[index], known, blocksNewRun: true).Where(one => !history.IsUncommitted(one.Run)).Take(1).ToList()
                    is [var job]
            )
            {
                originals.Add(new DeduplicatedMessage(index, job.Run.Offset, job.Run.Timestamp));
                if (reportIdle is not null && IsIdle(job.Group, job.Run))
                {
                    reportIdle(job.Group.Group!);
                }
            }
            else if (known.Exists(history.IsUncommitted))
            {
                return new Error(ErrorCode.ConcurrentTransactions, "an open transaction is publishing a message with this id; retry");
            }
        }

        return originals;
    }

    private bool IsIdle(TopicReader reader, IdEntry run) =>
        pending.Deciding.Count > 1
        && reader.Cursor.FailureOf(run.Offset) is null
        && pending.Deciding.Exists(other =>
            history.FindOutcome(other.Cursor, run.Offset) is { EndedAt.IsNone: false } end
            && history.Now.Value - end.EndedAt.Value > IdleMillis
        )
        && history.Loop.Retention.Holds.HeldBy(reader.Group!.Id).Length == 0;
}
