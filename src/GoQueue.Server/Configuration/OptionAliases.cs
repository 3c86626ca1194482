using System.Globalization;

namespace GoQueue.Server.Configuration;

/// <summary>
/// The keys, variables and values of the original specification (docs/reference/aliases.md). <see cref="AliasResolution"/> replaces them
/// by options before validation, so the rest of the server knows only the options.
/// </summary>
internal static class OptionAliases
{
    public static IReadOnlyList<OptionAlias> All { get; } =
    [
        new("broker.nodeId", OptionCatalog.NodeId),
        new("broker.dataDir", OptionCatalog.Data)
        {
            Variable = "GOQUEUE_DATA_DIR",
            Convert = static text => IsUnexpanded(text.Trim()) ? null : text.Trim(),
            Allowed = "a directory path; write ${HOME} in a file instead of ~ or $HOME",
        },
        Address("broker.listeners.http", OptionCatalog.HttpPort, "GOQUEUE_HTTP_ADDR"),
        Address("broker.listeners.grpc", OptionCatalog.GrpcPort, "GOQUEUE_GRPC_ADDR"),
        Address("broker.listeners.internal", OptionCatalog.PeerPort, variable: null),
        new("storage.segmentSize", TopicOptionCatalog.DefaultSegmentBytes),
        WithoutEffect("storage.indexIntervalBytes", "the broker chooses the density of its indexes"),
        WithoutEffect("storage.timeIndexIntervalMs", "the broker chooses the density of its indexes"),
        new("storage.fsync.mode", TopicOptionCatalog.DefaultFlushMode)
        {
            Convert = static text => Is(text, "every") ? "flush" : text,
            Allowed = "every, interval or none",
            Warning = static text =>
                Is(text, "flush")
                    ? null
                    : "new topics acknowledge messages before the fsync, so a power failure can lose acknowledged messages; "
                        + "use every to prevent that",
        },
        WithUnit("storage.fsync.intervalMs", TopicOptionCatalog.DefaultFlushInterval, "ms", "10 to 60000 milliseconds"),
        new("defaults.topic.partitions", TopicOptionCatalog.DefaultPartitions),
        new("defaults.topic.replicationFactor", TopicOptionCatalog.DefaultReplicationFactor)
        {
            Warning = static text =>
                Whole(text) == 1
                    ? "new topics have one replica even in a cluster, so the loss of one disk loses their messages; "
                        + "remove the key to get up to three replicas"
                    : null,
        },
        WithUnit("defaults.topic.retention.hours", TopicOptionCatalog.DefaultRetention, "h", "1 to 876000 hours"),
        new("defaults.topic.retention.bytes", TopicOptionCatalog.DefaultRetentionBytes)
        {
            Convert = static text => text == "-1" ? "0" : text,
        },
        new("defaults.delivery.visibilityTimeout", TopicOptionCatalog.DefaultVisibility),
        new("defaults.delivery.maxRetries", TopicOptionCatalog.DefaultMaxAttempts)
        {
            // The first delivery is an attempt, but not a retry.
            Convert = static text => (Whole(text) + 1)?.ToString(CultureInfo.InvariantCulture),
            Allowed = "0 to 999 retries",
        },
        new("defaults.delivery.dlqEnabled", TopicOptionCatalog.DefaultDeadLetter),
        new("consumer.sessionTimeout", OptionCatalog.GroupsSessionTimeout),
        new("consumer.heartbeatInterval", OptionCatalog.GroupsHeartbeat),
        WithoutEffect("consumer.maxPollRecords", "each consumer sets max in its polls"),
        WithoutEffect("consumer.rebalanceProtocol", "REST and gRPC groups always rebalance cooperatively"),
        WithoutEffect("producer.batchSize", "each producer sets its batch size in the client"),
        WithoutEffect("producer.lingerMs", "each producer sets its linger time in the client"),
        WithoutEffect("producer.acks", "each producer sets acks in its requests, and the default is all"),
        WithoutEffect("metrics.enabled", "the node always serves metrics on metrics-port"),
        Address("metrics.listen", OptionCatalog.MetricsPort, "GOQUEUE_METRICS_ADDR"),
        new("logging.level", OptionCatalog.LogLevel),
        new("logging.format", OptionCatalog.LogFormat),
    ];

    /// <summary>The keys of all options, followed by those of all aliases.</summary>
    public static IEnumerable<string> AllKeys =>
        OptionCatalog.All.Select(static option => option.Key).Concat(All.Select(static alias => alias.Key));

    public static OptionAlias? Find(string key) => All.FirstOrDefault(alias => alias.Key == key);

    /// <summary>Replaces the alias of a value, which every spelling of the option accepts.</summary>
    public static string ResolveValue(Option? option, string text) =>
        option != OptionCatalog.LogLevel ? text
        : Is(text, "info") ? "information"
        : Is(text, "warn") ? "warning"
        : text;

    /// <summary>Returns whether a path is the notation of a shell or of YAML for something else.</summary>
    public static bool IsUnexpanded(string path) => path.StartsWith('~') || path.StartsWith('$') || Is(path, "null");

    private static OptionAlias Address(string key, Option port, string? variable) =>
        new(key, port)
        {
            Variable = variable,
            IsAddress = true,
            Convert = static text => text[(text.LastIndexOf(':') + 1)..].Trim(),
            Allowed = ":PORT or HOST:PORT, where HOST is an IP address or localhost",
        };

    private static OptionAlias WithUnit(string key, Option duration, string unit, string allowed) =>
        new(key, duration) { Convert = text => Whole(text) is null ? null : text + unit, Allowed = allowed };

    private static OptionAlias WithoutEffect(string key, string reason) =>
        new(key, Target: null) { Warning = _ => $"the key has no effect, because {reason}" };

    private static bool Is(string text, string word) => text.Trim().Equals(word, StringComparison.OrdinalIgnoreCase);

    private static long? Whole(string text) =>
        int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out int value) ? value : null;
}
