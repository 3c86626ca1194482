using System.CommandLine;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Values;
using GoQueue.Contracts.V1;

namespace GoQueue.Cli.Tenants;

/// <summary>One limit of a quota: its option, its fields, and how it is shown.</summary>
internal sealed record QuotaLimit(
    string Name,
    Option<long?> Option,
    Func<Quota, long> Get,
    Action<Quota, long> Set,
    Func<QuotaUse, long> Used,
    Func<long, string> Show
)
{
    /// <summary>In the order in which they are shown.</summary>
    public static IReadOnlyList<QuotaLimit> All() =>
        [
            new(
                "publish",
                OptionOf.Size(
                    "--publish-rate",
                    "Published bytes per second. Clients that exceed the rate are throttled. For every quota, 0 means unlimited."
                ),
                static q => q.PublishBytesPerSecond,
                static (q, limit) => q.PublishBytesPerSecond = limit,
                static used => used.PublishedBytesPerSecond,
                Rate
            ),
            new(
                "read",
                OptionOf.Size("--read-rate", "Consumed bytes per second. Clients that exceed the rate are throttled."),
                static q => q.ReadBytesPerSecond,
                static (q, limit) => q.ReadBytesPerSecond = limit,
                static used => used.ReadBytesPerSecond,
                Rate
            ),
            new(
                "requests",
                Count(
                    "--request-rate",
                    "Requests per second, counting each batch on a stream. Clients that exceed the rate are throttled."
                ),
                static q => q.RequestsPerSecond,
                static (q, limit) => q.RequestsPerSecond = limit,
                static used => used.RequestsPerSecond,
                static count => $"{count}/s"
            ),
            new(
                "connections",
                Count("--max-connections", "Maximum number of connections across all nodes."),
                static q => q.MaxConnections,
                static (q, limit) => q.MaxConnections = limit,
                static used => used.Connections,
                Plain
            ),
            new(
                "topics",
                Count("--max-topics", "Maximum number of topics that belong to the tenant, or that the user or client created."),
                static q => q.MaxTopics,
                static (q, limit) => q.MaxTopics = (int)limit,
                static used => used.Topics,
                Plain
            ),
            new(
                "partitions",
                Count("--max-partitions", "Maximum total number of partitions in these topics."),
                static q => q.MaxPartitions,
                static (q, limit) => q.MaxPartitions = (int)limit,
                static used => used.Partitions,
                Plain
            ),
            new(
                "stored",
                OptionOf.Size(
                    "--max-stored",
                    "Maximum bytes stored in these topics, counting each partition once regardless of replication."
                ),
                static q => q.MaxStoredBytes,
                static (q, limit) => q.MaxStoredBytes = limit,
                static used => used.StoredBytes,
                ByteSizeText.Format
            ),
            new(
                "open transactions",
                Count("--max-open-transactions", "Maximum number of concurrently open transactions."),
                static q => q.MaxOpenTransactions,
                static (q, limit) => q.MaxOpenTransactions = limit,
                static used => used.OpenTransactions,
                Plain
            ),
            new(
                "delayed messages",
                Count("--max-delayed", "Maximum number of pending delayed messages in these topics."),
                static q => q.MaxDelayedMessages,
                static (q, limit) => q.MaxDelayedMessages = limit,
                static used => used.DelayedMessages,
                Plain
            ),
        ];

    private static Option<long?> Count(string name, string description) => OptionOf.Whole(name, [], description, "COUNT", 0, int.MaxValue);

    private static string Rate(long bytes) => $"{ByteSizeText.Format(bytes)}/s";

    private static string Plain(long count) => count.ToString();
}
