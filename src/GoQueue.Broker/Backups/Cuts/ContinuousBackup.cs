using GoQueue.Broker.Delayed;
using GoQueue.Core;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>Backs up the cluster to the tiering store once per interval, while this node is the controller.</summary>
internal sealed class ContinuousBackup
{
    private static readonly TimeSpan LongestTick = TimeSpan.FromSeconds(1);

    private readonly BackupServices services;
    private readonly StripedLocks writing = new();
    private bool checksReusedParts = true;
    private long protectedAt = -1; // the time of the newest backup, or of the first attempt; -1 while this node is not responsible
    private long failures;

    public ContinuousBackup(BackupServices services)
    {
        this.services = services;
        BrokerMetrics metrics = services.Environment.Metrics;
        metrics.Observe(
            "goqueue.backup.age",
            "s",
            "Age of the newest continuous backup. Only the controller reports more than 0.",
            AgeSeconds
        );
        metrics.Observe("goqueue.backup.interval", "s", "Time between continuous backups; 0 if they are disabled.", () =>
            (long)Math.Ceiling(Interval.TotalSeconds)
        );
        metrics.ObserveCount("goqueue.backup.failures", "Continuous backups that failed.", () => Volatile.Read(ref failures));
    }

    public TimeSpan Interval =>
        services.Environment is { ObjectStore: not null, Backup: { } options }
            ? TimeSpan.FromTicks(Math.Min(options.Interval.Ticks, services.Options.Tiering.Interval.Ticks))
            : TimeSpan.Zero;

    /// <summary>Why the last backup failed; null after a success.</summary>
    public string? Failure { get; private set; }

    /// <summary>A new cluster may be waiting for its restore, so it neither claims the store nor reports a conflict.</summary>
    private bool IsResponsible => services.IsController && services.Metadata.Image is { TopicCount: > 0 } or { Backup: not null };

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using PeriodicTimer timer = new(Interval < LongestTick ? Interval : LongestTick, services.Time);
        long? attempted = null;
        while (await timer.WaitForNextTickAsync(cancellationToken))
        {
            if (!IsResponsible)
            {
                (attempted, Failure, checksReusedParts) = (null, null, true);
                Volatile.Write(ref protectedAt, -1);
            }
            else if (services.Metadata.Image.Backup is { IsRestoring: true })
            {
                (attempted, Failure) = (null, CutWriter.Restoring.Detail);
                Interlocked.CompareExchange(ref protectedAt, UnixMillis.From(services.Time).Value, -1);
            }
            else if (attempted is null || services.Time.GetElapsedTime(attempted.Value) >= Interval)
            {
                attempted = services.Time.GetTimestamp();
                await BackupSteps.CatchAsync(() => BackUpAsync(new BackupProgress(), cancellationToken));
            }
        }
    }

    public async Task<BackupReport> BackUpAsync(BackupProgress progress, CancellationToken cancellationToken)
    {
        BackupStore store = services.Locations.Resolve(string.Empty).OrThrow();
        using IDisposable entered = await writing.EnterAsync([0u]);
        try
        {
            await LoadAgeAsync(store, cancellationToken);
            (CutName name, CutManifest manifest) = await new CutWriter(services, store, progress, cancellationToken).WriteAsync(
                checksReusedParts
            );
            Volatile.Write(ref protectedAt, name.Time.Value);
            if (Failure is not null)
            {
                BackupLog.BackupsResumed(services.Environment.Logger, name.Id);
            }

            Failure = null;
            await CollectAsync(store, name, cancellationToken);
            return BackupReport.Of(store, name, manifest);
        }
        catch (BackupException failure)
        {
            Interlocked.Increment(ref failures);
            if (Failure is null)
            {
                BackupLog.BackupFailed(services.Environment.Logger, failure.Message);
            }

            Failure = failure.Message;
            throw;
        }
    }

    /// <summary>Keeps a change of controller from resetting the age.</summary>
    private async Task LoadAgeAsync(BackupStore store, CancellationToken cancellationToken)
    {
        if (
            Interlocked.CompareExchange(ref protectedAt, UnixMillis.From(services.Time).Value, -1) < 0
            && Array.FindLast(await store.ListCutsAsync(cancellationToken), cut =>
                cut.Generation.Owner == services.Metadata.Image.Backup?.Owner
            )
                is { } newest
        )
        {
            Volatile.Write(ref protectedAt, newest.Time.Value);
        }
    }

    private async Task CollectAsync(BackupStore store, CutName newest, CancellationToken cancellationToken)
    {
        try
        {
            checksReusedParts = await CutCollector.CollectAsync(store, newest, services.Options.Tiering.DeleteDelay, cancellationToken);
        }
        catch (BackupException failure)
        {
            BackupLog.CollectionFailed(services.Environment.Logger, failure.Message);
        }
    }

    private long AgeSeconds() =>
        Interval > TimeSpan.Zero && services.IsController && Volatile.Read(ref protectedAt) is >= 0 and long time
            ? Math.Max(0, UnixMillis.From(services.Time).Value - time) / 1000
            : 0;
}
