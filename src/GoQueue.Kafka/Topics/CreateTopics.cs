using GoQueue.Broker.Topics;
using GoQueue.Core;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Topics;

namespace GoQueue.Kafka.Topics;

internal sealed partial class CreateTopicsRequest
{
    public async ValueTask HandleAsync(
        ResponseWriter to,
        IKafkaBroker broker,
        ClientNames names,
        ClusterNodes nodes,
        CancellationToken cancellationToken
    )
    {
        CreateTopicsResponse.Topic[] topics = new CreateTopicsResponse.Topic[Topics.Length];
        for (int i = 0; i < topics.Length; i++)
        {
            (KafkaError error, string? reason, TopicImage? topic) = await CreateAsync(Topics[i], broker, names, nodes, cancellationToken);
            names.AuditEntry(Topics[i].Name, error);
            topics[i] = new CreateTopicsResponse.Topic
            {
                Name = Topics[i].Name,
                Id = IsDryRun || topic is null ? Guid.Empty : topic.Id.Value,
                Error = error,
                Why = names.ToExternalText(reason),
                Partitions = topic?.Partitions.Count ?? -1,
                Replicas = (short)(topic?.Settings.ReplicationFactor ?? -1),
                Configs = topic is null
                    ? null
                    :
                    [
                        .. TopicConfig
                            .All.Where(static config => config.IsListed)
                            .Select(config => Show(config, topic.Settings, broker.Topics.Defaults)),
                    ],
            };
        }

        new CreateTopicsResponse { Topics = topics }.Write(to);
    }

    private static CreateTopicsResponse.Config Show(TopicConfig config, TopicSettings topic, TopicSettings defaults) =>
        new()
        {
            Name = config.Name,
            Value = config.Read(topic),
            Source = DescribeConfigsRequest.SourceOf(config, topic, defaults),
        };

    private async ValueTask<(KafkaError Error, string? Why, TopicImage? Topic)> CreateAsync(
        Topic wanted,
        IKafkaBroker broker,
        ClientNames names,
        ClusterNodes nodes,
        CancellationToken cancellationToken
    )
    {
        bool isAssigned = wanted.Placements.Length > 0;
        if (isAssigned && (wanted.Partitions != -1 || wanted.Replicas != -1))
        {
            return (KafkaError.InvalidRequest, "with a replica assignment, the partition count and replication factor must be -1", null);
        }

        // A topic created through this API is written by Kafka clients, most of which partition by murmur2.
        TopicSettingsPatch patch = new()
        {
            ReplicationFactor = wanted.Replicas < 0 ? null : wanted.Replicas,
            Partitioner = Partitioner.Murmur2,
        };
        patch = DynamicBrokerConfigs.WithDefaults(broker, patch);
        foreach (Config config in wanted.Configs)
        {
            if (TopicConfig.Set(ref patch, config.Name, config.Value) is { } wrong)
            {
                return (KafkaError.InvalidConfig, wrong, null);
            }

            patch = TopicConfig.WithSource(patch, config.Name, isSet: true);
        }

        patch = SchemaConfigs.Complete(patch, TopicSettings.Default);
        KafkaError error = names.Find(wanted.Name, AccessActions.Create, out _);
        if (error is not (KafkaError.None or KafkaError.UnknownTopicOrPartition))
        {
            return (error, null, null);
        }

        CreateTopic request = new(names.ToInternal(wanted.Name), wanted.Partitions < 0 ? null : wanted.Partitions, patch)
        {
            Creator = names.Creator,
        };
        if (isAssigned)
        {
            if (!ReplicaAssignments.Resolve(wanted.Placements, nodes).TryGet(out List<NodeList>? assignment, out Error invalid))
            {
                return (KafkaError.InvalidReplicaAssignment, invalid.Detail, null);
            }

            request = request with
            {
                Partitions = assignment.Count,
                Settings = patch with { ReplicationFactor = assignment[0].Count },
                Assignment = assignment,
            };
        }

        Result<TopicImage> created = await broker.ChangeTopicAsync(
            IsDryRun,
            topics => topics.CreateAsync(request, cancellationToken),
            cancellationToken
        );
        return created.TryGet(out TopicImage? topic, out Error failed)
            ? (KafkaError.None, null, topic)
            : (isAssigned ? failed.Code.ToAssignmentError() : failed.Code.ToAdminError(), failed.WithoutPaths().Detail, null);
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
