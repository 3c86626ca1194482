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

    /// <summary>Returns the newest backup of a source that responds, with the error, if it could not be copied.</summary>
    /// <param name="copied">The newest backup in the standby's store, or null.</param>
    public async Task<(CutName Left, Error Error)?> CatchUpAsync(CutName? copied)
    {
        for (int round = 0; round < MaxRounds; round++)
        {
            Result<CutName[]> listed = await WatchAsync<CutName[]>(
                async token => await mirror.FindNewestAsync(token) is { } found ? [found] : [],
                ListingTime
            );
            Unreachable = listed.IsOk ? null : listed.Error.Detail;
            if (listed is not { IsOk: true, Value: [var newest] } || !newest.Follows(copied))
            {
                break;
            }

            Result<StoredCut> copy = await CopyAsync(StallTime);
            if (!copy.IsOk)
            {
                return mirror.IsPrimaryReplaced ? null : (newest, copy.Error);
            }

            copied = copy.Value.Name;
        }

        return null;
    }

    public Task<Result<StoredCut>> CopyAsync(TimeSpan stallTime) =>
        WatchAsync(token => mirror.UpdateAsync(isRoutine: false, token), stallTime);

    /// <summary>Runs a step until the mirror has copied nothing for a time.</summary>
    private async Task<Result<T>> WatchAsync<T>(Func<CancellationToken, Task<T>> step, TimeSpan stallTime)
    {
        using CancellationTokenSource ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task<Result<T>> running = BackupSteps.CatchAsync(() => step(ending.Token));
        (long before, TimeSpan stalled) = (mirror.CopiedBytes, TimeSpan.Zero);
        try
        {
            for (long bytes = before; stalled < stallTime; bytes = mirror.CopiedBytes)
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

            return new Error(ErrorCode.ObjectStoreUnavailable, $"nothing has arrived for {(int)stallTime.TotalSeconds} s");
        }
        finally
        {
            progress.Copying = null;
            ending.Cancel();
        }
    }
}
