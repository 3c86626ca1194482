using GoQueue.Broker.Backups.Cuts;
using GoQueue.Core;
using GoQueue.Core.Scheduling;

namespace GoQueue.Broker.Backups.Standby;

/// <summary>Copies what the source still offers before a promotion, and reports the progress. Throws <see cref="BackupException"/>.</summary>
internal sealed class LastCopy(BackupServices services, BackupMirror mirror, BackupProgress progress, CancellationToken cancellationToken)
{
    /// <summary>A primary that still runs writes more backups during a copy.</summary>
    private const int MaxRounds = 3;

    /// <summary>A source that does not list its backups within this time is lost.</summary>
    private static readonly TimeSpan ListingTime = TimeSpan.FromSeconds(5);

    /// <summary>A forced copy fails if no object arrives for this long.</summary>
    private static readonly TimeSpan StallTime = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan Tick = TimeSpan.FromSeconds(1);

    /// <summary>Why the source could not be listed; null if it could.</summary>
    public string? Unreachable { get; private set; }

    /// <summary>Returns why a source that responds can have backups that the standby lacks, or null.</summary>
    /// <param name="copied">The newest backup in the standby's store, or null.</param>
    public async Task<string?> CatchUpAsync(CutName? copied)
    {
        for (int round = 0; round < MaxRounds; round++)
        {
            bool hasResponded = false;
            Result<CutName[]> listed = await WatchAsync<CutName[]>(
                async token => await mirror.FindNewestAsync(() => hasResponded = true, token) is { } found ? [found] : [],
                () => hasResponded && round == 0 ? StallTime : ListingTime
            );
            if (!listed.IsOk && hasResponded && round == 0)
            {
                return $"responds, but its backups cannot be listed: {listed.Error.Detail}";
            }

            Unreachable = listed.IsOk ? null : listed.Error.Detail;
            if (listed is not { IsOk: true, Value: [var newest] } || (round > 0 && !newest.Follows(copied)))
            {
                break;
            }

            // The first round also repeats the erasures.
            Result<StoredCut> copy = await CopyAsync(newest.Follows(copied) ? StallTime : ListingTime);
            if (!copy.IsOk)
            {
                return mirror.IsPrimaryReplaced || !newest.Follows(mirror.Newest?.Name) || !newest.Follows(copied)
                    ? null
                    : $"has the newer backup {newest.Id} of {StoredCut.Format(newest.Time)}, whose copy failed: {copy.Error.Detail}";
            }

            copied = copy.Value.Name;
        }

        return null;
    }

    public Task<Result<StoredCut>> CopyAsync(TimeSpan stallTime) =>
        WatchAsync(token => mirror.UpdateAsync(isRoutine: false, token), () => stallTime);

    /// <summary>Runs a step until the mirror has copied nothing for a time.</summary>
    private async Task<Result<T>> WatchAsync<T>(Func<CancellationToken, Task<T>> step, Func<TimeSpan> stallTime)
    {
        using CancellationTokenSource ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task<Result<T>> running = BackupSteps.CatchAsync(() => step(ending.Token));
        long before = mirror.CopiedBytes;
        TimeSpan stalled = TimeSpan.Zero;
        try
        {
            for (long bytes = before; stalled < stallTime(); bytes = mirror.CopiedBytes)
            {
                try
                {
                    return await running.WithinAsync(Tick, services.Time, cancellationToken);
                }
                catch (TimeoutException)
                {
                    stalled = mirror.CopiedBytes == bytes ? stalled + Tick : TimeSpan.Zero;
                    progress.Copying = new BackupReport
                    {
                        Url = services.Role.Source,
                        Backup = mirror.Target?.Id ?? string.Empty,
                        LocalBytes = mirror.CopiedBytes - before,
                    };
                }
            }

            return new Error(ErrorCode.ObjectStoreUnavailable, $"no request has succeeded for {(int)stalled.TotalSeconds} s");
        }
        finally
        {
            progress.Copying = null;
            ending.Cancel();
        }
    }
}
