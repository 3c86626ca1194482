using GoQueue.Server.Protocols.Calls;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Backups;

/// <summary>The calls for backups and restores. They bypass ACLs, quotas and validation, so they require the admin role.</summary>
internal sealed class BackupCalls(BackupService backups, RestoreService restores, BackupJobService jobs) : IFeature
{
    public static void AddServices(IServiceCollection services)
    {
        services.AddSingleton<BackupService>();
        services.AddSingleton<RestoreService>();
        services.AddSingleton<BackupJobService>();
    }

    public void Declare(CallTable calls)
    {
        calls
            .Unary<V1.BackupsCreateRequest, V1.BackupsCreateResponse>(jobs.CreateAsync)
            .NeedsAdmin()
            .Rest("POST /v1/backups", BackupDocs.Create)
            .FromBody()
            .Returns(static response => response.Job);
        calls
            .Unary<V1.BackupsListRequest, V1.BackupsListResponse>(jobs.ListAsync)
            .NeedsAdmin()
            .Rest("GET /v1/backups", BackupDocs.List)
            .FromQuery(["url"], static (request, query) => request.Url = query.Text("url") ?? string.Empty);
        calls
            .Unary<V1.BackupsRestoreRequest, V1.BackupsRestoreResponse>(jobs.RestoreAsync)
            .NeedsAdmin()
            .Rest("POST /v1/cluster/restore", BackupDocs.Restore)
            .AcceptsDryRunOnly()
            .FromBody()
            .FromQuery(["dryRun"], static (request, query) => request.DryRun |= query.Flag("dryRun"))
            .Returns(static response => response.Job);
        calls
            .Unary<V1.BackupsVerifyRequest, V1.BackupsVerifyResponse>(jobs.VerifyAsync)
            .NeedsAdmin()
            .Rest("POST /v1/backups/verify", BackupDocs.Verify)
            .FromBody()
            .Returns(static response => response.Job);
        calls
            .Unary<V1.BackupsDeleteRequest, V1.BackupsDeleteResponse>(jobs.DeleteAsync)
            .NeedsAdmin()
            .Rest("POST /v1/backups/delete", BackupDocs.Delete)
            .AcceptsDryRunOnly()
            .FromBody()
            .FromQuery(["dryRun"], static (request, query) => request.DryRun |= query.Flag("dryRun"))
            .Returns(static response => response.Job);
        calls
            .Unary<V1.BackupsPinRequest, V1.BackupsPinResponse>(jobs.PinAsync)
            .NeedsAdmin()
            .Rest("POST /v1/backups/pin", BackupDocs.Pin)
            .FromBody()
            .Returns(static response => response.Job);
        calls
            .Unary<V1.BackupsFreezeRequest, V1.BackupsFreezeResponse>(jobs.FreezeAsync)
            .NeedsAdmin()
            .Rest("POST /v1/cluster/freeze", BackupDocs.Freeze)
            .FromBody()
            .Returns(static response => response.Job);
        calls
            .Unary<V1.BackupsPromoteRequest, V1.BackupsPromoteResponse>(jobs.PromoteAsync)
            .NeedsAdmin()
            .Rest("POST /v1/backups/promote", BackupDocs.Promote)
            .AcceptsDryRunOnly()
            .FromBody()
            .FromQuery(["dryRun"], static (request, query) => request.DryRun |= query.Flag("dryRun"))
            .Returns(static response => response.Job);
        calls
            .Unary<V1.BackupsGetStatusRequest, V1.BackupsGetStatusResponse>(
                (V1.BackupsGetStatusRequest _, CancellationToken token) => jobs.GetStatusAsync(token)
            )
            .NeedsAdmin()
            .Rest("GET /v1/backups/status", BackupDocs.GetStatus);
        calls.Unary<V1.BackupsDownloadRequest, V1.BackupsDownloadResponse>(jobs.DownloadAsync).NeedsAdmin().Audited(isFrequent: true);
        calls.Unary<V1.BackupsExportMetadataRequest, V1.BackupsExportMetadataResponse>(backups.ExportMetadataAsync).NeedsAdmin();
        calls
            .Unary<V1.BackupsExportPartitionRequest, V1.BackupsExportPartitionResponse>(backups.ExportPartitionAsync)
            .NeedsAdmin()
            .Audited(isFrequent: true);
        calls.Unary<V1.BackupsImportMetadataRequest, V1.BackupsImportMetadataResponse>(restores.ImportMetadataAsync).NeedsAdmin();
        calls.Unary<V1.BackupsPlanTopicRequest, V1.BackupsPlanTopicResponse>(restores.PlanAsync).NeedsAdmin();
        calls
            .Unary<V1.BackupsOpenPartitionRequest, V1.BackupsOpenPartitionResponse>(restores.OpenAsync)
            .NeedsAdmin()
            .Audited(isFrequent: true);
        calls
            .Unary<V1.BackupsImportPartitionRequest, V1.BackupsImportPartitionResponse>(restores.WriteAsync)
            .NeedsAdmin()
            .Audited(isFrequent: true);
        calls.Unary<V1.BackupsCommitTopicRequest, V1.BackupsCommitTopicResponse>(restores.CommitAsync).NeedsAdmin();
        calls.Unary<V1.BackupsCancelTopicRequest, V1.BackupsCancelTopicResponse>(restores.CancelAsync).NeedsAdmin();
    }
}
