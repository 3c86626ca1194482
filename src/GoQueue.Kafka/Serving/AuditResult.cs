using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Security;
using GoQueue.Kafka.Topics;

namespace GoQueue.Kafka.Serving;

/// <summary>
/// Derives the result in the audit log from the error codes that the client receives, so that no handler has to report it.
/// </summary>
internal static class AuditResult
{
    public static string Of(KafkaRequest request, ResponseWriter response)
    {
        string result =
            response.FirstError == KafkaError.None ? "ok"
            : response.HasSuccessfulEntry ? $"partly refused: {response.FirstError}"
            : $"refused: {response.FirstError}";
        bool isDryRun =
            request
            is CreateTopicsRequest { IsDryRun: true }
                or CreatePartitionsRequest { IsDryRun: true }
                or AlterConfigsRequest { IsDryRun: true }
                or IncrementalAlterConfigsRequest { IsDryRun: true }
                or AlterClientQuotasRequest { IsDryRun: true };
        return isDryRun ? $"dry run: {result}" : result;
    }
}
