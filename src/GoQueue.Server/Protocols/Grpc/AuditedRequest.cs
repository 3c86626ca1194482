using Google.Protobuf;
using GoQueue.Server.Security.Audit;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Protocols.Grpc;

/// <summary>Formats a gRPC request for the audit log.</summary>
internal static class AuditedRequest
{
    /// <summary>Marks the audit entry of a request message whose field <c>dry_run</c> is set.</summary>
    public static void RecordDryRun(HttpContext http, object request) =>
        AuditTrail.RecordDryRun(
            http,
            http.Features.Get<AuditTrail>() is not null
                && request is IMessage message
                && message.Descriptor.FindFieldByName("dry_run")?.Accessor.GetValue(message) is true
        );

    /// <summary>Returns JSON without backup data, which contains messages and credential hashes.</summary>
    public static string Format(object request)
    {
        object audited = request switch
        {
            V1.BackupsExportPartitionRequest export => new V1.BackupsExportPartitionRequest { TopicId = export.TopicId },
            V1.BackupsImportMetadataRequest import => new V1.BackupsImportMetadataRequest
            {
                Prefix = import.Prefix,
                ValidateOnly = import.ValidateOnly,
            },
            V1.BackupsPlanTopicRequest plan => new V1.BackupsPlanTopicRequest(plan) { Entry = ByteString.Empty },
            V1.BackupsImportPartitionRequest upload => new V1.BackupsImportPartitionRequest { Target = upload.Target },
            V1.BackupsCommitTopicRequest commit => new V1.BackupsCommitTopicRequest { TopicId = commit.TopicId, Prefix = commit.Prefix },
            _ => request,
        };
        return audited.ToString() ?? string.Empty;
    }
}
