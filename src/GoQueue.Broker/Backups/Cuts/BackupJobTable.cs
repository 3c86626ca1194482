using GoQueue.Core;
using GoQueue.Core.Scheduling;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>The controller's running and recent jobs. Jobs run concurrently unless they conflict. Thread-safe.</summary>
internal sealed class BackupJobTable(
    BackupServices services,
    Func<BackupJobRequest, BackupProgress, CancellationToken, Task<BackupReport>> run
)
{
    /// <summary>The number of results that are kept for clients that are between two requests.</summary>
    private const int MaxResults = 16;

    /// <summary>Bounds the memory of the jobs of one kind.</summary>
    private const int MaxOfOneKind = 2;

    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(5);

    private readonly List<Job> jobs = []; // also its own lock
    private CancellationToken stopping;

    /// <summary>Starts or joins a job, and waits up to <see cref="MaxWait"/> for its end.</summary>
    public async Task<Result<BackupReport>> RunAsync(BackupJobRequest request, CancellationToken cancellationToken)
    {
        if (!FindOrStart(request).TryGet(out Job? job, out Error error))
        {
            return error;
        }

        try
        {
            job.PolledAt = services.Time.GetTimestamp();
            Result<BackupReport> result = await job.Result.Task.WithinAsync(MaxWait, services.Time, cancellationToken);
            job.HasReportedFailure = !result.IsOk;
            return result.IsOk ? result.Value with { Job = job.Request.Job } : result.Error;
        }
        catch (TimeoutException)
        {
            return (job.Progress.Copying ?? new BackupReport()) with
            {
                Job = job.Request.Job,
                Partitions = job.Progress.Total,
                PartitionsDone = job.Progress.Done,
            };
        }
    }

    /// <summary>Lets jobs run until the token is cancelled, and then waits for them.</summary>
    public async Task SuperviseAsync(CancellationToken cancellationToken)
    {
        stopping = cancellationToken;
        try
        {
            await new TaskCompletionSource().Task.UnlessCancelledAsync(cancellationToken);
        }
        finally
        {
            await TaskWaiting.AllAsync(Running().Select(static job => job.Result.Task));
        }
    }

    private List<Job> Running()
    {
        lock (jobs)
        {
            return jobs.FindAll(static job => !job.Result.Task.IsCompleted);
        }
    }

    private Result<Job> FindOrStart(BackupJobRequest request)
    {
        Job job;
        List<Job> rivals;
        lock (jobs)
        {
            List<Job> running = Running();
            if (
                (
                    jobs.Find(known => known.Request == request && !known.HasReportedFailure)
                    ?? running.Find(known => known.Request with { Job = request.Job } == request)
                ) is
                { } found
            )
            {
                return found;
            }

            rivals =
            [
                .. running
                    .Where(other => Conflict(request, other.Request))
                    .Union(
                        running
                            .Where(other => other.Request.Kind == request.Kind)
                            .OrderByDescending(static other => other.PolledAt)
                            .Skip(MaxOfOneKind - 1)
                    ),
            ];
            if (rivals.Find(rival => !MayReplace(request, rival)) is { } blocking)
            {
                return new Error(
                    ErrorCode.PreconditionFailed,
                    $"another backup job is running ({blocking.Request.Kind}); retry when it has finished"
                );
            }

            jobs.RemoveAll(jobs.Except(running).SkipLast(MaxResults).ToHashSet().Contains);
            jobs.Add(job = new Job(request with { Job = services.Environment.NewId() }) { PolledAt = services.Time.GetTimestamp() });
        }

        services.Environment.Tasks.Observe(CompleteAsync(job, rivals), "running a backup job");
        return job;
    }

    /// <summary><see cref="ContinuousBackup"/> orders the writes to the tiering store itself.</summary>
    private bool Conflict(BackupJobRequest one, BackupJobRequest other)
    {
        bool sharesStore =
            services.Locations.Resolve(one.Url) is { IsOk: true } first
            && services.Locations.Resolve(other.Url) is { IsOk: true } second
            && first.Value.Url == second.Value.Url;
        return (one, other) switch
        {
            ({ IsReadOnly: true }, _) or (_, { IsReadOnly: true }) => false,
            ({ Kind: BackupJobKind.Delete }, _) or (_, { Kind: BackupJobKind.Delete }) => sharesStore,
            ({ Kind: BackupJobKind.Create }, { Kind: BackupJobKind.Create }) => sharesStore && one.Url.Length > 0,
            ({ Kind: BackupJobKind.Create or BackupJobKind.Pin }, _) or (_, { Kind: BackupJobKind.Create or BackupJobKind.Pin }) => false,
            _ => one.Topic.Length == 0 || other.Topic.Length == 0 || one.TargetName == other.TargetName,
        };
    }

    /// <summary>A check whose client has gone yields to a new one. A job that may hang on a lost store yields to its remedy.</summary>
    private bool MayReplace(BackupJobRequest request, Job running) =>
        (request, running.Request) switch
        {
            ({ IsReadOnly: true }, { IsReadOnly: true }) => services.Time.GetElapsedTime(running.PolledAt) > 2 * MaxWait,
            ({ Kind: BackupJobKind.Unfreeze }, { Kind: BackupJobKind.Freeze or BackupJobKind.Unfreeze, TakesOver: false }) => true,
            (
                { Kind: BackupJobKind.Promote, TakesOver: true, IsPreview: false },
                { Kind: BackupJobKind.Promote or BackupJobKind.Follow, TakesOver: false }
            ) => true,
            _ => false,
        };

    /// <summary>Never throws.</summary>
    private async Task CompleteAsync(Job job, List<Job> replaced)
    {
        using CancellationTokenSource ending = CancellationTokenSource.CreateLinkedTokenSource(stopping, job.Replaced.Token);
        try
        {
            replaced.ForEach(static other => other.Replaced.Cancel());
            await TaskWaiting.AllAsync(replaced.Select(static other => other.Result.Task));
            BackupReport report = await run(job.Request, job.Progress, ending.Token);
            BackupLog.JobFinished(services.Environment.Logger, job.Request.Kind, report.Backup, report.Url);
            job.Result.SetResult(report);
        }
        catch (OperationCanceledException) when (ending.IsCancellationRequested || stopping.IsCancellationRequested)
        {
            job.Result.SetResult(
                stopping.IsCancellationRequested
                    ? new Error(ErrorCode.ShuttingDown, "the controller is shutting down; retry")
                    : new Error(ErrorCode.PreconditionFailed, "a later command has replaced this job")
            );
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

    private sealed class Job(BackupJobRequest request)
    {
        public BackupJobRequest Request => request;

        /// <summary>If true, a retry starts a new job.</summary>
        public bool HasReportedFailure { get; set; }

        public long PolledAt { get; set; }

        public CancellationTokenSource Replaced { get; } = new();

        public BackupProgress Progress { get; } = new();

        public TaskCompletionSource<Result<BackupReport>> Result { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
