using GoQueue.Client.Transport;
using GoQueue.Contracts.V1;

namespace GoQueue.Client.Topics;

/// <summary>
/// Tracks changes to watched topics with a continuous long poll to one node. If the poll fails, it moves to the next node immediately.
/// </summary>
internal sealed class MetadataFeed(ClusterCaller caller, GoQueueClientOptions options, TopicCatalog catalog) : IAsyncDisposable
{
    /// <summary>The long-poll wait time. It is short because it delays the detection of a hung node.</summary>
    private static readonly TimeSpan Wait = TimeSpan.FromSeconds(10);

    private readonly Lock gate = new();
    private readonly Dictionary<string, List<Watcher>> watchers = new(StringComparer.Ordinal);
    private readonly CancellationTokenSource stopping = new();
    private CancellationTokenSource? asked;
    private Task running = Task.CompletedTask;

    public IDisposable Watch(string topic, Action<TopicLayout> changed)
    {
        Watcher watcher = new(this, topic, changed);
        lock (gate)
        {
            if (!watchers.TryGetValue(topic, out List<Watcher>? list))
            {
                watchers[topic] = list = [];
                asked?.Cancel(); // restart the poll to include this topic
            }

            list.Add(watcher);
            if (running.IsCompleted && !stopping.IsCancellationRequested)
            {
                running = Task.Run(RunAsync);
            }
        }

        return watcher;
    }

    public void NotifyWatchers(TopicLayout layout)
    {
        Watcher[] told;
        lock (gate)
        {
            told = watchers.TryGetValue(layout.Name, out List<Watcher>? list) ? [.. list] : [];
        }

        foreach (Watcher watcher in told)
        {
            watcher.Changed(layout);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await stopping.CancelAsync().ConfigureAwait(false);
        await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Never throws. Ends when nothing is watched any more.</summary>
    private async Task RunAsync()
    {
        for (int failures = 0; ; )
        {
            using CancellationTokenSource query = CancellationTokenSource.CreateLinkedTokenSource(stopping.Token);
            string[] topics;
            lock (gate)
            {
                topics = [.. watchers.Keys];
                asked = query;
                if (topics.Length == 0 || stopping.IsCancellationRequested)
                {
                    running = Task.CompletedTask;
                    asked = null;
                    return;
                }
            }

            try
            {
                await PollAsync(topics, query.Token).ConfigureAwait(false);
                failures = 0;
            }
            catch (OperationCanceledException) when (query.IsCancellationRequested)
            {
                // The set of topics changed, or the feed is stopping.
            }
            catch (Exception)
            {
                failures++; // try the next node; back off once all have failed
                if (failures >= caller.Nodes.Count)
                {
                    await Task.Delay(Backoff.After(failures, options), options.Time, stopping.Token)
                        .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                }
            }
            finally
            {
                lock (gate)
                {
                    asked = null;
                }
            }
        }
    }

    private async Task PollAsync(string[] topics, CancellationToken cancellationToken)
    {
        // Poll from the oldest known version, so changes may repeat but are never missed. Producers and consumers load uncached topics
        // themselves.
        TopicLayout[] layouts = [.. topics.Select(catalog.Find).OfType<TopicLayout>()];
        long seen = layouts.Length == 0 ? long.MaxValue : Math.Max(1, layouts.Min(layout => layout.MetadataVersion));
        GetMetadataRequest request = new()
        {
            KnownVersion = seen,
            WaitMs = (int)Wait.TotalMilliseconds,
            Topics = { layouts.Select(layout => layout.Name) },
        };
        GetMetadataResponse said = await caller
            .CallAsync("GetMetadata", request, GetMetadataResponse.Parser, isRepeatable: true, cancellationToken)
            .ConfigureAwait(false);
        await catalog.LearnNodesAsync(said).ConfigureAwait(false);
        foreach (Topic topic in said.Topics)
        {
            catalog.Adopt(topic, said.Version);
        }

        foreach (
            string unchanged in layouts
                .Select(layout => layout.Name)
                .Except(said.Topics.Select(topic => topic.Name))
                .Except(said.UnknownTopics)
        )
        {
            catalog.Confirm(unchanged, said.Version);
        }

        if (said.UnknownTopics.Count > 0)
        {
            // Every poll reports a deleted topic, so wait to avoid a busy loop. Its producers and consumers find out through their own
            // requests.
            await Task.Delay(Wait, options.Time, cancellationToken).ConfigureAwait(false);
        }
    }

    private void Forget(Watcher watcher)
    {
        lock (gate)
        {
            if (watchers.TryGetValue(watcher.Topic, out List<Watcher>? list) && list.Remove(watcher) && list.Count == 0)
            {
                watchers.Remove(watcher.Topic);
                asked?.Cancel();
            }
        }
    }

    private sealed class Watcher(MetadataFeed feed, string topic, Action<TopicLayout> changed) : IDisposable
    {
        public string Topic => topic;

        public void Changed(TopicLayout layout) => changed(layout);

        public void Dispose() => feed.Forget(this);
    }
}
