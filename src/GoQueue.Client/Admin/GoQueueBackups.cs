using GoQueue.Client.Transport;
using GoQueue.Contracts.V1;

namespace GoQueue.Client;

/// <summary>
/// The calls from which <c>goqueue snapshot</c> builds a backup and a restore; docs/internals/formats/backup.md gives their order. All
/// calls are idempotent and require the admin role. This class is thread-safe. Failures throw <see cref="GoQueueException"/>.
/// </summary>
public sealed class GoQueueBackups
{
    private const string Service = "/goqueue.v1.Backups/";

    private readonly ClusterCaller caller;

    internal GoQueueBackups(ClusterCaller caller) => this.caller = caller;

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
}
