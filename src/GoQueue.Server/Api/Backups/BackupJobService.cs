using GoQueue.Broker.Backups.Cuts;
using GoQueue.Core;
using GoQueue.Server.Runtime;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Backups;

/// <summary>Translates the calls for backups in object stores.</summary>
internal sealed class BackupJobService(BrokerPorts broker)
{
    public async ValueTask<Result<V1.BackupsCreateResponse>> CreateAsync(
        V1.BackupsCreateRequest request,
        CancellationToken cancellationToken
    )
    {
        Result<V1.BackupJob> job = await RunAsync(
            new BackupJobRequest(BackupJobKind.Create, request.Url),
            request.JobId,
            cancellationToken
        );
        return job.IsOk ? new V1.BackupsCreateResponse { Job = job.Value } : job.Error;
    }

    public async ValueTask<Result<V1.BackupsListResponse>> ListAsync(V1.BackupsListRequest request, CancellationToken cancellationToken) =>
        (await broker.Api.BackupJobs.ListAsync(request.Url, cancellationToken)).TryGet(out BackupListing? listing, out Error error)
            ? new V1.BackupsListResponse
            {
                Url = listing.Url,
                Backups = { listing.Backups.Select(static backup => new V1.StoredBackup { Id = backup.Id, TimeMs = backup.Time.Value }) },
                Failure = listing.Failure ?? string.Empty,
            }
            : error;

    public async ValueTask<Result<V1.BackupsRestoreResponse>> RestoreAsync(
        V1.BackupsRestoreRequest request,
        CancellationToken cancellationToken
    )
    {
        if (request.Url.Length == 0)
        {
            return new Error(ErrorCode.InvalidArgument, "a restore needs the URL of the backup");
        }

        BackupJobRequest restore = new(request.DryRun ? BackupJobKind.DryRun : BackupJobKind.Restore, request.Url)
        {
            Backup = request.BackupId,
        };
        Result<V1.BackupJob> job = await RunAsync(restore, request.JobId, cancellationToken);
        return job.IsOk ? new V1.BackupsRestoreResponse { Job = job.Value } : job.Error;
    }

    private async Task<Result<V1.BackupJob>> RunAsync(BackupJobRequest request, string jobId, CancellationToken cancellationToken)
    {
        if (!Guid.TryParse(jobId, out Guid id) && jobId.Length > 0)
        {
            return new Error(ErrorCode.InvalidArgument, "the job id must be empty or come from an earlier response");
        }

        return (await broker.Api.BackupJobs.RunAsync(request with { Job = id }, cancellationToken)).TryGet(
            out BackupReport? report,
            out Error error
        )
            ? new V1.BackupJob
            {
                JobId = report.Job.ToString("N"),
                Finished = report.IsFinished,
                Partitions = report.Partitions,
                PartitionsDone = report.PartitionsDone,
                Url = report.Url,
                BackupId = report.Backup,
                TimeMs = report.Time.Value,
                ClusterId = report.ClusterId,
                Topics = report.Topics,
                Groups = report.Groups,
                LocalBytes = report.LocalBytes,
                Warnings = { report.Warnings },
            }
            : error;
    }
}
