using GoQueue.Broker.Maintenance;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Core.Scheduling;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>
/// Creates, verifies, restores and deletes backups on the controller, one at a time. Jobs are idempotent and exist only in memory, so the
/// client's next request continues a job after a failover. Thread-safe.
/// </summary>
public sealed class BackupJobs
{
    /// <summary>The number of results that are kept for clients that are between two requests.</summary>
    private const int MaxJobs = 16;

    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(5);

    private readonly BackupServices services;
    private readonly ContinuousBackup continuous;
    private readonly StoreWatch watch;
    private readonly List<Job> jobs = []; // also its own lock
    private CancellationToken stopping;

    internal BackupJobs(BackupServices services)
    {
        this.services = services;
        continuous = new ContinuousBackup(services);
        watch = new StoreWatch(services, continuous);
        Monitor = new BackupMonitor(services, continuous, watch);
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

        if (request.NeedsLevelThree && !services.HasLevelThree)
        {
            return services.UpgradeRequired();
        }

        if (services.Environment is not { Peers: { } peers, Quorum.Status: { IsLeader: false, Leader: { } controller } })
        {
            return await RunHereAsync(request, cancellationToken);
        }

        Result<SharedBuffer> response = await peers.CallAsync(
            controller,
            PeerMessageKind.BackupJob,
            PeerChannel.Bulk,
            request.Encode(),
            2 * MaxWait,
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
            return new BackupListing(
                store.Url,
                [
                    .. cuts.Reverse()
                        .DistinctBy(static cut => cut.Id, StringComparer.Ordinal)
                        .Select(cut => new ListedBackup(
                            cut.Id,
                            cut.Time,
                            cut.IsPinned || !store.IsTieringStore,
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
            background.Start("running backup jobs", SuperviseAsync);
        }

        if (services.Environment is { Backup: not null, ObjectStore: not null })
        {
            background.Start("watching the object store", watch.RunAsync);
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

    /// <summary>Lets jobs run until the token is cancelled, and then waits for them.</summary>
    private async Task SuperviseAsync(CancellationToken cancellationToken)
    {
        stopping = cancellationToken;
        try
        {
            await new TaskCompletionSource().Task.UnlessCancelledAsync(cancellationToken);
        }
        finally
        {
            Task last;
            lock (jobs)
            {
                last = jobs is [.., Job job] ? job.Result.Task : Task.CompletedTask;
            }

            await last;
        }
    }

    private async ValueTask<Result<PeerReply>> ServeAsync(PeerMessage message, CancellationToken cancellationToken) =>
        BackupJobRequest.Read(message.Payload.Span).TryGet(out BackupJobRequest? request, out Error error)
        && (await RunHereAsync(request, cancellationToken)).TryGet(out BackupReport? report, out error)
            ? new PeerReply(report.Encode())
            : error;

    private async Task<Result<BackupReport>> RunHereAsync(BackupJobRequest request, CancellationToken cancellationToken)
    {
        if (!services.IsController)
        {
            return new Error(ErrorCode.MetadataUnavailable, "the controller is changing; retry");
        }

        if (request.Kind == BackupJobKind.Status)
        {
            return new BackupReport { Warnings = continuous.Health.Failure is { } failure ? [failure] : [] };
        }

        if (!FindOrStart(request).TryGet(out Job? job, out Error error))
        {
            return error;
        }

        try
        {
            Result<BackupReport> result = await job.Result.Task.WithinAsync(MaxWait, services.Time, cancellationToken);
            job.HasReportedFailure = !result.IsOk;
            return result.IsOk ? result.Value with { Job = job.Request.Job } : result.Error;
        }
        catch (TimeoutException)
        {
            return new BackupReport
            {
                Job = job.Request.Job,
                Partitions = job.Progress.Total,
                PartitionsDone = job.Progress.Done,
            };
        }
    }

    private Result<Job> FindOrStart(BackupJobRequest request)
    {
        Job job;
        lock (jobs)
        {
            if (jobs.Find(known => known.Request == request && !known.HasReportedFailure) is { } found)
            {
                return found;
            }

            if (jobs is [.., { Result.Task.IsCompleted: false } running])
            {
                return running.Request with { Job = request.Job } == request
                    ? running
                    : new Error(ErrorCode.PreconditionFailed, "another backup job is running; retry when it has finished");
            }

            jobs.RemoveRange(0, Math.Max(0, jobs.Count - MaxJobs));
            jobs.Add(job = new Job(request with { Job = services.Environment.NewId() }));
        }

        services.Environment.Tasks.Observe(CompleteAsync(job), "running a backup job");
        return job;
    }

    /// <summary>Never throws.</summary>
    private async Task CompleteAsync(Job job)
    {
        try
        {
            BackupReport report = await new BackupJob(services, continuous, job.Request, job.Progress, stopping).RunAsync();
            BackupLog.JobFinished(services.Environment.Logger, job.Request.Kind, report.Backup, report.Url);
            job.Result.SetResult(report);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            job.Result.SetResult(new Error(ErrorCode.ShuttingDown, "the controller is shutting down; retry"));
        }
        catch (Exception failure)
        {
            BackupLog.JobFailed(
                services.Environment.Logger,
                failure is BackupException ? null : failure,
                job.Request.Kind,
                failure.Message
            );
            job.Result.SetResult((failure as BackupException)?.Error ?? new Error(ErrorCode.Internal, failure.Message));
        }
    }

    private sealed record Job(BackupJobRequest Request)
    {
        /// <summary>If true, a retry starts a new job.</summary>
        public bool HasReportedFailure { get; set; }

        public BackupProgress Progress { get; } = new();

        public TaskCompletionSource<Result<BackupReport>> Result { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
