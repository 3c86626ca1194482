using GoQueue.Core;
using GoQueue.Kafka.Groups;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Topics;

namespace GoQueue.Kafka.Topics;

internal sealed partial class AlterConfigsRequest
{
    public async ValueTask HandleAsync(
        ResponseWriter to,
        IKafkaBroker broker,
        ClientNames names,
        DynamicBrokerConfigs brokerConfigs,
        CancellationToken cancellationToken
    )
    {
        AlterConfigsResponse.Resource[] resources = new AlterConfigsResponse.Resource[Resources.Length];
        HashSet<(byte, string)> repeated = RequestLists.FindRepeated(Resources.Select(static one => (one.Kind, one.Name)));
        for (int i = 0; i < resources.Length; i++)
        {
            Resource asked = Resources[i];

            // Omitted configs return to their defaults, except that a tool unaware of schema validation must not disable it.
            ConfigChange[] changes =
            [
                .. TopicConfig
                    .All.Except(SchemaConfigs.All)
                    .Where(config => config.IsListed && !Array.Exists(asked.Configs, one => one.Name == config.Name))
                    .Select(static one => new ConfigChange(one.Name, ConfigChange.Unset, null)),
                .. asked.Configs.Select(static one => new ConfigChange(one.Name, ConfigChange.Set, one.Value)),
            ];
            (KafkaError error, string? reason) =
                repeated.Contains((asked.Kind, asked.Name)) ? (KafkaError.InvalidRequest, RequestLists.Repeated)
                : asked.Kind == GroupConfigApi.ResourceType
                    ? await GroupConfigApi.AlterAsync(
                        asked.Name,
                        changes[^asked.Configs.Length..],
                        replacesAll: true,
                        IsDryRun,
                        broker,
                        names,
                        cancellationToken
                    )
                : asked.Kind == DescribeConfigsRequest.OfNode
                    ? await brokerConfigs.AlterAsync(
                        asked.Name,
                        changes[^asked.Configs.Length..],
                        replacesAll: true,
                        IsDryRun,
                        cancellationToken
                    )
                : await ConfigChange.AlterAsync(asked.Kind, asked.Name, changes, IsDryRun, broker, names, cancellationToken);
            ConfigChange.Audit(names, asked.Name, error, changes[^asked.Configs.Length..]);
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
    public async ValueTask HandleAsync(
        ResponseWriter to,
        IKafkaBroker broker,
        ClientNames names,
        DynamicBrokerConfigs brokerConfigs,
        CancellationToken cancellationToken
    )
    {
        IncrementalAlterConfigsResponse.Resource[] resources = new IncrementalAlterConfigsResponse.Resource[Resources.Length];
        HashSet<(byte, string)> repeated = RequestLists.FindRepeated(Resources.Select(static one => (one.Kind, one.Name)));
        for (int i = 0; i < resources.Length; i++)
        {
            Resource asked = Resources[i];
            ConfigChange[] changes = Array.ConvertAll(asked.Configs, static one => new ConfigChange(one.Name, one.Operation, one.Value));
            (KafkaError error, string? reason) =
                repeated.Contains((asked.Kind, asked.Name)) ? (KafkaError.InvalidRequest, RequestLists.Repeated)
                : asked.Kind == GroupConfigApi.ResourceType
                    ? await GroupConfigApi.AlterAsync(asked.Name, changes, replacesAll: false, IsDryRun, broker, names, cancellationToken)
                : asked.Kind == DescribeConfigsRequest.OfNode
                    ? await brokerConfigs.AlterAsync(asked.Name, changes, replacesAll: false, IsDryRun, cancellationToken)
                : await ConfigChange.AlterAsync(asked.Kind, asked.Name, changes, IsDryRun, broker, names, cancellationToken);
            ConfigChange.Audit(names, asked.Name, error, changes);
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

/// <param name="Operation">Kafka's operation code: 0 set, 1 delete, 2 append, 3 subtract.</param>
internal readonly record struct ConfigChange(string Name, byte Operation, string? Value)
{
    public const byte Set = 0;
    public const byte Unset = 1;
    private const byte Append = 2;
    public const byte Subtract = 3;

    /// <summary>Maximum attempts for a list operation that conflicts with concurrent changes.</summary>
    private const int MaxAttempts = 100;

    /// <summary>Omits rejected changes, which can be the passwords of another broker's configuration.</summary>
    public static void Audit(ClientNames names, string resource, KafkaError error, ConfigChange[] changes)
    {
        names.AuditEntry(resource, error);
        foreach (ConfigChange change in error == KafkaError.None ? changes : [])
        {
            string operation = change.Operation switch
            {
                Unset => " deleted",
                Append => $"+={change.Value}",
                Subtract => $"-={change.Value}",
                _ => $"={change.Value}",
            };
            names.AuditEntry(resource, error, $" {change.Name}{operation}");
        }
    }

    /// <summary>Applies the changes to a topic's settings atomically.</summary>
    public static async ValueTask<(KafkaError Error, string? Why)> AlterAsync(
        byte kind,
        string name,
        ConfigChange[] changes,
        bool isDryRun,
        IKafkaBroker broker,
        ClientNames names,
        CancellationToken cancellationToken
    )
    {
        if (kind != DescribeConfigsRequest.OfTopic)
        {
            return (KafkaError.InvalidRequest, "this resource type has no configs that can be changed");
        }

        for (int attempt = 1; ; attempt++)
        {
            KafkaError error = names.Find(name, AclOperation.AlterConfigs, out TopicImage? topic);
            if (error != KafkaError.None)
            {
                return (error, null);
            }

            if (ToPatch(changes, topic!.Settings, broker.Topics.Defaults).TryGet(out TopicSettingsPatch? patch, out Error failed))
            {
                // The result of a list operation depends on the value that was read.
                long? version = Array.Exists(changes, static change => change.Operation is Append or Subtract) ? topic.Version : null;
                failed = (
                    await broker.ChangeTopicAsync(
                        isDryRun,
                        topics => topics.AlterAsync(topic.Name, patch, version, cancellationToken),
                        cancellationToken
                    )
                ).Error;
            }

            if (failed.Code != ErrorCode.PreconditionFailed || attempt == MaxAttempts)
            {
                return failed.Code == ErrorCode.None ? (KafkaError.None, null) : (failed.Code.ToAdminError(), failed.WithoutPaths().Detail);
            }
        }
    }

    private static Result<TopicSettingsPatch> ToPatch(ConfigChange[] changes, TopicSettings current, TopicSettings defaults)
    {
        TopicSettingsPatch patch = TopicSettingsPatch.Nothing;
        HashSet<string> seen = new(StringComparer.Ordinal);
        foreach (ConfigChange change in changes)
        {
            string? malformed =
                !seen.Add(change.Name) ? "appears more than once"
                : change.Operation > Subtract ? $"has the unknown operation {change.Operation}"
                : change is { Operation: not Unset, Value: null } ? "requires a value"
                : null;
            if (malformed is not null)
            {
                return new Error(ErrorCode.InvalidArgument, $"{change.Name} {malformed}");
            }

            if (change.AddTo(ref patch, current, defaults) is { } invalid)
            {
                return new Error(ErrorCode.InvalidConfiguration, invalid);
            }

            patch = TopicConfig.WithSource(patch, change.Name, isSet: change.Operation != Unset);
        }

        return SchemaConfigs.Complete(patch, current);
    }

    /// <summary>Returns an error message, or null on success.</summary>
    private string? AddTo(ref TopicSettingsPatch patch, TopicSettings current, TopicSettings defaults)
    {
        if (Operation == Set || TopicConfig.Find(Name) is not { } config || Value is { Length: > KafkaHints.MaxLength })
        {
            return TopicConfig.Set(ref patch, Name, Value);
        }

        if (Operation == Unset)
        {
            return TopicConfig.Set(ref patch, Name, config.Default(current, defaults));
        }

        if (config.Type != TopicConfig.List)
        {
            return $"{Name} is not a list, so it does not support APPEND or SUBTRACT";
        }

        return TopicConfig.Set(ref patch, Name, ApplyToList(config.Read(current)));
    }

    /// <summary>Returns the result of appending the value to a list, or subtracting it.</summary>
    public string ApplyToList(string current)
    {
        string[] stored = Items(current);
        IEnumerable<string> items =
            Operation == Append
                ? stored.Union(Items(Value!), StringComparer.Ordinal)
                : stored.Except(Items(Value!), StringComparer.Ordinal);
        return string.Join(',', items);

        static string[] Items(string list) => list.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
    }
}
