using GoQueue.Kafka.Groups;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata.Access;

namespace GoQueue.Kafka.Topics;

/// <remarks>The broker has no configs for loggers or client metrics, so it lists none (KIP-1142).</remarks>
internal sealed partial class ListConfigResourcesRequest
{
    private const byte OfLogger = 8;
    private const byte OfClientMetrics = 16;

    private static readonly byte[] AllKinds =
    [
        DescribeConfigsRequest.OfTopic,
        DescribeConfigsRequest.OfNode,
        OfLogger,
        OfClientMetrics,
        GroupConfigApi.ResourceType,
    ];

    public void Write(ResponseWriter to, IKafkaBroker broker, ClientNames names, IKafkaClient client, ClusterNodes nodes)
    {
        byte[] kinds =
            to.Version == 0 ? [OfClientMetrics]
            : Kinds.Length == 0 ? AllKinds
            : [.. Kinds.Distinct()];
        KafkaError error =
            client.Authorize(AclOperation.DescribeConfigs, ResourceKind.Cluster) is not null ? KafkaError.ClusterAuthorizationFailed
            : kinds.Except(AllKinds).Any() ? KafkaError.UnsupportedVersion
            : KafkaError.None;
        IEnumerable<ListConfigResourcesResponse.Resource> resources =
            from kind in error == KafkaError.None ? kinds : []
            from name in NamesOf(kind)
            select new ListConfigResourcesResponse.Resource { Name = name, Kind = kind };
        new ListConfigResourcesResponse { Error = error, Resources = [.. resources] }.Write(to);

        IEnumerable<string> NamesOf(byte kind) =>
            kind switch
            {
                DescribeConfigsRequest.OfTopic => names.Topics().Select(topic => names.ToExternal(topic.Name)),
                DescribeConfigsRequest.OfNode => nodes.Reachable().Select(static node => $"{node.Number}"),
                GroupConfigApi.ResourceType => broker
                    .Image.Groups.Where(group => group.Settings is { ExpiresWhenIdle: false } && names.IsGroupVisible(group.Name))
                    .Select(group => names.ToGroupId(group.Name)),
                _ => [],
            };
    }
}
