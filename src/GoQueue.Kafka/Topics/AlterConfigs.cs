using GoQueue.Core;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Topics;

namespace GoQueue.Kafka.Topics;

internal sealed partial class AlterConfigsRequest
{
    public async ValueTask HandleAsync(ResponseWriter to, IKafkaBroker broker, ClientNames names, CancellationToken gone)
    {
        AlterConfigsResponse.Resource[] resources = new AlterConfigsResponse.Resource[Resources.Length];
        for (int i = 0; i < resources.Length; i++)
        {
            Resource asked = Resources[i];

            // Omitted configs return to their defaults, except that a tool unaware of schema validation must not disable it.
            IEnumerable<ConfigChange> changes =
            [
                .. TopicConfig.All.Except(SchemaConfigs.All).Select(static one => new ConfigChange(one.Name, ConfigChange.Unset, null)),
                .. asked.Configs.Select(static one => new ConfigChange(one.Name, ConfigChange.Set, one.Value)),
            ];
            (KafkaError error, string? reason) = await ConfigChange.AlterAsync(
                asked.Kind,
                asked.Name,
                changes,
                IsDryRun,
                broker,
                names,
                gone
            );
            resources[i] = new AlterConfigsResponse.Resource
            {
                Error = error,
                Why = names.ToExternalText(reason),
                Kind = asked.Kind,
                Name = asked.Name,
            };
        }

        new AlterConfigsResponse { Resources = resources }.Write(to);
    }
}

internal sealed partial class IncrementalAlterConfigsRequest
{
    public async ValueTask HandleAsync(ResponseWriter to, IKafkaBroker broker, ClientNames names, CancellationToken gone)
    {
        IncrementalAlterConfigsResponse.Resource[] resources = new IncrementalAlterConfigsResponse.Resource[Resources.Length];
        for (int i = 0; i < resources.Length; i++)
        {
            Resource asked = Resources[i];
            IEnumerable<ConfigChange> changes = asked.Configs.Select(static one => new ConfigChange(one.Name, one.Operation, one.Value));
            (KafkaError error, string? reason) = await ConfigChange.AlterAsync(
                asked.Kind,
                asked.Name,
                changes,
                IsDryRun,
                broker,
                names,
                gone
            );
            resources[i] = new IncrementalAlterConfigsResponse.Resource
            {
                Error = error,
                Why = names.ToExternalText(reason),
                Kind = asked.Kind,
                Name = asked.Name,
            };
        }

        new IncrementalAlterConfigsResponse { Resources = resources }.Write(to);
    }
}

/// <param name="Operation">Kafka's operation code: 0 set, 1 delete, 2 and 3 list operations.</param>
internal readonly record struct ConfigChange(string Name, byte Operation, string? Value)
{
    public const byte Set = 0;
    public const byte Unset = 1;

    /// <summary>Applies the changes to a topic's settings, in order.</summary>
    public static async ValueTask<(KafkaError Error, string? Why)> AlterAsync(
        byte kind,
        string name,
        IEnumerable<ConfigChange> changes,
        bool isDryRun,
        IKafkaBroker broker,
        ClientNames names,
        CancellationToken gone
    )
    {
        if (kind != DescribeConfigsRequest.OfTopic)
        {
            return (
                KafkaError.InvalidRequest,
                "only topic settings can be changed through the Kafka protocol; use goqueue config for node settings"
            );
        }

        KafkaError error = names.Find(name, AccessActions.Alter, out TopicImage? topic);
        if (error != KafkaError.None)
        {
            return (error, null);
        }

        TopicSettingsPatch patch = TopicSettingsPatch.Nothing;
        foreach (ConfigChange change in changes)
        {
            string? value = change.Operation == Unset ? TopicConfig.Find(change.Name)?.Default(topic!.Settings) : change.Value;
            string? wrong = change.Operation is Set or Unset
                ? TopicConfig.Set(ref patch, change.Name, value)
                : $"{change.Name}: only SET and DELETE are supported, not APPEND or SUBTRACT";
            if (wrong is not null)
            {
                return (KafkaError.InvalidConfig, wrong);
            }
        }

        patch = SchemaConfigs.Complete(patch, topic!.Settings);
        Error failed = isDryRun
            ? patch.ApplyTo(topic.Settings).Validate() ?? default
            : (await broker.Topics.AlterAsync(topic.Name, patch, null, gone)).Error;
        return failed.Code == ErrorCode.None ? (KafkaError.None, null) : (failed.Code.ToAdminError(), failed.Detail);
    }
}
