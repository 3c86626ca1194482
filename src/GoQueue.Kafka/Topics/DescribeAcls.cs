using GoQueue.Kafka.Protocol;

namespace GoQueue.Kafka.Topics;

internal sealed partial class DescribeAclsRequest
{
    /// <summary>Responds with SECURITY_DISABLED. Tools then assume that ACLs are managed elsewhere and hide their ACL pages.</summary>
    public static void Refuse(ResponseWriter to) =>
        new DescribeAclsResponse
        {
            Error = KafkaError.SecurityDisabled,
            Why = "ACLs are not available through the Kafka protocol; use goqueue acl to list and change them",
        }.Write(to);
}
