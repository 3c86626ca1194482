using GoQueue.Kafka.Protocol;

namespace GoQueue.Kafka.Topics;

internal sealed partial class DescribeAclsRequest
{
    /// <summary>Tools take this for a cluster whose rules are elsewhere, and hide their pages about them.</summary>
    public static void Refuse(Answer to) => new DescribeAclsResponse
    {
        Error = KafkaError.SecurityDisabled, Why =
        "ACLs are not available through the Kafka protocol; use goqueue acl to list and change them"
    }.Write(to);
}
