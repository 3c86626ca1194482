using System.Globalization;
using GoQueue.Core;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Settings;
using GoQueue.Metadata.Topics;

namespace GoQueue.Kafka.Topics;

/// <summary>
/// The broker configs that Kafka clients can change (KIP-226): defaults for the topics that Kafka clients create, and tuning hints that are
/// stored without effect.
/// </summary>
internal sealed class DynamicBrokerConfigs(IKafkaBroker broker, IKafkaClient client, ClusterNodes nodes)
{
    private const byte SetForBroker = 2;
    private const byte SetForCluster = 3;

    private static readonly string[] Hints =
    [
        "background.threads",
        "log.cleaner.backoff.ms",
        "log.cleaner.dedupe.buffer.size",
        "log.cleaner.io.buffer.size",
        "log.cleaner.threads",
        "num.io.threads",
        "num.network.threads",
        "num.recovery.threads.per.data.dir",
        "num.replica.fetchers",
        "sasl.kerberos.min.time.before.relogin",
        "leader.replication.throttled.rate",
        "follower.replication.throttled.rate",
        "replica.alter.log.dirs.io.max.bytes.per.second",
    ];

    /// <summary>Adds the stored defaults to the settings of a topic that this node creates.</summary>
    public static TopicSettingsPatch WithDefaults(IKafkaBroker broker, TopicSettingsPatch patch)
    {
        foreach (StoredSetting setting in Stored(broker, broker.Self))
        {
            if (TopicConfigOf(setting.Key) is { } config)
            {
                _ = TopicConfig.Set(ref patch, config.Name, setting.Value); // validated when it was stored
            }
        }

        return patch;
    }

    /// <summary>Returns the configs of a broker, or of the cluster if the id is empty, with the stored values applied.</summary>
    public IEnumerable<DescribeConfigsResponse.Config> Describe(string brokerId, bool includeSynonyms)
    {
        Dictionary<string, DescribeConfigsResponse.Config> configs = BrokerConfigs
            .Describe(brokerId, broker, nodes, includeSynonyms)
            .ToDictionary(static config => config.Name, static config => config with { IsFixed = TopicConfigOf(config.Name) is null });
        foreach ((NodeId? node, string name, string value) in Stored(broker, NodeOf(brokerId)))
        {
            DescribeConfigsResponse.Place synonym = new()
            {
                Name = name,
                Value = value,
                Source = node is null ? SetForCluster : SetForBroker,
            };
            DescribeConfigsResponse.Config below = configs.GetValueOrDefault(name, new() { Name = name, Type = TopicConfig.Int64 });
            configs[name] = below with
            {
                Value = value,
                Source = synonym.Source,
                Places = includeSynonyms ? [synonym, .. below.Places] : [],
            };
        }

        return configs.Values;
    }

    /// <param name="replacesAll">Whether to delete the stored configs that the changes do not name.</param>
    public async ValueTask<(KafkaError Error, string? Why)> AlterAsync(
        string brokerId,
        ConfigChange[] changes,
        bool replacesAll,
        bool isDryRun,
        CancellationToken cancellationToken
    )
    {
        if (client.Authorize(AclOperation.AlterConfigs, ResourceKind.Cluster) is not null)
        {
            return (KafkaError.ClusterAuthorizationFailed, null);
        }

        Error? error = await broker.Planner.CatchUpAsync(cancellationToken);
        NodeId? node = NodeOf(brokerId);
        if (error is null && node is null && brokerId.Length > 0)
        {
            return (KafkaError.InvalidRequest, "the resource name must be the id of a broker, or empty for all brokers");
        }

        SortedDictionary<string, string?> values = new(StringComparer.Ordinal);
        foreach (ConfigChange change in changes)
        {
            error ??= Add(values, change, brokerId);
        }

        foreach (StoredSetting stored in Stored(broker, node).Where(stored => replacesAll && stored.Node == node))
        {
            values.TryAdd(stored.Key, null);
        }

        SettingChange[] settings =
        [
            .. values.Select(static pair => new SettingChange(StoredSetting.KafkaConfigPrefix + pair.Key, pair.Value)),
        ];
        if (error is null && settings.Length > 0)
        {
            error = isDryRun
                ? new AlterSettingsCommand(node, settings).Validate()
                : await broker.Cluster.AlterSettingsAsync(node, settings, cancellationToken);
        }

        return (error?.Code.ToAdminError() ?? KafkaError.None, error?.WithoutPaths().Detail);
    }

    private Error? Add(SortedDictionary<string, string?> values, ConfigChange change, string brokerId)
    {
        TopicConfig? config = TopicConfigOf(change.Name);
        string? malformed =
            config is null && !Hints.Contains(change.Name)
                ? "cannot be changed through the Kafka protocol; use goqueue config for node settings"
            : !values.TryAdd(change.Name, null) ? "appears more than once"
            : change.Operation > (config?.Type == TopicConfig.List ? ConfigChange.Subtract : ConfigChange.Unset)
                ? "does not support this operation"
            : change is { Operation: not ConfigChange.Unset, Value: null } ? "requires a value"
            : null;
        if (malformed is not null)
        {
            return new Error(ErrorCode.InvalidArgument, $"{change.Name} {malformed}");
        }

        if (change.Operation == ConfigChange.Unset)
        {
            return null;
        }

        string value =
            change.Operation == ConfigChange.Set
                ? change.Value!.Trim()
                : change.ApplyToList(Describe(brokerId, includeSynonyms: false).First(one => one.Name == change.Name).Value!);
        values[change.Name] = value;
        TopicSettingsPatch patch = TopicSettingsPatch.Nothing;
        string? invalid =
            config is not null
                ? TopicConfig.Set(ref patch, config.Name, value) ?? patch.ApplyTo(broker.Topics.Defaults).ValidateStored()?.Detail
            : long.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out _) ? null
            : $"{change.Name} must be an integer of 0 or more";
        return invalid is null ? null : new Error(ErrorCode.InvalidConfiguration, invalid);
    }

    private NodeId? NodeOf(string brokerId) =>
        int.TryParse(brokerId, CultureInfo.InvariantCulture, out int number) ? nodes.Find(number) : null;

    private static TopicConfig? TopicConfigOf(string name) =>
        TopicConfig.All.FirstOrDefault(config => BrokerConfigs.SynonymOf(config) == name);

    /// <summary>Returns the cluster-wide configs and then those of the node, under Kafka's names.</summary>
    private static IEnumerable<StoredSetting> Stored(IKafkaBroker broker, NodeId? node) =>
        broker
            .Image.Settings.Where(setting => StoredSetting.IsKafkaConfig(setting.Key) && (setting.Node is null || setting.Node == node))
            .Select(static setting => setting with { Key = setting.Key[StoredSetting.KafkaConfigPrefix.Length..] });
}
