using GoQueue.Kafka.Serving;
using GoQueue.Metadata.Access;

namespace GoQueue.Kafka.Security;

/// <summary>The operations that Kafka defines for each resource type.</summary>
internal static class ResourceOperations
{
    private static readonly AclOperation[] Common = [AclOperation.Describe, AclOperation.DescribeConfigs, AclOperation.AlterConfigs];
    private static readonly AclOperation[] Group = [.. Common, AclOperation.Read, AclOperation.Delete];
    private static readonly AclOperation[] Topic = [.. Group, AclOperation.Write, AclOperation.Create, AclOperation.Alter];
    private static readonly AclOperation[] Cluster =
    [
        .. Common,
        AclOperation.Create,
        AclOperation.Alter,
        AclOperation.ClusterAction,
        AclOperation.IdempotentWrite,
    ];

    /// <summary>Returns the client's operations as a bit field, which is empty if the client may not describe the resource.</summary>
    public static int AllowedFor(IKafkaClient client, ResourceKind kind, string name)
    {
        AclOperation[] operations = kind switch
        {
            ResourceKind.Topic => Topic,
            ResourceKind.Group => Group,
            _ => Cluster,
        };
        return client.IsVisible(kind, name)
            ? operations.Where(operation => client.IsAllowed(operation, kind, name)).Sum(static operation => 1 << (int)operation)
            : 0;
    }
}
