using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata.Backups;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>
/// Backs up the cluster to the tiering store once per interval and verifies the backups, while this node is the controller.
/// </summary>
internal sealed class ContinuousBackup
{
    /// <summary>A backup reads this many of the objects that it reuses, in turn.</summary>
    private const int SampledObjects = 2;

    /// <summary>Periodic backups skip their sample to stay within this download rate.</summary>
    private const int SampledBytesPerSecond = 32 << 10;

    /// <summary>A verification that failed or found damage in the newest backup is repeated after this many backup intervals.</summary>
    private const int RetryIntervals = 10;

    private static readonly TimeSpan LongestTick = TimeSpan.FromSeconds(1);

    private readonly BackupServices services;
    private readonly SemaphoreSlim writing = new(1, 1);
    private readonly Lock gate = new();
    private bool listsReusedParts = true;
    private bool hasCheckedRanges;
    private string sampledKey = string.Empty;
    private TimeSpan nextSampleAt = TimeSpan.MinValue;
    private (long Term, ClusterRole Role, CutName Name)? written; // null after a failure or a change to the store
    private long failures;
    private volatile bool isSuspect; // a backup has found damage, which earlier backups may share

    public ContinuousBackup(BackupServices services)
    {
        this.services = services;
        Retention = new RetentionPasses(services, Update, Suspect);
    }

    public RetentionPasses Retention { get; }

    public BackupHealth Health { get; private set; } = BackupHealth.Unknown;

    public long Failures => Volatile.Read(ref failures);

    private bool IsResponsible => services.IsController && (services.IsInUse || services.Role.IsStandby);

    private TimeSpan Tick => services.Interval < LongestTick ? services.Interval : LongestTick;

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using PeriodicTimer timer = new(Tick, services.Time);
        ClusterMode mode = services.Role.Mode;
        long? attempted = null;
        while (await timer.WaitForNextTickAsync(cancellationToken))
        {
            if (!IsResponsible)
            {
                (attempted, listsReusedParts) = (null, true);
                Update(static _ => BackupHealth.Unknown);
            }
            else if (services.Role.IsStandby)
            {
                attempted = null; // a standby copies the backups of its primary
            }
            else if (services.Metadata.Image.Backup is { IsRestoring: true })
            {
                attempted = null;
                Update(health => Started(health) with { Failure = CutWriter.Restoring.Detail });
            }
            else if (
                (
                    attempted is null
                    || mode != services.Role.Mode
                    || services.Time.GetElapsedTime(attempted.Value) + (Tick / 2) >= services.Interval
                ) && await services.ConfirmControllerAsync(cancellationToken)
            )
            {
                (attempted, mode) = (services.Time.GetTimestamp(), services.Role.Mode);
                BackupJobRequest request = new(BackupJobKind.Create, string.Empty)
                {
                    AllowsPartial =
                        services is { Level: >= FeatureLevel.BackupOptions, Environment.Backup.SkipsUnavailable: true }
                        && Health is { Failure: not null } or { Outdated.Length: > 0 },
                };
                await BackupSteps.CatchAsync(() => BackUpAsync(request, new BackupProgress(), isRoutine: true, cancellationToken));
            }
        }
    }

    /// <summary>Verifies all continuous backups once per verification interval, at a limited rate.</summary>
    public async Task VerifyAsync(CancellationToken cancellationToken)
    {
        BackupOptions options = services.Environment.Backup!;
        using PeriodicTimer timer = new(Tick, services.Time);
        long? attempted = null;
        while (await timer.WaitForNextTickAsync(cancellationToken))
        {
            BackupHealth health = Health;
            bool isDue =
                isSuspect
                || health.Damage.Length > 0
                || UnixMillis.From(services.Time).Value - health.VerifiedAt.Value >= options.VerifyInterval.TotalMilliseconds;
            bool isWaiting = attempted is { } last && services.Time.GetElapsedTime(last) < RetryIntervals * services.Interval;
            if (!IsResponsible || health is not { Failure: null, CompleteAt.Value: > 0 } || !isDue || isWaiting)
            {
                continue;
            }

            isSuspect = false;
            BackupStore store = services.Locations.Resolve(string.Empty).OrThrow();
            BackupVerifier verifier = new(services, store, cancellationToken)
            {
                BytesPerSecond = options.VerifyBytesPerSecond,
                Repairs = services.Level >= FeatureLevel.Repairs && !services.Role.IsStandby,
            };
            Result<BackupAudit> audit = await BackupSteps.CatchAsync(async () =>
                await BackupAudit.RunAsync(verifier, store, await store.ListCutsAsync(cancellationToken), null, cancellationToken)
            );
            attempted = services.Time.GetTimestamp();
            if (audit.IsOk)
            {
                Record(audit.Value);
            }
            else
            {
                BackupLog.VerificationFailed(services.Environment.Logger, audit.Error.Detail);
            }
        }
    }

    /// <summary>Keeps a change of controller from resetting the ages and the known damage.</summary>
    public async Task LoadAsync(BackupStore store, Generation own, CancellationToken cancellationToken)
    {
        if (!Health.IsLoaded)
        {
            CutName[] cuts = await new RecentCuts(store, own, cancellationToken).ListAsync(null);
            Heartbeat? heartbeat = await new HeartbeatObjects(store, own, cancellationToken).ReadAsync();
            Update(health => health.IsLoaded ? health : health.With(cuts, heartbeat));
        }
    }

    /// <summary>Starts the background verification early, because other backups may need an object that is damaged.</summary>
    public void Suspect() => isSuspect = true;

    /// <inheritdoc cref="BackupHealth.With(StoredCut, string[])"/>
    public void Record(StoredCut cut, string[] replaced) => Update(health => Started(health).With(cut, replaced));

    public void Record(BackupAudit audit)
    {
        Update(health => health.With(audit));
        foreach (string problem in BackupReport.Shorten(audit.Describe()))
        {
            BackupLog.BackupDamaged(services.Environment.Logger, problem);
        }
    }

    /// <summary>Deletes or pins backups while no continuous backup is being written.</summary>
    public async Task<BackupReport> ChangeAsync(BackupStore store, Func<Task<BackupReport>> change, CancellationToken cancellationToken)
    {
        await Retention.Running.UnlessCancelledAsync(cancellationToken); // backups continue during this wait
        await writing.EnterAsync(cancellationToken);
        try
        {
            await Retention.Running.UnlessCancelledAsync(cancellationToken);
            written = null;
            BackupReport report = await change();
            if (await store.ListCutsAsync(cancellationToken) is [.., var newest] listed)
            {
                Update(health => health.WithListed(listed, newest) with { CollectionFailure = null });
            }

            return report;
        }
        finally
        {
            writing.Release();
        }
    }

    public Task<BackupReport> BackUpAsync(BackupJobRequest request, BackupProgress progress, CancellationToken cancellationToken) =>
        BackUpAsync(request, progress, isRoutine: false, cancellationToken);

    /// <param name="isRoutine">Whether the timer has started the backup, which then saves requests.</param>
    private async Task<BackupReport> BackUpAsync(
        BackupJobRequest request,
        BackupProgress progress,
        bool isRoutine,
        CancellationToken cancellationToken
    )
    {
        BackupStore store = services.Locations.Resolve(string.Empty).OrThrow();
        await writing.EnterAsync(cancellationToken);
        try
        {
            Update(Started);
            bool ownsStore = services.Role.Mode != ClusterMode.Superseded;
            if (ownsStore && !Health.IsLoaded && await services.Claims.FindAsync(store, cancellationToken) is { } own)
            {
                await LoadAsync(store, own, cancellationToken);
            }

            string[] damaged = [];
            StoredCut? earlier = null;
            long term = services.Term;
            ClusterRole role = services.Role;
            CutName? known = Health.Listed.LastOrDefault();
            CutWriter writer = new(services, store, progress, cancellationToken)
            {
                AllowsPartial = request.AllowsPartial,
                Pins = request.Pins,
                Known = known,
                FollowsKnown = isRoutine && role.Mode == ClusterMode.Active && written == (term, role, known),
            };
            written = null;
            StoredCut cut = await writer.WriteAsync(async previous =>
            {
                earlier = previous;
                await (
                    isRoutine && services.Time.GetElapsedTime(0) < nextSampleAt
                        ? Task.CompletedTask
                        : SampleAsync(previous, cancellationToken)
                );
                damaged = Health.DamagedParts;
                TopicPartition[] affected = [.. await FindDamageAsync(previous, damaged, cancellationToken)];
                isSuspect |= affected.Length > 0;
                return affected;
            });
            await CheckNewRangesAsync(cut, earlier, cancellationToken);
            if (Health.Failure is not null)
            {
                BackupLog.BackupsResumed(services.Environment.Logger, cut.Name.Id);
            }

            BackupHealth after = Update(health => health.With(cut, damaged));
            written = (term, role, cut.Name);
            listsReusedParts = false;
            Retention.HasSwept = false;
            if (ownsStore)
            {
                await Retention.RunAsync(store, cut.Name, isRoutine, cancellationToken);
            }

            return BackupReport.Of(cut) with
            {
                Damage = [.. after.Outdated, .. BackupReport.Shorten(Array.ConvertAll(after.Damage, static one => one.Text))],
            };
        }
        catch (BackupException failure)
        {
            Interlocked.Increment(ref failures);
            if (Health.Failure is null)
            {
                BackupLog.BackupFailed(services.Environment.Logger, failure.Message);
            }

            Update(health => health with { Failure = failure.Message });
            throw;
        }
        finally
        {
            writing.Release();
        }
    }

    /// <summary>
    /// Reads the footers of the ranges that were uploaded since the store's previous backup. They are missing if the cluster has been
    /// switched to an outdated copy of its store. Such a switch needs a restart, so the first check also covers an earlier range.
    /// </summary>
    private async Task CheckNewRangesAsync(StoredCut cut, StoredCut? earlier, CancellationToken cancellationToken)
    {
        BackupVerifier verifier = new(services, cut.Store, cancellationToken)
        {
            IsQuick = true,
            Repairs = services.Level >= FeatureLevel.Repairs,
        };
        BackupDamage[] damage = await verifier.VerifyNewRangesAsync(cut, earlier, includesLast: !hasCheckedRanges);
        hasCheckedRanges = true;
        if (damage.Length > 0)
        {
            Record(BackupAudit.Of(cut, damage));
        }
    }

    private async Task SampleAsync(StoredCut previous, CancellationToken cancellationToken)
    {
        string[] sample =
        [
            .. previous
                .Manifest.Parts.Select(previous.KeyOf)
                .Distinct(StringComparer.Ordinal)
                .OrderBy(key => string.CompareOrdinal(key, sampledKey) <= 0)
                .ThenBy(static key => key, StringComparer.Ordinal)
                .Take(SampledObjects),
        ];
        BackupDamage[] damage = await new BackupVerifier(services, previous.Store, cancellationToken).VerifyPartsAsync(
            previous,
            previous.Manifest.Partitions,
            sample.Contains
        );
        sampledKey = sample.LastOrDefault(string.Empty);
        long bytes = previous.Manifest.Parts.Where(part => sample.Contains(previous.KeyOf(part))).Sum(static part => (long)part.Size);
        nextSampleAt = services.Time.GetElapsedTime(0) + TimeSpan.FromSeconds((double)bytes / SampledBytesPerSecond);
        if (damage.Length > 0)
        {
            Record(BackupAudit.Of(previous, damage));
        }
    }

    private async Task<IEnumerable<TopicPartition>> FindDamageAsync(
        StoredCut previous,
        string[] damaged,
        CancellationToken cancellationToken
    )
    {
        HashSet<string> keys = new(damaged, StringComparer.Ordinal);

        // In a long history, retention and the verification find missing parts.
        Func<BackupPart, bool> exists =
            (listsReusedParts || Retention.HasSwept) && !previous.Name.HasLongHistory
                ? await previous.Store.ListPartsAsync(previous.Name.Generation, previous.Manifest, null, cancellationToken)
                : static _ => true;
        return previous
            .Manifest.Partitions.Where(copy => copy.Parts.Any(part => !exists(part) || keys.Contains(previous.KeyOf(part))))
            .Select(static copy => copy.Partition);
    }

    private BackupHealth Started(BackupHealth health) =>
        health.Since.Value > 0 ? health : health with { Since = UnixMillis.From(services.Time) };

    private BackupHealth Update(Func<BackupHealth, BackupHealth> change)
    {
        lock (gate)
        {
            return Health = change(Health);
        }
    }
}
