using GoQueue.Core;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>Finds out whether the cluster that owns a location is still running, by watching its heartbeats and backups. Only reads.</summary>
internal sealed class OwnerActivity(BackupServices services, BackupStore store, CancellationToken cancellationToken)
{
    private const int MissedHeartbeats = 3;

    private static readonly TimeSpan Slack = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Poll = TimeSpan.FromSeconds(1);

    /// <summary>The clocks of the two clusters may differ by this much.</summary>
    private static readonly TimeSpan MaxSkew = TimeSpan.FromMinutes(5);

    public static async Task<Heartbeat?> ReadAsync(BackupStore store, Generation owner, CancellationToken cancellationToken) =>
        Heartbeat.Read((await store.InspectAsync(Generation.Root + owner, Heartbeat.MaxBytes, static _ => true, cancellationToken)).Bytes);

    /// <summary>Returns immediately if the owner has been silent for minutes. Otherwise waits until it writes or misses three heartbeats.</summary>
    public async Task<bool> IsRunningAsync(Generation owner)
    {
        (Heartbeat? heartbeat, CutName? cut) = await ObserveAsync(owner);

        // An owner of an earlier release writes only backups, probably at the interval that this cluster has.
        TimeSpan period = heartbeat?.Period ?? services.Interval;
        TimeSpan window = (MissedHeartbeats * period) + Slack;
        long lastWrite = Math.Max(heartbeat?.Time.Value ?? 0, cut?.Time.Value ?? 0);
        if (UnixMillis.From(services.Time).Value - lastWrite > (window + MaxSkew).TotalMilliseconds)
        {
            return false;
        }

        for (long started = services.Time.GetTimestamp(); services.Time.GetElapsedTime(started) < window; )
        {
            await Task.Delay(Poll, services.Time, cancellationToken);
            if (await ObserveAsync(owner) != (heartbeat, cut))
            {
                return true;
            }
        }

        return false;
    }

    private async Task<(Heartbeat?, CutName?)> ObserveAsync(Generation owner) =>
        (await ReadAsync(store, owner, cancellationToken), (await store.ListCutsAsync(owner, cancellationToken)).LastOrDefault());
}
