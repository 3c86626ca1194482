using GoQueue.Core;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>
/// Finds out whether the cluster that owns a location is still running, by watching its heartbeats and backups. Only reads.
/// </summary>
internal sealed class OwnerActivity(BackupServices services, BackupStore store, CancellationToken cancellationToken)
{
    private const int MissedHeartbeats = 3;

    private static readonly TimeSpan Slack = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Poll = TimeSpan.FromSeconds(1);

    /// <summary>The clocks of the two clusters may differ by this much.</summary>
    private static readonly TimeSpan MaxSkew = TimeSpan.FromMinutes(5);

    private Signs? seen;

    /// <summary>
    /// Returns immediately if the owner has been silent for minutes. Otherwise waits until it writes or misses three heartbeats.
    /// </summary>
    public async Task<bool> IsRunningAsync()
    {
        Signs signs = seen = await ObserveAsync();

        TimeSpan period = signs.Period ?? await ReadIntervalAsync(signs.Cut);
        TimeSpan window = (MissedHeartbeats * period) + Slack;
        long lastWrite = Math.Max(signs.HeartbeatAt?.Value ?? 0, signs.Cut?.Time.Value ?? 0);
        if (UnixMillis.From(services.Time).Value - lastWrite > (window + MaxSkew).TotalMilliseconds)
        {
            return false;
        }

        for (long started = services.Time.GetTimestamp(); services.Time.GetElapsedTime(started) < window; )
        {
            await Task.Delay(Poll, services.Time, cancellationToken);
            if (await HasWrittenAsync())
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>
    /// Returns whether any cluster has written since <see cref="IsRunningAsync"/> was called; false if it was not called.
    /// </summary>
    public async Task<bool> HasWrittenAsync() => seen is not null && await ObserveAsync() != seen;

    /// <summary>A standby writes only backups. So does an earlier release, probably at the interval that this cluster has.</summary>
    private async Task<TimeSpan> ReadIntervalAsync(CutName? cut) =>
        cut is not null
        && await BackupSteps.CatchAsync(() => store.ReadAsync(cut, cancellationToken)) is { IsOk: true, Value.Details: { } details }
            ? details.Interval
            : services.Interval;

    private async Task<Signs> ObserveAsync()
    {
        Generation owner = (await store.ListGenerationsAsync(cancellationToken)).LastOrDefault();
        CutName[] cuts = await new RecentCuts(store, owner, cancellationToken).ListAsync(seen?.Cut);
        Heartbeat? heartbeat = await new HeartbeatObjects(store, owner, cancellationToken).ReadAsync();
        return new Signs(owner, heartbeat?.Time, heartbeat?.Period, cuts.LastOrDefault());
    }

    private sealed record Signs(Generation Owner, UnixMillis? HeartbeatAt, TimeSpan? Period, CutName? Cut);
}
