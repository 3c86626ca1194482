using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Topics;

namespace GoQueue.Kafka.Topics;

internal sealed partial class DescribeConfigsRequest
{
    public const byte OfTopic = 2;
    private const byte OfNode = 4;
    private const byte SetForTopic = 1;
    private const byte SetForNode = 4;
    private const byte Unset = 5;

    /// <summary>Returns the config source. Unchanged settings must be reported as defaults, or tools detect configuration drift.</summary>
    public static byte SourceOf(TopicConfig config, TopicSettings topic) =>
        config.Read(topic) == config.Default(topic) ? Unset : SetForTopic;

    public void Write(ResponseWriter to, IKafkaBroker broker, ClientNames names, IKafkaClient client, ClusterNodes nodes) =>
        new DescribeConfigsResponse { Resources = Array.ConvertAll(Resources, asked => Show(asked, broker, names, client, nodes)) }.Write(
            to
        );

    private static DescribeConfigsResponse.Resource Show(
        Resource asked,
        IKafkaBroker broker,
        ClientNames names,
        IKafkaClient client,
        ClusterNodes nodes
    )
    {
        TopicImage? topic = null;
        KafkaError error = asked.Kind switch
        {
            OfTopic => names.Find(asked.Name, AccessActions.Describe, out topic),
            OfNode => client.Authorize(AccessActions.Describe, ResourceKind.Cluster) is null
                ? KafkaError.None
                : KafkaError.ClusterAuthorizationFailed,
            _ => KafkaError.InvalidRequest,
        };
        IEnumerable<DescribeConfigsResponse.Config> all =
            error != KafkaError.None ? []
            : topic is null ? ConfigsOf(broker, nodes)
            : TopicConfig
                .All.Where(config => config.IsListed || asked.Keys is { Length: > 0 })
                .Select(config => new DescribeConfigsResponse.Config
                {
                    Name = config.Name,
                    Value = config.Read(topic.Settings),
                    Source = SourceOf(config, topic.Settings),
                    Type = config.Type,
                });
        return new DescribeConfigsResponse.Resource
        {
            Error = error,
            Why = error == KafkaError.InvalidRequest ? "only topics and brokers have settings" : null,
            Kind = asked.Kind,
            Name = asked.Name,
            Configs = [.. all.Where(config => asked.Keys is not { Length: > 0 } keys || keys.Contains(config.Name))],
        };
    }

    /// <summary>
    /// Returns the broker configs that tools check before offering a feature. Other node settings have their own names (<c>goqueue
    /// config</c>).
    /// </summary>
    private static DescribeConfigsResponse.Config[] ConfigsOf(IKafkaBroker broker, ClusterNodes nodes) =>
        [
            Fixed("auto.create.topics.enable", broker.AutoCreatesTopics ? "true" : "false", SetForNode, 1),
            Fixed("default.replication.factor", $"{Math.Min(3, Math.Max(1, nodes.Reachable().Count))}", Unset, 3),
            Fixed("inter.broker.protocol.version", "3.9", Unset, 2),
            Fixed("num.partitions", $"{broker.DefaultPartitions}", Unset, 3),
        ];

    private static DescribeConfigsResponse.Config Fixed(string name, string value, byte source, byte type) =>
        new()
        {
            Name = name,
            Value = value,
            IsFixed = true,
            Source = source,
            Type = type,
        };
}
