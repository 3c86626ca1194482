using GoQueue.Client;
using GoQueue.Hosting;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;

namespace GoQueue.EntityFrameworkCore;

/// <summary>
/// Publishes the rows of one database: different keys concurrently, and the messages of one key sequentially. A key that the broker does
/// not acknowledge promptly continues in the background, and its first row is postponed so that the next batches hold other keys. One
/// instance serves one tenure of the lease. Not thread-safe.
/// </summary>
internal sealed class OutboxRelay<TContext>(OutboxStore<TContext> store, IServiceProvider services, OutboxLog log)
    where TContext : DbContext
{
    /// <summary>How long a batch waits without any acknowledgement before the relay reads the next batch.</summary>
    private static readonly TimeSpan BatchTimeout = TimeSpan.FromMilliseconds(200);

    /// <summary>After this time without an acknowledgement, a partition gets no more keys. That bounds the messages in memory.</summary>
    private static readonly TimeSpan StalledAfter = TimeSpan.FromSeconds(2);

    private readonly IMessagePublisher publisher = services.GetRequiredService<IMessagePublisher>();
    private readonly PublishedMessageFinder finder = services.GetRequiredService<PublishedMessageFinder>();
    private readonly IGoQueueClient client = services.GetRequiredService<IGoQueueClient>();
    private readonly TimeProvider time = services.GetRequiredService<GoQueueClientOptions>().Time;
    private readonly Dictionary<(string Topic, string? Key, string? Id), KeyRun> inFlight = [];
    private readonly Dictionary<string, Task<TopicDescription>> slowTopics = new(StringComparer.Ordinal);
    private readonly Dictionary<string, SemaphoreSlim> isolations = new(StringComparer.Ordinal);

    /// <summary>Returns the number of rows that it read.</summary>
    public async Task<int> RelayBatchAsync(CancellationToken cancellationToken)
    {
        await RecordResultsAsync(cancellationToken).ConfigureAwait(false);
        if (inFlight.Count == 0)
        {
            isolations.Clear();
        }

        List<OutboxMessage> batch = await store.ReadBatchAsync(cancellationToken).ConfigureAwait(false);
        HashSet<(string Topic, int Partition)> stalled = FindStalledPartitions(cancellationToken);
        ILookup<bool, KeyRun> mustWait = batch
            .GroupBy(KeyRun.KeyOf)
            .Select(rows => new KeyRun([.. rows], IsolationOf(rows.Key.Topic)))
            .ToLookup(run => inFlight.ContainsKey(KeyRun.KeyOf(run.First)) || (stalled.Count > 0 && stalled.Contains(PartitionOf(run))));
        foreach (IGrouping<(string Topic, int Partition), KeyRun> runs in mustWait[true].GroupBy(PartitionOf))
        {
            string where =
                runs.Key.Partition < 0 ? $"topic '{runs.Key.Topic}'" : $"partition {runs.Key.Partition} of topic '{runs.Key.Topic}'";
            string? error = stalled.Contains(runs.Key) ? $"The broker has not acknowledged a message for {where}" : null;
            await store.PostponeAsync(runs.Select(static run => run.First), error, cancellationToken).ConfigureAwait(false);
        }

        await PublishAsync([.. mustWait[false]], cancellationToken).ConfigureAwait(false);
        await RecordResultsAsync(cancellationToken).ConfigureAwait(false);
        return batch.Count;
    }

    private async Task PublishAsync(List<KeyRun> runs, CancellationToken cancellationToken)
    {
        IEnumerable<OutboxMessage> unsent = runs.SelectMany(static run => run.Rows).Where(static row => row.SentAt is null);
        await store.SetSentAtAsync(unsent, time.GetUtcNow().ToUnixTimeMilliseconds(), cancellationToken).ConfigureAwait(false);
        Dictionary<KeyRun, Task<HashSet<OutboxMessage>>> searches = finder.Search(runs, cancellationToken);
        foreach (KeyRun run in runs)
        {
            inFlight.Add(KeyRun.KeyOf(run.First), run);
            run.Start(publisher, searches.GetValueOrDefault(run), cancellationToken);
        }

        Task all = Task.WhenAll(runs.Select(static run => run.Completion));
        while (!all.IsCompleted && runs.Exists(static run => !run.Completion.IsCompleted && run.IdleTime < BatchTimeout))
        {
            await all.WaitAsync(BatchTimeout / 4, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
        }

        List<KeyRun> slow = runs.FindAll(static run => !run.Completion.IsCompleted);
        slow.ForEach(run => _ = WakeAfterAsync(run));
        await store.PostponeAsync(slow.Select(static run => run.First), null, cancellationToken).ConfigureAwait(false);
    }

    private SemaphoreSlim IsolationOf(string topic) => isolations.GetValueOrDefault(topic) ?? (isolations[topic] = new SemaphoreSlim(1));

    private async Task WakeAfterAsync(KeyRun run)
    {
        await run.Completion.ConfigureAwait(false);
        store.Signal.Wake();
    }

    /// <summary>A run stays in <see cref="inFlight"/> until its result is saved, so a failed query publishes nothing twice.</summary>
    private async Task RecordResultsAsync(CancellationToken cancellationToken)
    {
        List<KeyRun> ended = [.. inFlight.Values.Where(static run => run.Completion.IsCompleted)];
        cancellationToken.ThrowIfCancellationRequested();
        await store.DeleteAsync(ended.SelectMany(static run => run.Published), cancellationToken).ConfigureAwait(false);
        foreach (
            IGrouping<(string Topic, string Error), OutboxMessage> rows in ended
                .Where(static run => run.Failure is not null)
                .Select(static run => run.Failure!.Value)
                .GroupBy(static one => (one.Row.Topic, one.Error.Message), static one => one.Row)
        )
        {
            log.PublishFailed(rows.Count(), rows.Key.Topic, rows.Min(static row => row.Id), rows.Key.Error);
            await store.PostponeAsync(rows, rows.Key.Error, cancellationToken).ConfigureAwait(false);
        }

        await store.SetSentAtAsync(ended.SelectMany(static run => run.NotStored), null, cancellationToken).ConfigureAwait(false);
        ended.ForEach(run => inFlight.Remove(KeyRun.KeyOf(run.First)));
    }

    /// <summary>Also requests the partitions of the topics that have runs in the background, without waiting for the response.</summary>
    private HashSet<(string Topic, int Partition)> FindStalledPartitions(CancellationToken cancellationToken)
    {
        HashSet<string> topics = [.. inFlight.Keys.Select(static key => key.Topic)];
        foreach (
            string topic in slowTopics.Keys.Where(topic => !topics.Contains(topic) || slowTopics[topic].Exception is not null).ToArray()
        )
        {
            slowTopics.Remove(topic);
        }

        foreach (string topic in topics.Where(topic => !slowTopics.ContainsKey(topic)))
        {
            slowTopics[topic] = Task.Run(() => client.Admin.DescribeTopicAsync(topic, cancellationToken), CancellationToken.None);
        }

        return
        [
            .. inFlight
                .Values.Where(static run => !run.Completion.IsCompleted && !run.AwaitsIsolation && run.IdleTime >= StalledAfter)
                .Select(PartitionOf),
        ];
    }

    /// <summary>The partition is -1 while the topic's partitions are unknown.</summary>
    private (string Topic, int Partition) PartitionOf(KeyRun run) =>
        (
            run.First.Topic,
            slowTopics.GetValueOrDefault(run.First.Topic) is { IsCompletedSuccessfully: true } known
                ? run.PartitionIn(known.Result).Index
                : -1
        );
}
