using Google.Protobuf;
using GoQueue.Client.Transport;
using GoQueue.Contracts.V1;
using ErrorCode = GoQueue.Core.ErrorCode;

namespace GoQueue.Client;

/// <summary>
/// Backs up the cluster to an object store and restores it.
/// Also has the export and import calls of <c>goqueue snapshot</c>; docs/internals/formats/backup.md gives their order. All
/// calls are idempotent and require the admin role. This class is thread-safe. Failures throw <see cref="GoQueueException"/>.
/// </summary>
public sealed class GoQueueBackups
{
    private const string Service = "/goqueue.v1.Backups/";

    /// <summary>With the backoff, long enough for the election of a controller.</summary>
    private const int MaxRetries = 20;

    private static readonly TimeSpan RetryBackoff = TimeSpan.FromMilliseconds(500);

    private readonly ClusterCaller caller;

    internal GoQueueBackups(ClusterCaller caller) => this.caller = caller;

    /// <summary>Writes a consistent backup to an object store, and waits until it is complete.</summary>
    /// <param name="request">The location. Without a URL, the continuous backup is updated.</param>
    /// <param name="progress">Called about every 5 seconds while the job runs.</param>
    /// <param name="cancellationToken">Cancels the wait, but not the job.</param>
    public Task<BackupJob> CreateAsync(
        BackupsCreateRequest request,
        Action<BackupJob>? progress = null,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(request);
        return FollowAsync(
            "Create",
            request.JobId,
            id => new BackupsCreateRequest(request) { JobId = id },
            BackupsCreateResponse.Parser,
            static response => response.Job,
            progress,
            cancellationToken
        );
    }

    /// <summary>Lists the backups in a location, newest first.</summary>
    /// <param name="request">The location. Without a URL, the continuous backups are listed.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task<BackupsListResponse> ListAsync(BackupsListRequest request, CancellationToken cancellationToken = default) =>
        caller.CallAsync(Service + "List", request, BackupsListResponse.Parser, isRepeatable: true, cancellationToken);

    /// <summary>Restores a cluster or one topic from a backup, and waits for the end. After a failure, another call resumes.</summary>
    /// <param name="request">The location and the backup.</param>
    /// <param name="progress">Called about every 5 seconds while the job runs.</param>
    /// <param name="cancellationToken">Cancels the wait, but not the job.</param>
    public Task<BackupJob> RestoreAsync(
        BackupsRestoreRequest request,
        Action<BackupJob>? progress = null,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(request);
        return FollowAsync(
            "Restore",
            request.JobId,
            id => new BackupsRestoreRequest(request) { JobId = id },
            BackupsRestoreResponse.Parser,
            static response => response.Job,
            progress,
            cancellationToken
        );
    }

    /// <summary>Reads every object of the backups. The result lists the missing and corrupt objects as damage.</summary>
    /// <param name="request">The location and, optionally, one backup.</param>
    /// <param name="progress">Called about every 5 seconds while the job runs.</param>
    /// <param name="cancellationToken">Cancels the wait, but not the job.</param>
    public Task<BackupJob> VerifyAsync(
        BackupsVerifyRequest request,
        Action<BackupJob>? progress = null,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(request);
        return FollowAsync(
            "Verify",
            request.JobId,
            id => new BackupsVerifyRequest(request) { JobId = id },
            BackupsVerifyResponse.Parser,
            static response => response.Job,
            progress,
            cancellationToken
        );
    }

    /// <summary>Deletes a backup, or erases a permanently deleted topic from all backups in a location.</summary>
    /// <param name="request">The location, and the backup or the topic.</param>
    /// <param name="progress">Called about every 5 seconds while the job runs.</param>
    /// <param name="cancellationToken">Cancels the wait, but not the job.</param>
    public Task<BackupJob> DeleteAsync(
        BackupsDeleteRequest request,
        Action<BackupJob>? progress = null,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(request);
        return FollowAsync(
            "Delete",
            request.JobId,
            id => new BackupsDeleteRequest(request) { JobId = id },
            BackupsDeleteResponse.Parser,
            static response => response.Job,
            progress,
            cancellationToken
        );
    }

    /// <summary>Keeps an existing backup until it is deleted by its id.</summary>
    /// <param name="request">The location and the backup.</param>
    /// <param name="progress">Called about every 5 seconds while the job runs.</param>
    /// <param name="cancellationToken">Cancels the wait, but not the job.</param>
    public Task<BackupJob> PinAsync(
        BackupsPinRequest request,
        Action<BackupJob>? progress = null,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(request);
        return FollowAsync(
            "Pin",
            request.JobId,
            id => new BackupsPinRequest(request) { JobId = id },
            BackupsPinResponse.Parser,
            static response => response.Job,
            progress,
            cancellationToken
        );
    }

    /// <summary>Stops all writes and takes a final backup, or resumes the writes.</summary>
    /// <param name="request">Whether to undo a freeze.</param>
    /// <param name="progress">Called about every 5 seconds while the job runs.</param>
    /// <param name="cancellationToken">Cancels the wait, but not the job.</param>
    public Task<BackupJob> FreezeAsync(
        BackupsFreezeRequest request,
        Action<BackupJob>? progress = null,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(request);
        return FollowAsync(
            "Freeze",
            request.JobId,
            id => new BackupsFreezeRequest(request) { JobId = id },
            BackupsFreezeResponse.Parser,
            static response => response.Job,
            progress,
            cancellationToken
        );
    }

    /// <summary>Makes a standby the active cluster. After a failure, another call resumes.</summary>
    /// <param name="request">Whether to proceed without a final backup.</param>
    /// <param name="progress">Called about every 5 seconds while the job runs.</param>
    /// <param name="cancellationToken">Cancels the wait, but not the job.</param>
    public Task<BackupJob> PromoteAsync(
        BackupsPromoteRequest request,
        Action<BackupJob>? progress = null,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(request);
        return FollowAsync(
            "Promote",
            request.JobId,
            id => new BackupsPromoteRequest(request) { JobId = id },
            BackupsPromoteResponse.Parser,
            static response => response.Job,
            progress,
            cancellationToken
        );
    }

    /// <summary>Returns the state of the object store and of the continuous backup.</summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task<BackupsGetStatusResponse> GetStatusAsync(CancellationToken cancellationToken = default) =>
        caller.CallAsync(
            Service + "GetStatus",
            new BackupsGetStatusRequest(),
            BackupsGetStatusResponse.Parser,
            isRepeatable: true,
            cancellationToken
        );

    /// <summary>Returns one page of the keys of a backup's objects, or a chunk of one object.</summary>
    /// <param name="request">The backup or the key, and the position.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task<BackupsDownloadResponse> DownloadAsync(BackupsDownloadRequest request, CancellationToken cancellationToken = default) =>
        caller.CallAsync(Service + "Download", request, BackupsDownloadResponse.Parser, isRepeatable: true, cancellationToken);

    /// <summary>Returns one page of the metadata entries of a kind.</summary>
    /// <param name="request">The kind, and the name after which the page starts.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task<BackupsExportMetadataResponse> ExportMetadataAsync(
        BackupsExportMetadataRequest request,
        CancellationToken cancellationToken = default
    ) => caller.CallAsync(Service + "ExportMetadata", request, BackupsExportMetadataResponse.Parser, isRepeatable: true, cancellationToken);

    /// <summary>Returns the next chunk of a partition. After PreconditionFailed, start again without a page token.</summary>
    /// <param name="request">The partition and the page token.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task<BackupsExportPartitionResponse> ExportPartitionAsync(
        BackupsExportPartitionRequest request,
        CancellationToken cancellationToken = default
    ) =>
        caller.CallAsync(
            Service + "ExportPartition",
            request,
            BackupsExportPartitionResponse.Parser,
            isRepeatable: true,
            cancellationToken
        );

    /// <summary>Adds metadata entries other than topics. Error code: SchemaIdMismatch.</summary>
    /// <param name="request">The entries.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task<BackupsImportMetadataResponse> ImportMetadataAsync(
        BackupsImportMetadataRequest request,
        CancellationToken cancellationToken = default
    ) => caller.CallAsync(Service + "ImportMetadata", request, BackupsImportMetadataResponse.Parser, isRepeatable: true, cancellationToken);

    /// <summary>Chooses the id and the replicas of a topic to restore. Error code: TopicAlreadyExists.</summary>
    /// <param name="request">The backup's id and the topic's entry.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task<BackupsPlanTopicResponse> PlanTopicAsync(BackupsPlanTopicRequest request, CancellationToken cancellationToken = default) =>
        caller.CallAsync(Service + "PlanTopic", request, BackupsPlanTopicResponse.Parser, isRepeatable: true, cancellationToken);

    /// <summary>Starts or resumes the upload of a partition.</summary>
    /// <param name="request">A partition of a plan.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task<BackupsOpenPartitionResponse> OpenPartitionAsync(
        BackupsOpenPartitionRequest request,
        CancellationToken cancellationToken = default
    ) => caller.CallAsync(Service + "OpenPartition", request, BackupsOpenPartitionResponse.Parser, isRepeatable: true, cancellationToken);

    /// <summary>Uploads a chunk of a partition. After PreconditionFailed, open the partition again.</summary>
    /// <param name="request">The data and its position.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task<BackupsImportPartitionResponse> ImportPartitionAsync(
        BackupsImportPartitionRequest request,
        CancellationToken cancellationToken = default
    ) =>
        caller.CallAsync(
            Service + "ImportPartition",
            request,
            BackupsImportPartitionResponse.Parser,
            isRepeatable: true,
            cancellationToken
        );

    /// <summary>Creates a topic from its uploaded partitions.</summary>
    /// <param name="request">The plan and the topic's entry.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task<BackupsCommitTopicResponse> CommitTopicAsync(
        BackupsCommitTopicRequest request,
        CancellationToken cancellationToken = default
    ) => caller.CallAsync(Service + "CommitTopic", request, BackupsCommitTopicResponse.Parser, isRepeatable: true, cancellationToken);

    /// <summary>Deletes the uploaded partitions of a topic that was not committed.</summary>
    /// <param name="request">The topic id of a plan.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task<BackupsCancelTopicResponse> CancelTopicAsync(
        BackupsCancelTopicRequest request,
        CancellationToken cancellationToken = default
    ) => caller.CallAsync(Service + "CancelTopic", request, BackupsCancelTopicResponse.Parser, isRepeatable: true, cancellationToken);

    /// <summary>Polls a job. Once it has started, a failover of the controller is retried, which continues the job.</summary>
    private async Task<BackupJob> FollowAsync<TResponse>(
        string method,
        string id,
        Func<string, IMessage> requestOf,
        MessageParser<TResponse> parser,
        Func<TResponse, BackupJob> jobOf,
        Action<BackupJob>? progress,
        CancellationToken cancellationToken
    )
        where TResponse : IMessage<TResponse>
    {
        for (int retries = 0; ; )
        {
            try
            {
                BackupJob job = jobOf(
                    await caller
                        .CallAsync(Service + method, requestOf(id), parser, isRepeatable: true, cancellationToken)
                        .ConfigureAwait(false)
                );
                if (job.Finished)
                {
                    return job;
                }

                id = job.JobId;
                progress?.Invoke(job);
            }
            catch (GoQueueException failure) when (id.Length > 0 && retries < MaxRetries && IsFailover(failure.Code))
            {
                retries++;
                await Task.Delay(RetryBackoff, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    private static bool IsFailover(ErrorCode code) =>
        code
            is ErrorCode.Unreachable
                or ErrorCode.Timeout
                or ErrorCode.ShuttingDown
                or ErrorCode.MetadataUnavailable
                or ErrorCode.OutcomeUnknown;
}
