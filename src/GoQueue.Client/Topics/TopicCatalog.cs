using System.Collections.Concurrent;
using GoQueue.Client.Transport;
using GoQueue.Contracts.V1;
using GoQueue.Core;
using ErrorCode = GoQueue.Core.ErrorCode;

namespace GoQueue.Client.Topics;

/// <summary>
/// The cache of topic metadata and partition leaders, shared by a client's producers and consumers. Concurrent lookups share one request.
/// Entries are refreshed when they expire or prove stale, and <see cref="MetadataFeed"/> keeps watched entries current.
/// </summary>
internal sealed class TopicCatalog : IAsyncDisposable
{
    /// <summary>The cache capacity. When it is exceeded, the cache is cleared and refilled on demand.</summary>
    private const int MaxTopics = 10_000;

    private readonly ClusterCaller caller;
    private readonly GoQueueClientOptions options;
    private readonly Lock gate = new();
    private readonly ConcurrentDictionary<string, TopicLayout> known = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, Task<TopicLayout>> asking = new(StringComparer.Ordinal);
    private readonly ClientClock clock;
    private readonly MetadataFeed feed;
    private readonly AdvertisedAddressProbe probe;
    private string[] fullNodes = []; // guarded by gate

    public TopicCatalog(ClusterCaller caller, GoQueueClientOptions options)
    {
        this.caller = caller;
        this.options = options;
        clock = new ClientClock(options.Time);
        feed = new MetadataFeed(caller, options, this);
        probe = new AdvertisedAddressProbe(options, caller);
    }

    public ClusterLevel Level => caller.Level;

    public bool IsAged(TopicLayout layout) => clock.Ticks - layout.FetchedAt > options.MetadataMaxAge.Ticks;

    /// <summary>Returns the cached layout, or fetches it if it is missing or expired.</summary>
    /// <exception cref="GoQueueException">No node is reachable or the topic is unknown.</exception>
    public Task<TopicLayout> GetAsync(string topic) =>
        known.TryGetValue(topic, out TopicLayout? layout) && !IsAged(layout) ? Task.FromResult(layout) : RefreshAsync(topic);

    /// <summary>Fetches the layout, sharing any request that is already in flight.</summary>
    /// <exception cref="GoQueueException">No node is reachable or the topic is unknown.</exception>
    public async Task<TopicLayout> RefreshAsync(string topic)
    {
        TaskCompletionSource<TopicLayout> mine = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Task<TopicLayout> query = asking.GetOrAdd(topic, mine.Task);
        if (query == mine.Task)
        {
            await FetchAsync(topic, mine).ConfigureAwait(false);
        }

        return await query.ConfigureAwait(false);
    }

    /// <summary>Returns the address of a partition's leader, or null if it is unknown.</summary>
    public Uri? AddressOf(TopicLayout layout, int partition) => caller.Nodes.Find(layout.LeaderOf(partition).Node);

    /// <summary>An in-sync replica in this rack, to read from; null when there is none. Partitions spread over several.</summary>
    public Uri? NearestOf(TopicLayout layout, int partition, string rack)
    {
        string leader = layout.LeaderOf(partition).Node;
        string[] near =
        [
            .. layout
                .InSyncOf(partition)
                .Where(node => caller.Nodes.RackOf(node) == rack && caller.Nodes.Find(node) is not null)
                .Order(StringComparer.Ordinal),
        ];
        return near.Length == 0 ? null : caller.Nodes.Find(near.Contains(leader) ? leader : near[partition % near.Length]);
    }

    /// <summary>Marks an address as unresponsive, so that requests prefer other nodes.</summary>
    public void Avoid(Uri address) => caller.Nodes.Failed(address);

    /// <summary>Applies a leader hint. Returns false if it is not newer than the cached leader.</summary>
    public bool ApplyLeaderHint(string topic, int partition, LeaderHint leader)
    {
        caller.Nodes.Learn(leader.Node, leader.Endpoint);
        lock (gate)
        {
            return known.TryGetValue(topic, out TopicLayout? layout)
                && layout.Has(partition)
                && leader.Epoch > layout.LeaderOf(partition).Epoch
                && Keep(layout.With(partition, new PartitionLeader(leader.Node, leader.Epoch)));
        }
    }

    /// <summary>
    /// Keeps a topic up to date until disposed. The callback gets every newer layout, from any thread, and must be quick.
    /// </summary>
    public IDisposable Watch(string topic, Action<TopicLayout> changed) => feed.Watch(topic, changed);

    /// <summary>Returns the cached layout, or null.</summary>
    public TopicLayout? Find(string topic) => known.GetValueOrDefault(topic);

    /// <summary>Merges a node's description into the cache and returns the resulting layout.</summary>
    public TopicLayout Adopt(Topic topic, long metadataVersion)
    {
        TopicLayout said = new(TopicMapping.FromWire(topic), metadataVersion, clock.Ticks);
        lock (gate)
        {
            Keep(said.After(known.GetValueOrDefault(said.Name)).WithFull(fullNodes));
            return known[said.Name];
        }
    }

    /// <summary>Records a node's confirmation that the topic is unchanged.</summary>
    public void Confirm(string topic, long metadataVersion)
    {
        lock (gate)
        {
            if (known.TryGetValue(topic, out TopicLayout? layout))
            {
                known[topic] = layout.Confirmed(metadataVersion, clock.Ticks);
            }
        }
    }

    /// <summary>Records the nodes of a metadata response, and determines whether their addresses are reachable.</summary>
    public async Task LearnNodesAsync(GetMetadataResponse metadata)
    {
        await probe.CheckAsync(metadata).ConfigureAwait(false);
        caller.Nodes.Learn(metadata.Nodes.Select(node => (node.Id, node.Endpoint, node.Rack)));
        string[] full = [.. metadata.Nodes.Where(static node => node.DiskFull).Select(static node => node.Id)];
        lock (gate)
        {
            if (full.AsSpan().SequenceEqual(fullNodes))
            {
                return;
            }

            fullNodes = full;
            foreach (TopicLayout layout in known.Values)
            {
                Keep(layout.WithFull(full));
            }
        }
    }

    public ValueTask DisposeAsync() => feed.DisposeAsync();

    private async Task FetchAsync(string topic, TaskCompletionSource<TopicLayout> response)
    {
        try
        {
            GetMetadataRequest request = new() { Topics = { topic } };
            GetMetadataResponse said = await caller
                .CallAsync("GetMetadata", request, GetMetadataResponse.Parser, isRepeatable: true, CancellationToken.None)
                .ConfigureAwait(false);
            Level.Learn(said.FormatLevel);
            await LearnNodesAsync(said).ConfigureAwait(false);
            if (said.Topics.Count == 0)
            {
                throw said.DeniedTopics.Count > 0
                    ? new GoQueueException(
                        ErrorCode.PermissionDenied,
                        $"this client is not authorized to access topic '{topic}', which may or may not exist"
                    )
                    : new GoQueueException(ErrorCode.UnknownTopic, $"no topic is named '{topic}'");
            }

            TopicLayout layout = Adopt(said.Topics[0], said.Version);
            asking.TryRemove(topic, out _);
            response.SetResult(layout);
        }
        catch (Exception failure)
        {
            if (failure is GoQueueException { Code: ErrorCode.UnknownTopic or ErrorCode.PermissionDenied })
            {
                known.TryRemove(topic, out _);
            }

            asking.TryRemove(topic, out _);
            response.SetException(failure);
            _ = response.Task.Exception; // marks the exception as observed, because every caller may have cancelled
        }
    }

    /// <summary>Caches a layout and notifies watchers. The caller holds <c>gate</c>, which keeps notifications in order.</summary>
    private bool Keep(TopicLayout layout)
    {
        if (known.Count >= MaxTopics && !known.ContainsKey(layout.Name))
        {
            known.Clear();
        }

        known[layout.Name] = layout;
        feed.NotifyWatchers(layout);
        return true;
    }
}
