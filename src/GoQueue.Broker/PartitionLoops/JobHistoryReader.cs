using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata;
using GoQueue.Partitions;
using GoQueue.Partitions.Cursors;
using GoQueue.Partitions.Jobs;
using GoQueue.Partitions.Pending;
using GoQueue.Partitions.Schedule;
using GoQueue.Partitions.Transactions;
using GoQueue.Storage.Directories;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>Reads the job history from memory and from its files (ADR 0093). Use an instance for one call on the partition loop.</summary>
internal sealed class JobHistoryReader(PartitionLoop loop, PartitionState state, UnixMillis now, bool readsFiles = true)
{
    /// <summary>The latest jobs of one id that a search examines in any state. A retried publish is recognized among these.</summary>
    private const int MaxLatest = 1000;

    /// <summary>The entries that one seek reads. They fill one block of a file.</summary>
    private const int EntriesPerSeek = 64;

    public PartitionLoop Loop => loop;

    public PartitionState State => state;

    public UnixMillis Now => now;

    /// <summary>A reader of the newest ids, which are in no file yet.</summary>
    public JobHistoryReader InMemory => new(loop, state, now, readsFiles: false);

    public MetadataImage Image => loop.Retention.Readers.Image;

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

    /// <summary>Returns whether retention has deleted or released a message.</summary>
    public bool IsDeleted(Offset offset) => offset < loop.LogStart || state.Cursors.Released.Contains(offset);

    public bool HasExpired(EndEntry entry) => !entry.EndedAt.IsNone && now.Value - entry.EndedAt.Value > loop.Topic.JobHistoryMillis;

    /// <summary>Returns the latest messages with an id and all its pending delayed messages, newest first.</summary>
    public List<IdEntry> FindLatest(IdHash id, int max = MaxLatest, Func<IdEntry, bool>? isStoredMatch = null)
    {
        List<IdEntry> found = ReadStored(id, new OffsetRange(Offset.Zero, new Offset(long.MaxValue)), entries =>
            (isStoredMatch is null ? entries : entries.Where(isStoredMatch)).Take(max)
        );
        if (state.Jobs.HasDelays)
        {
            int due = 0;
            found.AddRange(ReadDelayed(id, entries => entries.TakeWhile(one => !IsPastDue(one) || ++due <= max)));
            found.Sort(static (one, other) => other.Offset.CompareTo(one.Offset));
        }

        return found;
    }

    /// <summary>Like <see cref="FindLatest"/>, without the messages of transactions, which include the redriven runs.</summary>
    public List<IdEntry> FindPublished(IdHash id, int max) => FindLatest(id, max, static one => one.Transaction.IsNone);

    /// <summary>Returns the copies of a replacing run or a replaced delayed message, newest first. Empty for any other run.</summary>
    public List<IdEntry> FindRun(IdHash id, long token) =>
        ReadRuns(id, token, new OffsetRange(Offset.Zero, new Offset(long.MaxValue))).FindAll(one => one.Token == token);

    /// <summary>Returns the replaced delayed message at an offset, if it has this id.</summary>
    public List<IdEntry> FindReplaced(IdHash id, Offset offset) => ReadRuns(id, id.Low, new OffsetRange(offset, offset.Next));

    /// <summary>Continues a result of <see cref="FindLatest"/> with the older messages that are not settled.</summary>
    /// <param name="lastUnsettledBelow">See <see cref="GroupCursor.LastUnsettledBelow"/>.</param>
    public IEnumerable<IdEntry> WithUnsettled(IdHash id, List<IdEntry> latest, Func<Offset, Offset> lastUnsettledBelow) =>
        latest.Count(static one => !one.IsDelayed) < MaxLatest
            ? latest
            : latest.Concat(FindUnsettled(id, latest.FindLast(static one => !one.IsDelayed).Offset, lastUnsettledBelow));

    /// <summary>Returns the unsettled messages with an id below an offset, newest first. It seeks past the settled ranges.</summary>
    public IEnumerable<IdEntry> FindUnsettled(IdHash id, Offset end, Func<Offset, Offset> lastUnsettledBelow)
    {
        while (lastUnsettledBelow(end) is { IsNone: false } last)
        {
            List<IdEntry> some = ReadStored(id, new OffsetRange(Offset.Zero, last.Next), static entries => entries.Take(EntriesPerSeek));
            foreach (IdEntry entry in some.Where(one => lastUnsettledBelow(one.Offset.Next) == one.Offset))
            {
                yield return entry;
            }

            if (some.Count < EntriesPerSeek || some[^1].Offset < loop.LogStart)
            {
                break;
            }

            end = some[^1].Offset;
        }
    }

    /// <summary>Returns the newest matching message with an id in a range, or else a delayed one. It examines every newer one.</summary>
    public List<IdEntry> FindNewest(IdHash id, OffsetRange range, Func<IdEntry, bool> isMatch) =>
        ReadStored(id, range, entries => entries.Where(isMatch).Take(1)) is [_] stored
            ? stored
            : ReadDelayed(id, entries => entries.Where(one => range.First <= one.Offset && one.Offset < range.End && isMatch(one)).Take(1));

    /// <summary>Returns whether a delayed message is neither due nor cancelled for the whole topic.</summary>
    public bool IsScheduled(IdEntry delayed) => FindScheduled(delayed) is not null;

    /// <summary>Returns the schedule's entry by offset for a pending delayed message, or null.</summary>
    public PendingEntry? FindScheduled(IdEntry delayed)
    {
        PendingKey after = ScheduleKeys.ById(delayed.Offset, new UnixMillis(-1));
        PendingKey upTo = after with { Second = long.MaxValue };
        PendingEntries newest = state.Schedule.Entries;
        return IsPastDue(delayed) ? null : Find([]) ?? loop.ScheduleFiles.Read(after, upTo, Find, newest.FreezeLimits());

        PendingEntry? Find(IEnumerable<PendingEntry> inFiles) =>
            PendingMerge
                .Of([newest.Between(after, upTo), inFiles])
                .Where(one => !one.IsRemoved && new PendingKey(one.Key.Second, delayed.Offset.Value) > state.Schedule.Delivered)
                .Cast<PendingEntry?>()
                .FirstOrDefault();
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
    /// <remarks>A reset does not replay a released message, which therefore keeps its outcome.</remarks>
    public EndEntry? FindOutcome(GroupCursor cursor, Offset offset) =>
        Enumerable
            .Reverse(cursor.Generations)
            .Where(one => one.From <= offset && (offset < one.Below || state.Cursors.Released.Contains(offset)) && cursor.IsSettled(offset))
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

    private List<IdEntry> ReadStored(IdHash id, OffsetRange range, Func<IEnumerable<IdEntry>, IEnumerable<IdEntry>> select) =>
        Read(JobKeys.Id(id, new Offset(range.End.Value - 1)), JobKeys.Id(id, range.First).Second, entries =>
            select(entries.Select(IdEntry.Read).Where(one => one.Check == id.High).Select(WithCurrentTarget)).ToList()
        );

    private List<IdEntry> ReadRuns(IdHash id, long subject, OffsetRange range) =>
        Read(JobKeys.Run(subject, range.First), range.End.Value - 1, entries =>
            entries.Select(IdEntry.Read).Where(one => one.Check == id.High).Select(WithCurrentTarget).Reverse().ToList()
        );

    /// <summary>Reads from the latest due time on. A rescheduled message has an entry for each of its times.</summary>
    private List<IdEntry> ReadDelayed(IdHash id, Func<IEnumerable<IdEntry>, IEnumerable<IdEntry>> select) =>
        Read(JobKeys.DelayedId(id, UnixMillis.None, Offset.Zero) with { Second = -long.MaxValue }, long.MaxValue, entries =>
            select(entries.Where(static one => !one.IsRemoved).Select(IdEntry.Read).Where(one => one.Check == id.High))
                .DistinctBy(static one => one.Offset)
                .ToList()
        );

    /// <summary>Reads the entries from a key up to the key with another second number.</summary>
    private T Read<T>(PendingKey first, long last, Func<IEnumerable<PendingEntry>, T> use)
    {
        (PendingKey after, PendingKey upTo) = (first with { Second = first.Second - 1 }, first with { Second = last });
        IEnumerable<PendingEntry> inMemory = state.Jobs.Entries.After(after).TakeWhile(entry => entry.Key <= upTo);
        return !readsFiles
            ? use(inMemory)
            : loop.PendingFilesOf(JobHistoryPart.SectionNumber)!.Read(after, upTo, inFiles => use(PendingMerge.Of([inMemory, inFiles])));
    }
}
