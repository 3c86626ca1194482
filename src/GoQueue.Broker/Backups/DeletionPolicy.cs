using GoQueue.Broker.Backups.Cuts;
using GoQueue.Core;

namespace GoQueue.Broker.Backups;

/// <summary>
/// Decides every automatic deletion of a backup or of one of its objects (ADR 0076). Pure: the callers gather the evidence
/// immediately before they ask, and delete nothing if they cannot get it.
/// </summary>
internal static class DeletionPolicy
{
    /// <summary>This many backups are kept without thinning, so that a backup on request is not replaced by the next one.</summary>
    public const int RecentBackups = 60;

    /// <summary>Returns the backups that retention no longer keeps.</summary>
    /// <param name="cuts">All listed backups, oldest first. The last one is the backup that this cluster has just written.</param>
    /// <param name="minimumAge">The newest backups are kept for at least this long.</param>
    /// <param name="ownsEarlier">Whether the cluster was restored from an earlier generation, and so continues its backups.</param>
    public static CutName[] ExpiredBackups(CutName[] cuts, BackupRetention retention, TimeSpan minimumAge, bool ownsEarlier)
    {
        Generation own = cuts[^1].Generation;
        TimeSpan[] ages = AgesOf(cuts, 2 * retention.Rules[^1].Step);
        TimeSpan recent = minimumAge > retention.Rules[0].Period ? minimumAge : retention.Rules[0].Period;
        CutName? newestComplete = Array.FindLast(cuts, static cut => !cut.IsIncomplete);
        CutName[] expired =
        [
            .. cuts.Where(
                (cut, i) =>
                    !cut.IsPinned
                    && cut != newestComplete
                    && (ownsEarlier || cut.Generation == own)
                    && i < cuts.Length - 2
                    && (i < cuts.Length - RecentBackups || ages[i] > recent)
                    && !retention.Rules.Any(rule => ages[i] <= rule.Period && Represents(cuts, i, rule.Step))
            ),
        ];
        Invariant.Check(!expired.Contains(cuts[^1]) && !expired.Contains(newestComplete), "the newest backup is never deleted");
        Invariant.Check(Array.TrueForAll(expired, cut => cut.Generation.Number <= own.Number), "later generations are never touched");
        return expired;
    }

    /// <summary>
    /// Returns whether an object below <see cref="BackupPart.Root"/> may be deleted. A cut reuses only parts of the preceding cut, which
    /// is kept, so an unused part that precedes the newest cut is also unused by a cut that another controller is still writing.
    /// </summary>
    /// <param name="used">The objects of all listed backups.</param>
    /// <param name="firstUnfinished">The lowest number of a cut that may still be written.</param>
    public static bool MayDeletePart(string key, IReadOnlySet<string> used, Generation own, long firstUnfinished, bool ownsEarlier) =>
        !used.Contains(key)
        && Generation.FromKey(key) is { } generation
        && (
            generation == own
                ? string.CompareOrdinal(key, BackupPart.PrefixOf(own, firstUnfinished)) < 0
                : ownsEarlier && generation.Number < own.Number
        );

    /// <summary>
    /// Ages count from the newest backup, and a long gap counts only in part, so that an outage or a clock jump expires little.
    /// </summary>
    private static TimeSpan[] AgesOf(CutName[] cuts, TimeSpan longestGap)
    {
        TimeSpan[] ages = new TimeSpan[cuts.Length];
        for (int i = cuts.Length - 2; i >= 0; i--)
        {
            long gap = Math.Clamp(cuts[i + 1].Time.Value - cuts[i].Time.Value, 0, (long)longestGap.TotalMilliseconds);
            ages[i] = ages[i + 1] + TimeSpan.FromMilliseconds(gap);
        }

        return ages;
    }

    /// <summary>A step keeps its first backup, its first complete backup, and the last backup before an outage or a restore.</summary>
    private static bool Represents(CutName[] cuts, int index, TimeSpan step)
    {
        long millis = (long)step.TotalMilliseconds;
        (CutName cut, CutName next) = (cuts[index], cuts[index + 1]);
        if (next.Generation != cut.Generation || (next.Number == cut.Number + 1 && next.Time.Value - cut.Time.Value > 2 * millis))
        {
            return true;
        }

        for (int i = index - 1; i >= 0 && cuts[i].Time.Value / millis == cut.Time.Value / millis; i--)
        {
            if (cut.IsIncomplete || !cuts[i].IsIncomplete)
            {
                return false;
            }
        }

        return true;
    }
}
