using System.Text.Json;
using Google.Protobuf;
using GoQueue.Broker.Backups.Cuts;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Core.Text;
using GoQueue.Metadata;
using GoQueue.Server.Runtime;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Backups;

/// <summary>Translates the calls for backups in object stores.</summary>
internal sealed class BackupJobService(BrokerPorts broker)
{
    private const int KeysPerPage = 10_000;

    public async ValueTask<Result<V1.BackupsCreateResponse>> CreateAsync(
        V1.BackupsCreateRequest request,
        CancellationToken cancellationToken
    )
    {
        Result<V1.BackupJob> job = await RunAsync(
            new BackupJobRequest(BackupJobKind.Create, request.Url)
            {
                Pins = request.Pin,
                TakesOver = request.TakeOver,
                AllowsPartial = request.AllowPartial,
            },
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
                Backups =
                {
                    listing.Backups.Select(static backup => new V1.StoredBackup
                    {
                        Id = backup.Id,
                        TimeMs = backup.Time.Value,
                        Pinned = backup.IsPinned,
                        Incomplete = backup.IsIncomplete,
                        Damaged = backup.IsDamaged,
                    }),
                },
                Failure = listing.Failure ?? string.Empty,
            }
            : error;

    public async ValueTask<Result<V1.BackupsRestoreResponse>> RestoreAsync(
        V1.BackupsRestoreRequest request,
        CancellationToken cancellationToken
    )
    {
        string? problem = request switch
        {
            { Url: "", Topic: "" } => "the restore of a cluster needs the URL of the backup",
            { Follow: true } and not { BackupId: "", AtMs: 0, Topic: "", TakeOver: false, AllowPartial: false, Quick: false } =>
                "a standby follows the newest backups of a whole cluster, so it takes only a URL",
            { Topic: "", NewName.Length: > 0 } => "a new name needs the topic to restore",
            { Topic.Length: > 0, TakeOver: true } => "the restore of a topic takes over no store",
            { AtMs: not 0, BackupId.Length: > 0 } => "select the backup by its id or by a time, not by both",
            { AtMs: < 0 } => "the time cannot be negative",
            _ => TimeParser.CheckMillis(request.AtMs) is { } wrong ? $"the time {wrong}" : null,
        };
        if (problem is not null)
        {
            return new Error(ErrorCode.InvalidArgument, problem);
        }

        BackupJobRequest restore = new(
            request.Follow ? BackupJobKind.Follow
                : request.DryRun ? BackupJobKind.DryRun
                : BackupJobKind.Restore,
            request.Url
        )
        {
            Backup = request.BackupId,
            At = request.AtMs > 0 ? new UnixMillis(request.AtMs) : null,
            Topic = request.Topic,
            NewName = request.NewName,
            TakesOver = request.TakeOver,
            AllowsPartial = request.AllowPartial,
            IsQuick = request.Quick,
            IsPreview = request is { Follow: true, DryRun: true },
        };
        Result<V1.BackupJob> job = await RunAsync(restore, request.JobId, cancellationToken);
        return job.IsOk ? new V1.BackupsRestoreResponse { Job = job.Value } : job.Error;
    }

    public async ValueTask<Result<V1.BackupsVerifyResponse>> VerifyAsync(
        V1.BackupsVerifyRequest request,
        CancellationToken cancellationToken
    )
    {
        BackupJobRequest verify = new(BackupJobKind.Verify, request.Url) { Backup = request.BackupId };
        Result<V1.BackupJob> job = await RunAsync(verify, request.JobId, cancellationToken);
        return job.IsOk ? new V1.BackupsVerifyResponse { Job = job.Value } : job.Error;
    }

    public async ValueTask<Result<V1.BackupsDeleteResponse>> DeleteAsync(
        V1.BackupsDeleteRequest request,
        CancellationToken cancellationToken
    )
    {
        if (request is { BackupId: "", Topic: "" } or { BackupId.Length: > 0, Topic.Length: > 0 })
        {
            return new Error(ErrorCode.InvalidArgument, "name either the backup to delete or the topic to erase");
        }

        BackupJobRequest delete = new(BackupJobKind.Delete, request.Url)
        {
            Backup = request.BackupId,
            Topic = request.Topic,
            IsPreview = request.DryRun,
        };
        Result<V1.BackupJob> job = await RunAsync(delete, request.JobId, cancellationToken);
        return job.IsOk ? new V1.BackupsDeleteResponse { Job = job.Value } : job.Error;
    }

    public async ValueTask<Result<V1.BackupsPinResponse>> PinAsync(V1.BackupsPinRequest request, CancellationToken cancellationToken)
    {
        if (string.IsNullOrWhiteSpace(request.BackupId))
        {
            return new Error(ErrorCode.InvalidArgument, "name the backup to pin");
        }

        BackupJobRequest pin = new(BackupJobKind.Pin, request.Url) { Backup = request.BackupId };
        Result<V1.BackupJob> job = await RunAsync(pin, request.JobId, cancellationToken);
        return job.IsOk ? new V1.BackupsPinResponse { Job = job.Value } : job.Error;
    }

    public async ValueTask<Result<V1.BackupsFreezeResponse>> FreezeAsync(
        V1.BackupsFreezeRequest request,
        CancellationToken cancellationToken
    )
    {
        if (request is { Force: true, Undo: false })
        {
            return new Error(ErrorCode.InvalidArgument, "only an undo can be forced");
        }

        BackupJobRequest freeze = new(request.Undo ? BackupJobKind.Unfreeze : BackupJobKind.Freeze, string.Empty)
        {
            TakesOver = request.Force,
        };
        Result<V1.BackupJob> job = await RunAsync(freeze, request.JobId, cancellationToken);
        return job.IsOk ? new V1.BackupsFreezeResponse { Job = job.Value } : job.Error;
    }

    public async ValueTask<Result<V1.BackupsPromoteResponse>> PromoteAsync(
        V1.BackupsPromoteRequest request,
        CancellationToken cancellationToken
    )
    {
        if (request is { BackupId.Length: > 0, Force: false })
        {
            return new Error(ErrorCode.InvalidArgument, "only a forced promotion can choose its backup");
        }

        BackupJobRequest promote = new(BackupJobKind.Promote, string.Empty)
        {
            Backup = request.BackupId,
            TakesOver = request.Force,
            AllowsPartial = request.AllowPartial,
            IsPreview = request.DryRun,
        };
        Result<V1.BackupJob> job = await RunAsync(promote, request.JobId, cancellationToken);
        return job.IsOk ? new V1.BackupsPromoteResponse { Job = job.Value } : job.Error;
    }

    public async ValueTask<Result<V1.BackupsGetStatusResponse>> GetStatusAsync(CancellationToken cancellationToken)
    {
        BackupMonitor monitor = broker.Api.BackupJobs.Monitor;
        BackupStatus status = await monitor.WaitForStatusAsync(cancellationToken);
        MetadataImage image = broker.Image;
        V1.BackupsGetStatusResponse response = new()
        {
            Url = broker.Api.Tiering.Store?.Url ?? string.Empty,
            IntervalMs = (long)monitor.Interval.TotalMilliseconds,
            LastCompleteMs = status.CompleteAt.Value,
            LastVerifiedMs = status.VerifiedAt.Value,
            Problems = { status.Problems },
            Warnings = { status.Warnings },
            OmittedTopics = { monitor.OmittedTopics(status) },
            Role = image.Level < FeatureLevel.Standby ? string.Empty : JsonNamingPolicy.CamelCase.ConvertName(image.Role.Mode.ToString()),
            SourceUrl = image.Role.IsStandby ? image.Role.Source : string.Empty,
        };
        if (monitor.LagMillisOf(status) is { } lag)
        {
            response.LagMs = lag;
        }

        return response;
    }

    public async ValueTask<Result<V1.BackupsDownloadResponse>> DownloadAsync(
        V1.BackupsDownloadRequest request,
        CancellationToken cancellationToken
    )
    {
        BackupDownloads downloads = broker.Api.BackupJobs.Downloads;
        if (request.Position < 0)
        {
            return new Error(ErrorCode.InvalidArgument, "the position cannot be negative");
        }

        if (request.Key.Length > 0)
        {
            Result<ReadOnlyMemory<byte>> chunk = await downloads.ReadAsync(request.Url, request.Key, request.Position, cancellationToken);
            return chunk.IsOk ? new V1.BackupsDownloadResponse { Data = UnsafeByteOperations.UnsafeWrap(chunk.Value) } : chunk.Error;
        }

        Result<(string Backup, string[] Keys)> listing = await downloads.ListAsync(request.Url, request.BackupId, cancellationToken);
        return listing.IsOk
            ? new V1.BackupsDownloadResponse
            {
                BackupId = listing.Value.Backup,
                Keys = { listing.Value.Keys.Skip(int.CreateSaturating(request.Position)).Take(KeysPerPage) },
            }
            : listing.Error;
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
                Damage = { report.Damage },
            }
            : error;
    }
}
