using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Backups;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>
/// Checks periodically that this node can use the tiering store. On the controller, it also writes the cluster's heartbeat, and inherits
/// the store from a predecessor that has stopped.
/// </summary>
internal sealed class StoreWatch(BackupServices services, ContinuousBackup continuous)
{
    /// <summary>The number of heartbeat periods after which a node reports that the controller does not use the store.</summary>
    private const int ToleratedPeriods = 4;

    /// <summary>While backups succeed, they show that the cluster runs. A node then checks the store only after this many periods.</summary>
    private const int QuietPeriods = 15;

    private const long NotWaiting = long.MinValue;

    /// <summary>A request to a frozen store fails only after minutes of timeouts and retries.</summary>
    private static readonly TimeSpan ToleratedWait = TimeSpan.FromSeconds(15);

    private (UnixMillis Time, long SeenAt)? lastHeartbeat;
    private long? backupsOffSince;
    private long waitingSince = NotWaiting;
    private string? failure;
    private long? checkedAt;
    private Heartbeat? written;
    private bool hasOldHeartbeats;

    public RangeWatch Ranges { get; } = new(services);

    /// <summary>Why this node cannot use the store; null if it can, or if the cluster does not need the store.</summary>
    public string? Problem =>
        failure is null
        && Volatile.Read(ref waitingSince) is not NotWaiting and var since
        && services.Time.GetElapsedTime(since) > ToleratedWait
        && IsNeeded
            ? $"{services.Environment.ObjectStore!.Url} has not responded for more than {(int)ToleratedWait.TotalSeconds} s"
            : failure;

    private bool IsNeeded => services.Interval > TimeSpan.Zero || services.Metadata.Image.Topics.Any(static topic => topic.Settings.Tiered);

    private bool MaySkipCheck =>
        checkedAt is { } last
        && services.Time.GetElapsedTime(last) + (services.HeartbeatPeriod / 2)
            < TimeSpan.FromTicks(Math.Min(QuietPeriods * services.HeartbeatPeriod.Ticks, Heartbeat.LongestPeriod.Ticks))
        && (
            !services.IsController
            || (
                continuous.Health is { Failure: null, Damage: [], DamagedBackups: [] } health
                && written is { Damaged: [] }
                && written.Verified == health.VerifiedAt
                && UnixMillis.From(services.Time).Value - health.CompleteAt.Value <= 2 * services.HeartbeatPeriod.TotalMilliseconds
            )
        );

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        BackupStore store = services.Locations.Resolve(string.Empty).OrThrow();
        while (true)
        {
            await Task.Delay(services.HeartbeatPeriod, services.Time, cancellationToken);
            if (MaySkipCheck)
            {
                await Ranges.RecheckAsync(cancellationToken);
                continue;
            }

            long started = services.Time.GetTimestamp();
            bool isInUse = services.IsInUse;
            Result<bool> result = await BackupSteps.CatchAsync(() => WatchAsync(store, cancellationToken));
            checkedAt = result.IsOk && isInUse ? started : null;
            if (result.Error.Code is ErrorCode.None or ErrorCode.PreconditionFailed or ErrorCode.ObjectStoreUnavailable)
            {
                string? problem = result.IsOk || !IsNeeded ? null : result.Error.Detail;
                if (problem is not null && failure is null)
                {
                    BackupLog.StoreUnusable(services.Environment.Logger, problem);
                }

                failure = problem;
            }

            Volatile.Write(ref waitingSince, NotWaiting);
            if (result.IsOk)
            {
                await Ranges.RecheckAsync(cancellationToken);
            }
        }
    }

    /// <summary>Checks the store now, and changes nothing.</summary>
    public async Task<string?> CheckAsync(CancellationToken cancellationToken)
    {
        if (!services.IsInUse || services.Locations.Resolve(string.Empty) is not { IsOk: true } store)
        {
            return null;
        }

        Result<Generation?> own = await BackupSteps.CatchAsync(() => services.Claims.FindAsync(store.Value, cancellationToken));
        return own.IsOk ? null : own.Error.Detail;
    }

    private async Task<bool> WatchAsync(BackupStore store, CancellationToken cancellationToken)
    {
        BackupState? state = services.Metadata.Image.Backup;
        if (state is { IsRestoring: false } && state.Predecessor != Guid.Empty && await services.ConfirmControllerAsync(cancellationToken))
        {
            await InheritAsync(store, state.Predecessor, cancellationToken);
        }

        Volatile.Write(ref waitingSince, services.Time.GetTimestamp());
        if (
            !services.IsInUse
            || services.Role.Mode == ClusterMode.Superseded
            || await services.Claims.FindAsync(store, cancellationToken) is not { } own
        )
        {
            return false;
        }

        if (!await services.ConfirmControllerAsync(cancellationToken))
        {
            await CheckControllerAsync(store, own, cancellationToken);
            return false;
        }

        (lastHeartbeat, backupsOffSince) = (null, null);

        // A new controller reads the results of the last verification before it overwrites them.
        await continuous.LoadAsync(store, own, cancellationToken);
        BackupHealth health = continuous.Health;
        if (!health.IsLoaded)
        {
            return false; // this node is no longer the controller
        }

        UnixMillis verified = health.VerifiedAt;
        if (health.Damage.Length + health.DamagedBackups.Length > 0)
        {
            verified = default; // only this controller knows the damaged objects, so its successor must verify immediately
        }

        Heartbeat heartbeat = new(UnixMillis.From(services.Time), services.HeartbeatPeriod, verified)
        {
            Damaged = health.DamagedBackups,
            AreBackupsOff = services.Interval == TimeSpan.Zero,
        };
        byte[] content = heartbeat.Encode(services.Metadata.Image.ClusterId);
        if (services.Level >= FeatureLevel.HeartbeatObjects)
        {
            hasOldHeartbeats = await new HeartbeatObjects(store, own, cancellationToken).WriteAsync(content, hasOldHeartbeats);
        }
        else
        {
            await store.PutAsync(Generation.Root + own, content, cancellationToken);
        }

        written = heartbeat;
        return true;
    }

    /// <summary>A controller whose options disable backups cannot know that the cluster should have them.</summary>
    private async Task CheckControllerAsync(BackupStore store, Generation own, CancellationToken cancellationToken)
    {
        if (
            services.Level < FeatureLevel.BackupStatus
            || await new HeartbeatObjects(store, own, cancellationToken).ReadAsync() is not { } heartbeat
        )
        {
            return;
        }

        if (lastHeartbeat is not { } last || last.Time != heartbeat.Time)
        {
            lastHeartbeat = (heartbeat.Time, services.Time.GetTimestamp());
        }
        else if (services.Time.GetElapsedTime(last.SeenAt) >= ToleratedPeriods * Heartbeat.LongestPeriod)
        {
            throw new BackupException(
                ErrorCode.PreconditionFailed,
                $"the controller has stopped writing to {store.Url}, so no backups are taken; check tiering.url on the controller"
            );
        }

        backupsOffSince =
            heartbeat.AreBackupsOff && services.Interval > TimeSpan.Zero ? backupsOffSince ?? services.Time.GetTimestamp() : null;
        if (backupsOffSince is { } since && services.Time.GetElapsedTime(since) >= ToleratedPeriods * Heartbeat.LongestPeriod)
        {
            throw new BackupException(
                ErrorCode.PreconditionFailed,
                "the controller has backup.interval=0s, so no backups are taken; give all nodes the same backup.interval"
            );
        }
    }

    /// <summary>Decides once. A drill that has seen its predecessor running must not take the store during a later outage.</summary>
    private async Task InheritAsync(BackupStore store, Guid predecessor, CancellationToken cancellationToken)
    {
        if (await store.ListGenerationsAsync(cancellationToken) is not [.., var newest])
        {
            return;
        }

        bool hasStopped = newest.Owner == predecessor && !await new OwnerActivity(services, store, cancellationToken).IsRunningAsync();
        await (
            hasStopped
                ? services.Claims.SeizeAsync(store, cancellationToken)
                : services.Claims.SettleAsync(hasClaimed: false, cancellationToken)
        );
    }
}
