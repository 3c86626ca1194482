using System.Collections.Concurrent;
using GoQueue.Client.Telemetry;
using GoQueue.Client.Topics;
using GoQueue.Client.Transport;

namespace GoQueue.Client.Groups;

/// <summary>What the parts of one group consumer share.</summary>
internal sealed class GroupContext(GoQueueClientOptions client, GroupConsumerOptions options, TopicCatalog catalog, ClusterCaller caller)
    : IDisposable
{
    private const int MaxWarnings = 100;

    /// <summary>The visibility timeout assumed for a topic without metadata.</summary>
    private static readonly TimeSpan DefaultVisibility = TimeSpan.FromSeconds(30);

    private readonly ConcurrentDictionary<Uri, GrpcChannel> channels = new();
    private readonly ConcurrentDictionary<Uri, SettleBatcher> batchers = new();
    private readonly CancellationTokenSource closing = new();
    private readonly HashSet<string> warnings = [];
    private long groupVisibilityMillis;

    public GoQueueClientOptions Client => client;

    public GroupConsumerOptions Options => options;

    public TopicCatalog Catalog => catalog;

    public required GoQueueTransactions Transactions { get; init; }

    public ClusterCaller Caller => caller;

    public ClientLog Log => caller.Nodes.Log;

    /// <summary>Whether the current enumeration or run waits for missing topics.</summary>
    public bool WaitsForTopics { get; set; }

    /// <summary>How long the current enumeration or run renews a lease.</summary>
    public TimeSpan RenewFor { get; set; } = options.RenewFor;

    /// <summary>Whether the broker keeps the order of each key, because this consumer or the group's creator requested it.</summary>
    public bool KeepsKeyOrder { get; set; } = options.KeepKeyOrder;

    public ClientClock Clock { get; } = new(client.Time);

    public LeaseBook Leases { get; } = new();

    public PollAcks PollAcks { get; } = new();

    public DelayedReleases DelayedReleases { get; } = new(client.Time);

    /// <summary>Names this consumer to the brokers and their operators.</summary>
    public string Name { get; } = $"{client.ClientId}-{Guid.NewGuid().ToString("N")[..12]}";

    /// <summary>The active message source; null between enumerations.</summary>
    public MessageSource? Source { get; set; }

    /// <summary>Cancelled when the consumer stops waiting for outstanding requests.</summary>
    public CancellationToken Closing => closing.Token;

    /// <summary>The explicitly named topics, plus the pattern matches from which messages have arrived.</summary>
    public IReadOnlyList<string> Topics { get; private set; } = [.. options.Topics.Where(static topic => !IsPattern(topic))];

    /// <summary>How long leases last when they are renewed.</summary>
    public TimeSpan Visibility =>
        RequestedVisibility ?? GroupVisibility ?? Topics.Select(topic => catalog.Find(topic)?.Visibility ?? DefaultVisibility).Min();

    /// <summary>
    /// The visibility timeout that polls request; null uses each topic's setting. Patterns need an explicit value, because a matching
    /// topic's setting is unknown before its first lease.
    /// </summary>
    public TimeSpan? RequestedVisibility =>
        options.Visibility ?? (options.Topics.Any(IsPattern) && !options.IsExclusive && GroupVisibility is null ? DefaultVisibility : null);

    /// <summary>The visibility timeout of a declared group, as of the last poll response.</summary>
    public TimeSpan? GroupVisibility
    {
        get => Volatile.Read(ref groupVisibilityMillis) is > 0 and var millis ? TimeSpan.FromMilliseconds(millis) : null;
        set => Volatile.Write(ref groupVisibilityMillis, (long)value.GetValueOrDefault().TotalMilliseconds);
    }

    /// <summary>The consumer's own connection to that node.</summary>
    public GrpcChannel ChannelTo(Uri address) => channels.GetOrAdd(address, at => new GrpcChannel(client, at, caller.Nodes.HasAlternative));

    public SettleBatcher BatcherOf(PartitionName partition) => BatcherAt(LeaderOf(partition));

    public SettleBatcher BatcherAt(Uri address) => batchers.GetOrAdd(address, node => new SettleBatcher(this, node));

    /// <summary>Returns the leaders of the subscribed partitions. Any of them can serve a poll for all partitions.</summary>
    public IEnumerable<Uri> Leaders() =>
        Topics
            .Select(catalog.Find)
            .OfType<TopicLayout>()
            .SelectMany(layout => layout.Partitions.Select(partition => catalog.AddressOf(layout, partition)).OfType<Uri>())
            .Distinct();

    /// <summary>Adds a topic that was discovered through a pattern. One caller at a time.</summary>
    public void Add(string topic) => Topics = [.. Topics, topic];

    /// <summary>Completes when all earlier settlements have been confirmed or have finally failed.</summary>
    public Task FlushAsync()
    {
        PollAcks.Release();
        return Task.WhenAll(batchers.Values.Select(batcher => batcher.FlushAsync()));
    }

    /// <summary>Like <see cref="FlushAsync"/>, but does not wait for retries, which last as long as a partition is unavailable.</summary>
    public Task WhenAttemptedAsync()
    {
        PollAcks.Release();
        return Task.WhenAll(batchers.Values.Select(batcher => batcher.WhenAttemptedAsync()));
    }

    /// <summary>Ends the enumeration with an exception, such as one from an application callback.</summary>
    public void Fault(Exception problem) => Source?.Fail(problem);

    public bool ShouldRetry(GoQueueException failure) =>
        failure.IsRetriable || (WaitsForTopics && failure.Code == Core.ErrorCode.UnknownTopic);

    public void HandlerFailed(GroupMessage message, int attempt, Exception exception)
    {
        Log.HandlerFailed(exception, options.Group, message.Lease.Partition.Name, message.Offset, attempt);
        options.OnHandlerFailed?.Invoke(message, exception);
    }

    /// <summary>Reports a poll's warning, unless it is empty or was reported before. One caller at a time.</summary>
    public void Warn(string warning)
    {
        if (warning.Length > 0 && warnings.Count < MaxWarnings && warnings.Add(warning))
        {
            Log.BrokerWarning(options.Group, warning);
            options.OnWarning?.Invoke(warning);
        }
    }

    public void Close() => closing.Cancel();

    public void Dispose()
    {
        PollAcks.Dispose();
        foreach (GrpcChannel channel in channels.Values)
        {
            channel.Dispose();
        }
    }

    private static bool IsPattern(string topic) => topic.Contains('*', StringComparison.Ordinal);

    private Uri LeaderOf(PartitionName partition) =>
        catalog.Find(partition.Topic) is { } layout && catalog.AddressOf(layout, partition.Partition) is { } leader
            ? leader
            : caller.Nodes.Any;
}
