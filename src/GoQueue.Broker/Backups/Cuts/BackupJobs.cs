using GoQueue.Broker.Backups.Standby;
using GoQueue.Broker.Maintenance;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Core.Scheduling;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>
/// Creates, verifies, restores and deletes backups on the controller. Jobs are idempotent and exist only in memory, so the
/// client's next request continues a job after a failover. Thread-safe.
/// </summary>
public sealed class BackupJobs
{
    private readonly BackupServices services;
    private readonly ContinuousBackup continuous;
    private readonly StoreWatch watch;
    private readonly StandbyLoops standby;
    private readonly BackupJobTable jobs;

    internal BackupJobs(BackupServices services, PassiveGuardLog guard)
    {
        this.services = services;
        continuous = new ContinuousBackup(services);
        watch = new StoreWatch(services, continuous);
        standby = new StandbyLoops(services, continuous, watch, guard);
        Monitor = new BackupMonitor(services, continuous, watch, standby);
        jobs = new BackupJobTable(services, (request, progress, token) =>
            new BackupJob(services, continuous, standby, request, progress, token).RunAsync()
        );
        Downloads = new BackupDownloads(services);
        if (services.Environment is { Tiering: { } tiering, Backup: not null })
        {
            tiering.Ownership = services.Claims.OwnershipAsync;
        }

        services.Environment.Peers?.OnCall(PeerMessageKind.BackupJob, ServeAsync);
    }

    public BackupMonitor Monitor { get; }

    public BackupDownloads Downloads { get; }

    /// <summary>Starts or joins a job, and waits up to 5 seconds for its end. Cancelling the call does not stop the job.</summary>
    public async ValueTask<Result<BackupReport>> RunAsync(BackupJobRequest request, CancellationToken cancellationToken)
    {
        if (request.Url.Length + request.Backup.Length + request.Topic.Length + request.NewName.Length > BackupLocations.MaxUrlLength)
        {
            return new Error(
                ErrorCode.InvalidArgument,
                $"the URL, the backup id and the topic names may have at most {BackupLocations.MaxUrlLength} characters"
            );
        }

        if (
            (
                services.Locations.Resolve(request.Url) is { IsOk: false } unknown
                    ? unknown.Error
                    : await BackupRequests.CheckClusterAsync(services.Environment, services.Metadata, cancellationToken)
            ) is
            { } rejection
        )
        {
            return rejection;
        }

        if (
            (request.HasOptions && services.Level < FeatureLevel.BackupOptions)
            || (request.HasStandbyFields && services.Level < FeatureLevel.Standby)
        )
        {
            return services.UpgradeRequired();
        }

        if (
            services.Environment is not { Peers: { } peers, Quorum.Status: { IsLeader: false, Leader: { } controller } }
            || controller == services.Options.Node
        )
        {
            return await RunHereAsync(request, cancellationToken);
        }

        Result<SharedBuffer> response = await peers.CallAsync(
            controller,
            PeerMessageKind.BackupJob,
            PeerChannel.Bulk,
            request.Encode(),
            2 * BackupJobTable.MaxWait,
            cancellationToken
        );
        using SharedBuffer? bytes = response.IsOk ? response.Value : null;
        return bytes is null ? response.Error : BackupReport.Read(bytes.Span);
    }

    /// <param name="url">Empty selects the continuous backup.</param>
    public async ValueTask<Result<BackupListing>> ListAsync(string url, CancellationToken cancellationToken) =>
        await BackupSteps.CatchAsync(async () =>
        {
            BackupStore store = services.Locations.Resolve(url).OrThrow();
            IEnumerable<CutName> cuts = await store.ListCutsAsync(cancellationToken);
            Result<BackupReport> status = store.IsTieringStore
                ? await RunAsync(new BackupJobRequest(BackupJobKind.Status, string.Empty), cancellationToken)
                : new BackupReport();
            string? failure =
                !status.IsOk ? status.Error.Detail
                : status.Value.Warnings is [string reason] ? reason
                : null;
            HashSet<string> damaged = new(
                store.IsTieringStore ? (await Monitor.GetStatusAsync(cancellationToken)).DamagedBackups : [],
                StringComparer.Ordinal
            );

            // No retention applies to a one-off location.
            bool isOneOff =
                !store.IsTieringStore
                && await store.ListPageAsync(HeartbeatObjects.Root, null, 1, cancellationToken) is []
                && !await store.IsRemoteAsync((await store.ListGenerationsAsync(cancellationToken)).LastOrDefault(), cancellationToken);
            return new BackupListing(
                store.Url,
                [
                    .. cuts.Reverse()
                        .DistinctBy(static cut => cut.Id, StringComparer.Ordinal)
                        .Select(cut => new ListedBackup(
                            cut.Id,
                            cut.Time,
                            cut.IsPinned || isOneOff,
                            cut.IsIncomplete,
                            damaged.Contains(cut.Id)
                        )),
                ],
                failure
            );
        });

    internal void Start(BackgroundWork background)
    {
        if (services.Environment.Backup is not null)
        {
            background.Start("running backup jobs", jobs.SuperviseAsync);
        }

        if (services.Environment is { Backup: not null, ObjectStore: not null })
        {
            background.Start("watching the object store", watch.RunAsync);
            standby.Start(background);
        }

        if (services.Interval > TimeSpan.Zero)
        {
            background.Start("continuous backup", continuous.RunAsync);
        }

        if (services.Interval > TimeSpan.Zero && services.Environment.Backup?.VerifyInterval > TimeSpan.Zero)
        {
            background.Start("verifying backups", continuous.VerifyAsync);
        }
    }

    private async ValueTask<Result<PeerReply>> ServeAsync(PeerMessage message, CancellationToken cancellationToken) =>
        BackupJobRequest.Read(message.Payload.Span).TryGet(out BackupJobRequest? request, out Error error)
        && (await RunHereAsync(request, cancellationToken)).TryGet(out BackupReport? report, out error)
            ? new PeerReply(report.Encode())
            : error;

    private async Task<Result<BackupReport>> RunHereAsync(BackupJobRequest request, CancellationToken cancellationToken)
    {
        if (!await services.ConfirmControllerAsync(cancellationToken))
        {
            return new Error(ErrorCode.MetadataUnavailable, "the controller is changing; retry");
        }

        if (request.Kind == BackupJobKind.Status)
        {
            return new BackupReport { Warnings = continuous.Health.Failure is { } failure ? [failure] : [] };
        }

        return await jobs.RunAsync(request, cancellationToken);
    }
}
