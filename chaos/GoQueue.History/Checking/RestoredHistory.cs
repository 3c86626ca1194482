using GoQueue.History.Events;

namespace GoQueue.History.Checking;

/// <summary>Derives the history that a cluster must satisfy after it was restored from a backup.</summary>
public static class RestoredHistory
{
    /// <summary>
    /// Keeps the writes to the original cluster and the final reads of the restored cluster. A write that succeeded after the backup's time
    /// gets an unknown outcome: it may be missing, but it must not be torn or duplicated.
    /// </summary>
    /// <param name="backupTime">On the clock of <see cref="HistoryEvent.Time"/>.</param>
    public static IEnumerable<HistoryEvent> Of(IReadOnlyList<HistoryEvent> events, long backupTime)
    {
        Dictionary<int, int> renumbered = [];
        int lastProcess = events.Select(static one => one.Process).DefaultIfEmpty().Max();
        long index = 0;
        foreach (
            HistoryEvent next in events.Where(static one => one.Operation is Operation.Send or Operation.Transaction or Operation.FinalRead)
        )
        {
            bool mayBeLost = next.Type == EventType.Ok && next.Operation != Operation.FinalRead && next.Time >= backupTime;
            yield return next with
            {
                Index = index++,
                Process = renumbered.GetValueOrDefault(next.Process, next.Process),
                Type = mayBeLost ? EventType.Info : next.Type,
            };
            if (mayBeLost)
            {
                renumbered[next.Process] = ++lastProcess; // a process number is not reused after an unknown outcome
            }
        }
    }
}
