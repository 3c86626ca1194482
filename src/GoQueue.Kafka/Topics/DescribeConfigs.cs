using GoQueue.Kafka.Groups;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Topics;

namespace GoQueue.Kafka.Topics;

internal sealed partial class DescribeConfigsRequest
{
    public const byte OfTopic = 2;
    public const byte SetForNode = 4;
    public const byte Unset = 5;
    public const byte OfNode = 4;
    private const byte SetForTopic = 1;

    /// <summary>Returns the config source. Unchanged settings must be reported as defaults, or tools detect configuration drift.</summary>
    public static byte SourceOf(TopicConfig config, TopicSettings topic, TopicSettings defaults) =>
        topic.KafkaHints.IsExplicit(config.Name) || config.Read(topic) != config.Default(topic, defaults)
            ? SetForTopic
            : DefaultSourceOf(config, topic, defaults);

    public void Write(ResponseWriter to, IKafkaBroker broker, ClientNames names, IKafkaClient client, ClusterNodes nodes) =>
        new DescribeConfigsResponse { Resources = Array.ConvertAll(Resources, asked => Show(asked, broker, names, client, nodes)) }.Write(
            to
        );

    private DescribeConfigsResponse.Resource Show(
        Resource asked,
        IKafkaBroker broker,
        ClientNames names,
        IKafkaClient client,
        ClusterNodes nodes
    )
    {
        if (asked.Kind == GroupConfigApi.ResourceType)
        {
            return GroupConfigApi.Describe(asked, broker, names);
        }

        TopicImage? topic = null;
        KafkaError error = asked.Kind switch
        {
            OfTopic => names.Find(asked.Name, AclOperation.DescribeConfigs, out topic),
            OfNode => client.Authorize(AclOperation.DescribeConfigs, ResourceKind.Cluster) is null
                ? KafkaError.None
                : KafkaError.ClusterAuthorizationFailed,
            _ => KafkaError.InvalidRequest,
        };
        TopicSettings defaults = broker.Topics.Defaults;
        IEnumerable<DescribeConfigsResponse.Config> all =
            error != KafkaError.None ? []
            : topic is null ? new DynamicBrokerConfigs(broker, client, nodes).Describe(asked.Name, WithPlaces)
            : TopicConfig
                .All.Where(config => config.IsListed || asked.Keys is { Length: > 0 })
                .Select(config => new DescribeConfigsResponse.Config
                {
                    Name = config.Name,
                    Value = config.Read(topic.Settings),
                    Source = SourceOf(config, topic.Settings, defaults),
                    Places = WithPlaces ? [.. SynonymsOf(config, topic.Settings, defaults)] : [],
                    Type = config.Type,
                });
        return new DescribeConfigsResponse.Resource
        {
            Error = error,
            Why = error == KafkaError.InvalidRequest ? "only topics, groups and brokers have settings" : null,
            Kind = asked.Kind,
            Name = asked.Name,
            Configs = [.. all.Where(config => asked.Keys is not { Length: > 0 } keys || keys.Contains(config.Name))],
        };
    }

    private static byte DefaultSourceOf(TopicConfig config, TopicSettings topic, TopicSettings defaults) =>
        config.Default(topic, defaults) == config.Default(topic, TopicSettings.Default) ? Unset : SetForNode;

    /// <summary>Returns the topic's own value, if it has one, and then the broker config that it overrides.</summary>
    private static IEnumerable<DescribeConfigsResponse.Place> SynonymsOf(TopicConfig config, TopicSettings topic, TopicSettings defaults)
    {
        if (SourceOf(config, topic, defaults) == SetForTopic)
        {
            yield return new()
            {
                Name = config.Name,
                Value = config.Read(topic),
                Source = SetForTopic,
            };
        }

        if (BrokerConfigs.SynonymOf(config) is { } name)
        {
            yield return new()
            {
                Name = name,
                Value = config.Default(topic, defaults),
                Source = DefaultSourceOf(config, topic, defaults),
            };
        }
    }
}
