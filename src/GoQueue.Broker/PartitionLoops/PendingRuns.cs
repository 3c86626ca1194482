using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Core.Records;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Tenants;
using GoQueue.Partitions.Cursors;
using GoQueue.Partitions.Jobs;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>Decides which jobs of an id are pending in a partition, and in which groups. Use an instance for one call on its loop.</summary>
internal sealed class PendingRuns(JobHistoryReader history)
{
    private List<TopicReader> Readers =>
        field ??= history.Loop.Retention.Backlogs.FindReaders().FindAll(static one => one.Group is { Settings: not { IsObserver: true } });

    /// <summary>The groups that must end a job. Without any, a job is pending while its message exists.</summary>
    public List<TopicReader> Deciding =>
        field ??= DecidingOf(Readers) is [_, ..] groups ? groups : [new(null, GroupCursor.At(Offset.Zero), IsDeclared: false)];

    /// <summary>Returns the pending jobs of an id, newest first, each with a group that has not ended it.</summary>
    /// <param name="latest">The result of <see cref="JobHistoryReader.FindLatest"/>.</param>
    /// <param name="blocksNewRun">Whether to omit the jobs that have ended for the application, which a new run follows.</param>
    public IEnumerable<(IdEntry Run, TopicReader Group)> Find(IdHash id, List<IdEntry> latest, bool blocksNewRun = false)
    {
        bool omitsEnded = blocksNewRun && history.Image.Level >= FeatureLevel.ReplacedRuns;
        List<TopicReader> groups = [.. Deciding];
        foreach (IdEntry run in history.WithUnsettled(id, latest, end => groups.Max(one => one.Cursor.LastUnsettledBelow(end))))
        {
            for (int i = 0; i < groups.Count; i++)
            {
                if (!IsPending(run, groups[i]) || (omitsEnded && (run.IsRedriven || HasStopped(run, groups[i].Cursor))))
                {
                    continue;
                }

                if (!HadEndedBefore(run, groups[i]))
                {
                    yield return (run, groups[i]);
                    break;
                }

                if (groups.Count > 1)
                {
                    groups.RemoveAt(i--); // the earlier jobs are left to the other groups
                }
                else
                {
                    yield break;
                }
            }
        }
    }

    /// <summary>Returns the last earlier job of an id that one group has not ended, or None. Delayed messages do not count.</summary>
    public Offset FindPredecessor(IdHash id, Offset job, TopicReader group) =>
        history
            .FindUnsettled(id, job, group.Cursor.LastUnsettledBelow)
            .Where(one => IsPending(one, group) && group.Cursor.FailureOf(one.Offset) is not { Failures: >= FailedMessages.RejectionFlag })
            .Select(static one => one.Offset)
            .FirstOrDefault(Offset.None);

    /// <summary>Returns whether a job is cancelled while it runs, or waits only for its dead letter.</summary>
    public static bool HasStopped(IdEntry run, GroupCursor cursor) =>
        !run.IsDelayed && cursor.FailureOf(run.Offset) is { Kind: FailureKind.Cancelled } or { Failures: >= FailedMessages.RejectionFlag };

    /// <summary>Shared groups take precedence over exclusive ones, and then declared groups over the others.</summary>
    private static List<TopicReader> DecidingOf(List<TopicReader> readers)
    {
        int best = readers.Select(RankOf).DefaultIfEmpty().Min();
        return readers.FindAll(one => RankOf(one) == best);

        static int RankOf(TopicReader reader) => (reader.Group!.Type == GroupType.Shared ? 0 : 2) + (reader.IsDeclared ? 0 : 1);
    }

    /// <summary>Returns whether the groups that decided before a group was created had ended a job by then.</summary>
    private bool HadEndedBefore(IdEntry run, TopicReader newer)
    {
        if (newer.Group?.Created is not { } created || run.Timestamp > created)
        {
            return false;
        }

        List<TopicReader> older = DecidingOf(Readers.FindAll(one => one.Group!.Created < created));
        return older.Count > 0 && older.TrueForAll(group => !IsPending(run, group) && !(EndOf(run, group.Cursor)?.EndedAt > created));
    }

    private EndEntry? EndOf(IdEntry run, GroupCursor cursor) =>
        run.IsDelayed ? history.FindCancellation(cursor, run.Offset) : history.FindOutcome(cursor, run.Offset);

    public bool IsPending(IdEntry run, TopicReader reader)
    {
        Offset offset = run.Offset;
        if (run.IsDelayed)
        {
            return reader.Cursor.Purge?.Covers(offset) is not true && history.IsScheduled(run);
        }

        if (
            reader.Cursor.IsSettled(offset)
            || (reader.Group is { } named && !run.IsFor(IdEntry.HashOfGroup(TenantName.Unqualified(named.Name))))
            || history.IsAborted(run)
        )
        {
            return false;
        }

        // A job keeps running after its message has expired or was deleted.
        bool exists = !history.IsDeleted(offset) && (run.ExpiresAt == 0 || run.ExpiresAt > history.Now.Value);
        return exists
            || reader.Cursor.Leases.Any(lease => lease.Message == offset)
            || (
                reader.Group is { } group
                && Array.Exists(history.Loop.Retention.Holds.HeldBy(group.Id), held => held.First <= offset && offset < held.End)
            );
    }
}
