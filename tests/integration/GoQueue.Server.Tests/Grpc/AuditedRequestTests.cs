using Google.Protobuf;
using GoQueue.Contracts.V1;
using GoQueue.Server.Protocols.Grpc;

namespace GoQueue.Server.Tests.Grpc;

public sealed class AuditedRequestTests
{
    [Fact]
    public void Restored_messages_and_credentials_stay_out_of_the_audit_log()
    {
        ByteString secret = ByteString.CopyFromUtf8("secret");
        IMessage[] requests =
        [
            new BackupsImportMetadataRequest { Entries = { secret }, Prefix = "visible" },
            new BackupsImportPartitionRequest
            {
                Data = secret,
                Target = new RestorePartition { TopicId = "visible" },
            },
        ];

        foreach (string audited in requests.Select(AuditedRequest.Format))
        {
            Assert.DoesNotContain(secret.ToBase64(), audited, StringComparison.Ordinal);
            Assert.Contains("visible", audited, StringComparison.Ordinal);
        }
    }
}
