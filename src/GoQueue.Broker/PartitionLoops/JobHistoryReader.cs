using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Partitions;
using GoQueue.Partitions.Cursors;
using GoQueue.Partitions.Jobs;
using GoQueue.Partitions.Pending;
using GoQueue.Partitions.Schedule;
using GoQueue.Partitions.Transactions;
using GoQueue.Storage.Directories;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>Reads the job history from memory and from its files (ADR 0093). Use an instance for one call on the partition loop.</summary>
internal sealed class JobHistoryReader(PartitionLoop loop, PartitionState state, UnixMillis now)
{
    /// <summary>The ended jobs of one id that a search examines. A retried publish is recognized among these.</summary>
    private const int MaxEnded = 1000;

    public PartitionLoop Loop => loop;

    public PartitionState State => state;

    public UnixMillis Now => now;

    /// <summary>Runs a query on the partition loop. Errors: CorruptLog, and those of a stopped partition.</summary>
    public static async Task<Result<T>> QueryAsync<T>(PartitionLoop loop, TimeProvider time, Func<JobHistoryReader, T> query)
    {
        Result<Result<T>> result = await loop.InspectAsync(state => new JobHistoryReader(loop, state, UnixMillis.From(time)).Run(query));
        return result.IsOk ? result.Value : result.Error;
    }

    public Result<T> Run<T>(Func<JobHistoryReader, T> query)
    {
        try
        {
            return query(this);
        }
        catch (DamagedPendingException)
        {
            // The files have reported the corruption, so another in-sync replica is about to take over.
            ErrorCode code = loop.Status.View.InSyncCount > 1 ? ErrorCode.NotLeader : ErrorCode.CorruptLog;
            return new Error(code, $"the job history of partition {loop.Partition} is corrupt on its leader");
        }
    }

    public GroupCursor CursorOf(GroupId group) =>
        state.Cursors.TryGet(group, out GroupCursor? cursor) ? cursor : GroupCursor.At(Offset.Zero);

    public bool HasExpired(EndEntry entry) => !entry.EndedAt.IsNone && now.Value - entry.EndedAt.Value > loop.Topic.JobHistoryMillis;

    /// <summary>Returns the messages with an id, newest first: all that may be pending, and the latest others.</summary>
    /// <param name="settledBelow">The caller's groups have settled every message below this offset.</param>
    public List<IdEntry> Find(IdHash id, Offset settledBelow, int max = int.MaxValue)
    {
        List<IdEntry> found = Take(JobKeys.Id(id, Offset.Zero), one => one.Offset < Offset.Max(settledBelow, loop.LogStart));
        if (state.Jobs.HasDelays)
        {
            found.AddRange(Take(JobKeys.DelayedId(id, UnixMillis.None, Offset.Zero), IsPastDue).DistinctBy(static one => one.Offset));
            found.Sort(static (one, other) => other.Offset.CompareTo(one.Offset));
        }

        return found;

        List<IdEntry> Take(PendingKey subject, Func<IdEntry, bool> hasEnded) =>
            Read(subject with { Second = -long.MaxValue }, long.MaxValue, entries =>
            {
                int ended = 0;
                return entries
                    .Select(IdEntry.Read)
                    .Where(one => one.Check == id.High)
                    .TakeWhile(one => !hasEnded(one) || ++ended <= MaxEnded)
                    .Take(max)
                    .Select(WithCurrentTarget)
                    .ToList();
            });
    }

    /// <summary>Returns whether a delayed message is neither due nor cancelled for the whole topic.</summary>
    public bool IsScheduled(IdEntry delayed)
    {
        PendingKey after = ScheduleKeys.ById(delayed.Offset, new UnixMillis(-1));
        PendingKey upTo = after with { Second = long.MaxValue };
        PendingEntries newest = state.Schedule.Entries;
        return !IsPastDue(delayed)
            && loop.ScheduleFiles.Read(
                after,
                upTo,
                inFiles =>
                    PendingMerge
                        .Of([newest.Between(after, upTo), inFiles])
                        .Any(one => !one.IsRemoved && new PendingKey(one.Key.Second, delayed.Offset.Value) > state.Schedule.Delivered),
                newest.FreezeLimits()
            );
    }

    public bool IsUncommitted(IdEntry message) =>
        message.IsDelayed
            ? state.Transactions.Open.Any(open => open.Records.Any(record => record.Offset == message.Offset))
            : state.Transactions.TryGet(message.Transaction, out OpenTransaction open)
                && !open.First.IsNone
                && open.First <= message.Offset;

    public bool IsAborted(IdEntry message) =>
        !message.Transaction.IsNone
        && Read(JobKeys.Abort(message.Transaction, message.Offset), long.MaxValue, entries =>
            entries.Take(1).Any(one => IdEntry.Read(one).Offset <= message.Offset)
        );

    /// <summary>Returns the outcome of a settled message without the text of its result, or null if none is recorded.</summary>
    public EndEntry? FindOutcome(GroupCursor cursor, Offset offset) =>
        Enumerable
            .Reverse(cursor.Generations)
            .Where(one => one.From <= offset && offset < one.Below && cursor.IsSettled(offset))
            .Select(one => FindEnd(JobKeys.Outcome(one.Id, offset), offset, entry => entry.Jobs.First <= offset))
            .FirstOrDefault(static entry => entry is not null);

    /// <summary>Returns an outcome with the text of its result, or null if that has expired.</summary>
    public EndEntry? WithResult(GroupCursor cursor, EndEntry outcome) =>
        outcome.Jobs.Result is null
            ? outcome
            : FindEnd(JobKeys.Listed(cursor.Generations[0].Id, outcome.Jobs.Kind, outcome.Stamp), outcome.Jobs.First, entry =>
                entry.Stamp == outcome.Stamp
            );

    /// <summary>Returns the first cancellation of a delayed message that applies to a group.</summary>
    public EndEntry? FindCancellation(GroupCursor cursor, Offset id) =>
        Read(JobKeys.CancelledDelay(id, long.MaxValue), 0, entries =>
            entries.Select(EndEntry.Read).LastOrDefault(one => ValidEnd(cursor, one) > id)
        );

    /// <summary>Returns up to a number of a group's unexpired entries, from a stamp on, newest first.</summary>
    public List<EndEntry> List(GroupCursor cursor, JobEndKind kind, long stamp, int count)
    {
        long oldest = JobKeys.StampOf(new UnixMillis(now.Value - loop.Topic.JobHistoryMillis));
        return
        [
            .. cursor
                .Generations.Take(1)
                .Select(static one => one.Id)
                .Append(JobKeys.AllGroups)
                .SelectMany(list =>
                    Read(JobKeys.Listed(list, kind, stamp), -oldest, entries => entries.Take(count).Select(EndEntry.Read).ToList())
                )
                .OrderByDescending(static one => one.Stamp)
                .Take(count),
        ];
    }

    /// <summary>Returns the offset from which an entry does not apply to a group.</summary>
    public static Offset ValidEnd(GroupCursor cursor, EndEntry entry) =>
        entry.Generation == JobKeys.AllGroups
            ? entry.Jobs.End
            : Offset.Min(entry.Jobs.End, cursor.Generations.FirstOrDefault(one => one.Id == entry.Generation).Below);

    /// <summary>Finds the first entry at or after a key. Only files whose horizon has reached the job's offset can have it.</summary>
    private EndEntry? FindEnd(PendingKey key, Offset job, Func<EndEntry, bool> isMatch)
    {
        PendingKey after = key with { Second = key.Second - 1 };
        PendingEntry? found = state.Jobs.Entries.After(after).Take(1).Where(Matches).Cast<PendingEntry?>().FirstOrDefault()
            ?? loop.PendingFilesOf(JobHistoryPart.SectionNumber)!.FindAfter(after, horizon => horizon.Second >= job.Value, Matches);
        return found is { } entry ? EndEntry.Read(entry) : null;

        bool Matches(PendingEntry one) => one.Key.First == key.First && isMatch(EndEntry.Read(one));
    }

    /// <summary>A restore can rename the group of a redriven message, but copies the history unchanged.</summary>
    private IdEntry WithCurrentTarget(IdEntry entry) =>
        entry.Target != 0
        && state.Cursors.All.Any(static cursor => cursor.Value.Generations.Any(static one => one.IsRestored))
        && loop.Reader.ReadTarget(entry.Offset) is { } stored
            ? entry with
            {
                Target = IdEntry.HashOfGroup(loop.Retention.Readers.RecipientOf(stored)),
            }
            : entry;

    private bool IsPastDue(IdEntry delayed) => delayed.DueAt.Value < state.Schedule.Delivered.First;

    /// <summary>Reads the entries from a key up to the key with another second number.</summary>
    private T Read<T>(PendingKey first, long last, Func<IEnumerable<PendingEntry>, T> use)
    {
        (PendingKey after, PendingKey upTo) = (first with { Second = first.Second - 1 }, first with { Second = last });
        IEnumerable<PendingEntry> inMemory = state.Jobs.Entries.After(after).TakeWhile(entry => entry.Key <= upTo);
        return loop.PendingFilesOf(JobHistoryPart.SectionNumber)!.Read(after, upTo, inFiles => use(PendingMerge.Of([inMemory, inFiles])));
    }
}
