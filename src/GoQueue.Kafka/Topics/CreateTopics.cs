using GoQueue.Broker.Topics;
using GoQueue.Core;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Topics;

namespace GoQueue.Kafka.Topics;

internal sealed partial class CreateTopicsRequest
{
    public async ValueTask HandleAsync(ResponseWriter to, IKafkaBroker broker, ClientNames names, CancellationToken gone)
    {
        CreateTopicsResponse.Topic[] topics = new CreateTopicsResponse.Topic[Topics.Length];
        for (int i = 0; i < topics.Length; i++)
        {
            (KafkaError error, string? reason, TopicImage? topic) = await CreateAsync(Topics[i], broker, names, gone);
            topics[i] = new CreateTopicsResponse.Topic
            {
                Name = Topics[i].Name,
                Id = topic?.Id.Value ?? default,
                Error = error,
                Why = names.ToExternalText(reason),
                Partitions = topic?.Partitions.Count ?? -1,
                Replicas = (short)(topic?.Settings.ReplicationFactor ?? -1),
                Configs = topic is null
                    ? null
                    : [.. TopicConfig.All.Where(static config => config.IsListed).Select(config => Show(config, topic.Settings))],
            };
        }

        new CreateTopicsResponse { Topics = topics }.Write(to);
    }

    private static CreateTopicsResponse.Config Show(TopicConfig config, TopicSettings topic) =>
        new()
        {
            Name = config.Name,
            Value = config.Read(topic),
            Source = DescribeConfigsRequest.SourceOf(config, topic),
        };

    private async ValueTask<(KafkaError Error, string? Why, TopicImage? Topic)> CreateAsync(
        Topic wanted,
        IKafkaBroker broker,
        ClientNames names,
        CancellationToken gone
    )
    {
        if (wanted.Placements.Length > 0)
        {
            return (
                KafkaError.InvalidReplicaAssignment,
                "manual replica assignment is not supported; specify a replication factor instead",
                null
            );
        }

        // A topic created through this API is written by Kafka clients, most of which partition by murmur2.
        TopicSettingsPatch patch = new()
        {
            ReplicationFactor = wanted.Replicas < 0 ? null : wanted.Replicas,
            Partitioner = Partitioner.Murmur2,
        };
        foreach (Config config in wanted.Configs)
        {
            if (TopicConfig.Set(ref patch, config.Name, config.Value) is { } wrong)
            {
                return (KafkaError.InvalidConfig, wrong, null);
            }
        }

        patch = SchemaConfigs.Complete(patch, TopicSettings.Default);
        KafkaError error = names.Find(wanted.Name, AccessActions.Create, out TopicImage? before);
        if (error is not (KafkaError.None or KafkaError.UnknownTopicOrPartition))
        {
            return (error, null, null);
        }

        if (IsDryRun)
        {
            Error? rejection = patch.ApplyTo(TopicSettings.Default).Validate();
            return before is not null ? (KafkaError.TopicAlreadyExists, null, null)
                : rejection is { } no ? (no.Code.ToKafka(), no.Detail, null)
                : (KafkaError.None, null, null);
        }

        Result<TopicImage> created = await broker.Topics.CreateAsync(
            new CreateTopic(names.ToInternal(wanted.Name), wanted.Partitions < 0 ? null : wanted.Partitions, patch)
            {
                Creator = names.Creator,
            },
            gone
        );
        return created.TryGet(out TopicImage? topic, out Error failed)
            ? (KafkaError.None, null, topic)
            : (failed.Code.ToAdminError(), failed.Detail, null);
    }
}

internal static class AdminErrors
{
    /// <summary>Maps the error of an admin request. Clients retry these requests only on NOT_CONTROLLER.</summary>
    public static KafkaError ToAdminError(this ErrorCode code) =>
        code switch
        {
            ErrorCode.MetadataUnavailable or ErrorCode.Overloaded or ErrorCode.ShuttingDown => KafkaError.NotController,
            ErrorCode.InvalidArgument or ErrorCode.PreconditionFailed => KafkaError.InvalidRequest,
            _ => code.ToKafka(),
        };
}
