using GoQueue.Metadata.Backups;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>
/// Decides when retention runs in the tiering store, and how far back it lists. Most passes cover only the backups since the previous
/// pass. A full pass becomes rarer as the history grows, and does not delay the backups. One caller at a time may start a pass.
/// </summary>
/// <param name="update">Changes the controller's findings, and returns them.</param>
/// <param name="suspect">Called if the store lacks a part.</param>
internal sealed class RetentionPasses(BackupServices services, Func<Func<BackupHealth, BackupHealth>, BackupHealth> update, Action suspect)
{
    /// <summary>A full pass is due when this fraction of the history is newer than the previous one.</summary>
    private const int HistoryDivisor = 8;

    private static readonly TimeSpan LongestFullPassInterval = TimeSpan.FromHours(6);

    /// <summary>Within this time after a pass, the next one waits for a larger batch.</summary>
    private static readonly TimeSpan BatchTime = TimeSpan.FromMinutes(1);

    private (long Term, Generation Generation) scope;
    private (long Number, long At)? lastFull;
    private long lastPassAt;
    private long collectedUpTo;
    private CutName[] earlier = []; // of other generations
    private int readers;

    /// <summary>The current or the last pass. It never fails.</summary>
    public Task Running { get; private set; } = Task.CompletedTask;

    /// <summary>Whether a full pass has deleted parts since this flag was cleared.</summary>
    public bool HasSwept { get; set; }

    /// <summary>Counts the jobs that read backups. Retention waits for them. Thread-safe.</summary>
    public void AddReaders(int count) => Interlocked.Add(ref readers, count);

    /// <summary>Runs a pass after a backup, if one is due. Waits for it, unless it lists a long history.</summary>
    /// <param name="isRoutine">False if an operator has requested the backup.</param>
    public async Task RunAsync(BackupStore store, CutName newest, bool isRoutine, CancellationToken cancellationToken)
    {
        if (!Running.IsCompleted || Volatile.Read(ref readers) > 0)
        {
            return;
        }

        long term = services.Term;
        ClusterRole role = services.Role;
        if (scope != (term, newest.Generation))
        {
            scope = (term, newest.Generation);
            lastFull = null;
            collectedUpTo = newest.Number - 1;
            earlier = [];
        }

        CutCollector collector = new(services, store, cancellationToken)
        {
            IsMirror = role.IsStandby,
            MayCollect = () => Volatile.Read(ref readers) == 0 && services.IsController && services.Term == term && services.Role == role,
        };
        CutName[] own = [.. update(static health => health).Listed.Where(cut => Precedes(cut, newest)), newest];
        bool isForced = lastFull is null || !(isRoutine || newest.HasLongHistory);
        bool isFull =
            isForced
            || newest.Number - lastFull!.Value.Number >= newest.Number / HistoryDivisor
            || services.Time.GetElapsedTime(lastFull.Value.At) >= LongestFullPassInterval;
        int expired = collector
            .FindExpired([.. earlier, .. own])
            .Count(cut => isFull || (cut.Generation == newest.Generation && cut.Number > collectedUpTo));
        if (!isForced && expired * (services.Time.GetElapsedTime(lastPassAt) < BatchTime ? 4 : 10) < own.Length)
        {
            return;
        }

        lastPassAt = services.Time.GetTimestamp();
        lastFull = isFull ? (newest.Number, lastPassAt) : lastFull;
        Running = CollectAsync(collector, [.. earlier, .. own], isFull, cancellationToken);
        if (isFull && newest.HasLongHistory)
        {
            services.Environment.Tasks.Observe(Running, "deleting expired backups");
        }
        else
        {
            await Running;
        }
    }

    private static bool Precedes(CutName cut, CutName newest) => cut.Generation == newest.Generation && cut.Number < newest.Number;

    private async Task CollectAsync(CutCollector collector, CutName[] known, bool isFull, CancellationToken cancellationToken)
    {
        CutName newest = known[^1];
        try
        {
            if (
                await (isFull ? collector.CollectAsync(newest) : collector.CollectRecentAsync(known, collectedUpTo))
                is not var (kept, deleted)
            )
            {
                return;
            }

            earlier = Array.FindAll(kept, cut => cut.Generation != newest.Generation);
            long last = deleted.LastOrDefault(cut => Precedes(cut, newest))?.Number ?? 0;
            collectedUpTo = Math.Max(last, isFull ? newest.Number - (2 * DeletionPolicy.RecentBackups) : collectedUpTo);
            HasSwept |= isFull && deleted.Length > 0;
            update(health => health.WithListed(kept, newest) with { CollectionFailure = null });
            if (collector.HasFoundLoss)
            {
                suspect();
            }
        }
        catch (BackupException failure)
        {
            BackupLog.CollectionFailed(services.Environment.Logger, failure.Message);
            update(health => health with { CollectionFailure = failure.Message });
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // The next pass continues.
        }
    }
}
