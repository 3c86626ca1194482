using System.IO.Enumeration;
using System.Reflection;
using System.Runtime.InteropServices;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using GoQueue.Cli.Failures;
using GoQueue.Platform;

namespace GoQueue.Cli.Import;

/// <summary>A group's committed offset in the Kafka cluster.</summary>
internal sealed record SourceCommit(string Group, TopicPartition Partition, long Offset, string Metadata);

/// <summary>The Kafka cluster that is copied.</summary>
internal sealed class KafkaSource : IDisposable
{
    private static readonly TimeSpan AdminTimeout = TimeSpan.FromSeconds(15);

    private readonly ClientConfig config;
    private readonly Action<string> log;
    private readonly IAdminClient admin;

    /// <summary>
    /// librdkafka sends topic requests to the controller, which some implementations of the protocol lack. Null until known.
    /// </summary>
    private bool? hasController;

    /// <param name="settings">librdkafka settings, such as authentication.</param>
    /// <exception cref="CommandFailure">The settings are invalid.</exception>
    public KafkaSource(string servers, IReadOnlyDictionary<string, string> settings, Action<string> log)
    {
        LoadLibrary();
        this.log = log;
        config = new ClientConfig(settings.ToDictionary())
        {
            BootstrapServers = servers,
            ClientId = "goqueue-import",
            AllowAutoCreateTopics = false,
        };
        try
        {
            admin = new AdminClientBuilder(config)
                .SetLogHandler((_, line) => log(line.Message))
                .SetErrorHandler(
                    (_, error) =>
                    {
                        if (error.Code is ErrorCode.Local_Authentication or ErrorCode.Local_Ssl)
                        {
                            LoginError = error.Reason;
                        }
                    }
                )
                .Build();
        }
        catch (Exception wrong) when (wrong is InvalidOperationException or ArgumentException or KafkaException)
        {
            throw CommandFailure.Usage(
                $"invalid Kafka client settings: {wrong.Message}",
                "check security.protocol, sasl.mechanism and the credentials in --kafka-config"
            );
        }
    }

    /// <summary>The latest TLS or SASL failure. A request reports such a failure only as a transport error.</summary>
    public string? LoginError { get; private set; }

    /// <summary>Confluent.Kafka exposes neither commit metadata nor the handle with which librdkafka returns it.</summary>
    private SafeHandle NativeHandle =>
        (SafeHandle)typeof(Handle).GetProperty("LibrdkafkaHandle", BindingFlags.Instance | BindingFlags.NonPublic)!.GetValue(admin.Handle)!;

    /// <summary>Must precede every use of librdkafka.</summary>
    public static void LoadLibrary()
    {
        if (!Librdkafka.Bind(typeof(Library).Assembly))
        {
            throw CommandFailure.Refused("cannot load the librdkafka that is bundled with goqueue", "reinstall goqueue with all its files");
        }
    }

    /// <summary>Returns whether the name matches any pattern; * is a wildcard.</summary>
    public static bool MatchesAny(string name, IReadOnlyList<string> patterns) =>
        patterns.Any(pattern => FileSystemName.MatchesSimpleExpression(pattern, name, ignoreCase: false));

    /// <summary>Returns the cluster ID, or the bootstrap address if the cluster reports none.</summary>
    public async Task<string> IdentifyAsync()
    {
        try
        {
            return (await admin.DescribeClusterAsync(new DescribeClusterOptions { RequestTimeout = AdminTimeout })).ClusterId
                ?? config.BootstrapServers;
        }
        catch (KafkaException failure) when (IsUnsupported(failure))
        {
            return config.BootstrapServers;
        }
    }

    /// <summary>
    /// Returns the matching topics. A name that starts with two underscores matches only a pattern that starts with them.
    /// </summary>
    /// <param name="note">Receives a notice for each topic that this rule skips.</param>
    public async Task<IReadOnlyList<SourceTopic>> TopicsAsync(IReadOnlyList<string> patterns, Action<string> note)
    {
        List<SourceTopic> topics = [];
        foreach (TopicMetadata topic in admin.GetMetadata(AdminTimeout).Topics.Where(topic => MatchesAny(topic.Topic, patterns)))
        {
            if (topic.Topic == CopyJournal.Topic || (IsInternal(topic.Topic) && !MatchesAny(topic.Topic, [.. patterns.Where(IsInternal)])))
            {
                note($"topic {topic.Topic} is skipped as an internal topic");
            }
            else if (topic.Error.IsError)
            {
                throw new KafkaException(new Error(topic.Error.Code, $"topic {topic.Topic}: {topic.Error.Reason}"));
            }
            else
            {
                topics.Add(new SourceTopic(topic.Topic, topic.Partitions.Count, topic.Partitions[0].Replicas.Length));
            }
        }

        topics.Sort(static (left, right) => string.CompareOrdinal(left.Name, right.Name));
        return topics.Count == 0 || hasController == false ? topics : await DescribeAsync(topics);

        static bool IsInternal(string name) => name.StartsWith("__", StringComparison.Ordinal);
    }

    /// <summary>Returns the earliest or latest offsets. The latest offsets include open transactions.</summary>
    public async Task<Dictionary<TopicPartition, long>> OffsetsAsync(IEnumerable<SourceTopic> topics, OffsetSpec which)
    {
        ListOffsetsResult found = await admin.ListOffsetsAsync(
            topics
                .SelectMany(static topic => topic.Partitions)
                .Select(one => new TopicPartitionOffsetSpec { TopicPartition = one, OffsetSpec = which }),
            new ListOffsetsOptions { RequestTimeout = AdminTimeout, IsolationLevel = IsolationLevel.ReadUncommitted }
        );
        return found
            .ResultInfos.Select(static one => one.TopicPartitionOffsetError)
            .ToDictionary(static one => one.TopicPartition, static one => one.Offset.Value);
    }

    public SourceReader Open(long? bytesPerSecond) => new(config, bytesPerSecond, log);

    /// <summary>Returns the groups' committed offsets in the given topics.</summary>
    /// <param name="patterns">Names, or patterns when the cluster lists its groups.</param>
    public async Task<List<SourceCommit>> CommitsAsync(IReadOnlyList<string> patterns, IReadOnlyList<SourceTopic> topics)
    {
        SortedSet<string> groups = new(patterns.Where(static pattern => !pattern.Contains('*')), StringComparer.Ordinal);
        if (patterns.Any(static pattern => pattern.Contains('*')))
        {
            ListConsumerGroupsResult listed = await admin.ListConsumerGroupsAsync(
                new ListConsumerGroupsOptions { RequestTimeout = AdminTimeout }
            );
            groups.UnionWith(listed.Valid.Select(static group => group.GroupId).Where(group => MatchesAny(group, patterns)));
        }

        List<SourceCommit> commits = [];
        foreach (string group in groups)
        {
            Error error = (ErrorCode)
                Librdkafka.ReadCommits(
                    NativeHandle,
                    group,
                    topics.SelectMany(static topic => topic.Partitions).Select(static one => (one.Topic, one.Partition.Value)),
                    (topic, partition, offset, metadata) =>
                        commits.Add(new SourceCommit(group, new TopicPartition(topic, partition), offset, metadata))
                );
            if (error.IsError && error.Code != ErrorCode.GroupIdNotFound)
            {
                throw new KafkaException(new Error(error.Code, $"cannot read the offsets of group {group}: {error.Reason}"));
            }
        }

        return commits;
    }

    public void Dispose() => admin.Dispose();

    private static bool IsUnsupported(KafkaException failure) =>
        failure.Error.Code is ErrorCode.Local_UnsupportedFeature or ErrorCode.UnsupportedVersion;

    private async Task<List<SourceTopic>> DescribeAsync(List<SourceTopic> topics)
    {
        try
        {
            List<SourceTopic> identified = await WithIdsAsync(topics);
            hasController = true;
            return [.. await WithConfigsAsync(identified)];
        }
        catch (KafkaException failure)
            when (hasController is null && failure.Error.Reason.Contains("waiting for controller", StringComparison.Ordinal))
        {
            hasController = false;
            return topics;
        }
    }

    private async Task<List<SourceTopic>> WithIdsAsync(List<SourceTopic> topics)
    {
        DescribeTopicsResult found = await admin.DescribeTopicsAsync(
            TopicCollection.OfTopicNames(topics.Select(static topic => topic.Name)),
            new DescribeTopicsOptions { RequestTimeout = AdminTimeout }
        );
        Dictionary<string, string> ids = found
            .TopicDescriptions.Where(static topic =>
                topic.TopicId is not (null or { MostSignificantBits.Value: 0, LeastSignificantBits.Value: 0 })
            )
            .ToDictionary(static topic => topic.Name, static topic => topic.TopicId.ToString());
        return topics.ConvertAll(topic => topic with { Id = ids.GetValueOrDefault(topic.Name) });
    }

    private async Task<IEnumerable<SourceTopic>> WithConfigsAsync(List<SourceTopic> topics)
    {
        try
        {
            List<DescribeConfigsResult> found = await admin.DescribeConfigsAsync(
                topics.Select(static topic => new ConfigResource { Type = ResourceType.Topic, Name = topic.Name }),
                new DescribeConfigsOptions { RequestTimeout = AdminTimeout }
            );
            return topics.Zip(found, static (topic, result) => With(topic, result.Entries));
        }
        catch (DescribeConfigsException partly)
        {
            return topics.Zip(partly.Results, static (topic, result) =>
                result.Error.IsError ? topic with { ConfigError = result.Error.Reason } : With(topic, result.Entries)
            );
        }
        catch (KafkaException failure) when (IsUnsupported(failure))
        {
            return topics;
        }

        static SourceTopic With(SourceTopic topic, Dictionary<string, ConfigEntryResult> entries) =>
            topic with
            {
                Configs = entries
                    .Values.Where(static one => one.Value is not null)
                    .ToDictionary(static one => one.Name, static one => one.Value),
            };
    }
}
