using GoQueue.Broker.Backups.Cuts;
using GoQueue.Broker.Maintenance;
using GoQueue.Core;
using GoQueue.Metadata.Backups;

namespace GoQueue.Broker.Backups.Standby;

/// <summary>Runs the background work that the cluster's role requires of the controller, and reports its state. Thread-safe.</summary>
internal sealed class StandbyLoops(BackupServices services, ContinuousBackup continuous, StoreWatch watch, PassiveGuardLog guard)
{
    /// <summary>The lag is a problem once it exceeds this many of the primary's backup intervals and the slack.</summary>
    private const int ToleratedIntervals = 3;

    private const long ToleratedPendingBytes = 128 << 20;

    private static readonly TimeSpan Slack = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan Backoff = TimeSpan.FromSeconds(1);

    private readonly Lock gate = new();
    private readonly PrimaryFence fence = new(services);
    private Following? following;
    private long? guardedAt;
    private volatile Failure? copyFailure;
    private volatile Failure? stagingFailure;
    private bool hasDiscarded;

    /// <inheritdoc cref="PassiveGuardLog.IsRoleKnown"/>
    public bool IsRoleKnown => guard.IsRoleKnown;

    /// <summary>The age of the newest copied backup, or else the time since this controller began to follow.</summary>
    public TimeSpan Lag =>
        Current is { } current
            ? TimeSpan.FromMilliseconds(
                Math.Max(0, UnixMillis.From(services.Time).Value - (current.Mirror.Newest?.Name.Time ?? current.Since).Value)
            )
            : TimeSpan.Zero;

    private BackupStore Own => services.Locations.Resolve(string.Empty).OrThrow();

    private Following? Current
    {
        get
        {
            lock (gate)
            {
                (ClusterRole role, long term) = (services.Role, services.Term);
                return following =
                    role.Mode != ClusterMode.Standby || services is not { IsController: true, Environment.ObjectStore: not null } ? null
                    : following?.Role == role && following.Term == term ? following
                    : new Following(
                        role,
                        term,
                        new BackupMirror(services, continuous, Own, role.Source),
                        new LogStager(services),
                        UnixMillis.From(services.Time)
                    );
            }
        }
    }

    /// <summary>Fails unless this node is the controller of a standby.</summary>
    public BackupMirror RequireMirror() => RequireFollowing().Mirror;

    /// <inheritdoc cref="RequireMirror"/>
    public LogStager RequireStager() => RequireFollowing().Stager;

    /// <summary>The loops are separate, so that a slow node does not delay the copies, and a lost region does not delay the rest.</summary>
    public void Start(BackgroundWork background)
    {
        background.Start("following the primary", token => RepeatAsync(UseSourceAsync, failure => copyFailure = failure, token));
        background.Start("preparing for a promotion", token => RepeatAsync(UseOwnStoreAsync, failure => stagingFailure = failure, token));
    }

    /// <summary>Adds the controller's findings to the health report.</summary>
    public void Describe(List<string> problems, List<string> warnings)
    {
        ClusterRole role = services.Role;
        warnings.AddRange(PrimaryFence.Describe(services, ReasonOf(copyFailure)));
        if (role.Mode == ClusterMode.Passive)
        {
            warnings.Add(
                $"{role.Reason}; follow that region with `goqueue backup restore --from URL --follow`. If it is lost, restore a backup with "
                    + "--take-over, or start without data by running `goqueue backup create --take-over`"
            );
            return;
        }

        string? problem = role.Mode switch
        {
            ClusterMode.Restoring => CutWriter.Restoring.Detail,
            ClusterMode.Promoting => "the promotion is unfinished; if it was interrupted, run `goqueue backup promote` again",
            ClusterMode.Frozen => "the cluster is frozen; promote its standby, or run `goqueue cluster freeze --undo`",
            ClusterMode.Standby => DescribeStandby(problems, warnings),
            _ => role.Reason,
        };
        problems.AddRange(problem is null ? [] : [problem]);
    }

    private Following RequireFollowing() =>
        Current ?? throw new BackupException(ErrorCode.MetadataUnavailable, "the controller is changing; retry");

    private string? DescribeStandby(List<string> problems, List<string> warnings)
    {
        string cause = ReasonOf(copyFailure) is { } failure ? $": {failure}" : string.Empty;
        Following? current = Current;
        if (current is not { Mirror.IsLoaded: true } && cause.Length == 0 && services.Environment.ObjectStore is not null)
        {
            return BackupMonitor.Unknown;
        }

        if (current is not { Mirror.Newest: { } newest, Stager: var stager })
        {
            return $"the standby has not copied a complete backup yet{cause}";
        }

        warnings.AddRange(BackupReport.Of(newest).Warnings);
        warnings.AddRange(
            PromotionChecks.DescribeMissingOptions(services.Environment, newest.Manifest.Details?.Options) is { } missing ? [missing] : []
        );
        if (ReasonOf(stagingFailure) is { } reason)
        {
            problems.Add($"the standby cannot update its replicas: {reason}");
        }
        else if (stager.PendingBytes > ToleratedPendingBytes)
        {
            warnings.Add($"the standby's replicas lack up to {stager.PendingBytes >> 20} MiB, which a promotion would first copy");
        }

        if (Lag > (ToleratedIntervals * (newest.Manifest.Details?.Interval ?? services.Interval)) + Slack)
        {
            string advice = ReasonOf(copyFailure) ?? "check the primary's backups and both stores";
            return $"the standby's lag is {(long)Lag.TotalSeconds} s: {advice}";
        }

        warnings.AddRange(cause.Length > 0 ? [$"the standby's last copy failed{cause}"] : []);
        return null;
    }

    /// <summary>A later term does not report the failure, because the change of the controller may have caused it.</summary>
    private string? ReasonOf(Failure? failure) => failure?.Term == services.Term ? failure?.Reason : null;

    private async Task RepeatAsync(Func<CancellationToken, Task> step, Action<Failure?> report, CancellationToken cancellationToken)
    {
        for (Failure? failure = null; ; report(failure))
        {
            await Task.Delay(failure is null && Current is not null ? Tick : Backoff, services.Time, cancellationToken);
            long term = services.Term;
            try
            {
                await (services.IsController ? services.CheckControllerAsync(cancellationToken) : Task.CompletedTask);
                await step(cancellationToken);
                failure = null;
            }
            catch (BackupException cause)
            {
                if (failure is null && Current is not null)
                {
                    BackupLog.BackupFailed(services.Environment.Logger, cause.Message);
                }

                failure = new Failure(term, cause.Message);
            }
        }
    }

    private async Task UseSourceAsync(CancellationToken cancellationToken)
    {
        if (Current is { } current)
        {
            await current.Mirror.UpdateAsync(isRoutine: true, cancellationToken);
        }
        else if (
            services is { IsController: true, Role: { MustFence: true, IsStandby: false } role }
            && services.Locations.Resolve(role.Source) is { IsOk: true } source
        )
        {
            await fence.RunAsync(role, Own, source.Value, cancellationToken);
        }
    }

    private async Task UseOwnStoreAsync(CancellationToken cancellationToken)
    {
        if (Current is { Mirror.Newest: { } cut } current)
        {
            try
            {
                await current.Stager.StageAsync(cut, cancellationToken);
            }
            catch (BackupException failure) when (failure.IsAboutObject)
            {
                continuous.Suspect();
                throw;
            }
        }
        else if (guard.Applies)
        {
            // The promoted cluster can record its promotion later.
            if (guardedAt is not { } last || services.Time.GetElapsedTime(last) >= Heartbeat.LongestPeriod)
            {
                guardedAt = await guard.CheckAsync(cancellationToken) is null && guard.IsRoleKnown ? services.Time.GetTimestamp() : null;
            }
        }
        else if (services.IsController && (continuous.Health.Failure ?? watch.Problem) is not null)
        {
            await new ClusterFreeze(services, continuous, Own, cancellationToken).YieldAsync();
        }
        else if (!hasDiscarded && services.Role is { Mode: ClusterMode.Active, Source.Length: > 0 })
        {
            // A node that was down during the promotion still has its staged logs.
            StagingCall discard = new(StagingStep.Discard, default);
            hasDiscarded = (await services.Restores.Nodes.CallAsync(NodeList.Of(services.Options.Node), discard, cancellationToken)).IsOk;
        }
    }

    private sealed record Failure(long Term, string Reason);

    private sealed record Following(ClusterRole Role, long Term, BackupMirror Mirror, LogStager Stager, UnixMillis Since);
}
