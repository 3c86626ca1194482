using System.Text;
using GoQueue.Client;
using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.EntityFrameworkCore;

/// <summary>
/// Searches the topics for messages that an earlier attempt may have published. The broker's deduplication alone is not enough: it forgets
/// an id after the topic's window, and a crashed relay can be down for longer.
/// </summary>
internal sealed class PublishedMessageFinder(IGoQueueClient client, OutboxLog log)
{
    /// <summary>The tolerated clock difference between the instances and the brokers.</summary>
    private static readonly TimeSpan MaxClockSkew = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Starts the searches for the runs that have rows in doubt. Each result holds the rows whose messages the broker already has. Delayed
    /// messages have a search of their own, because listing them needs every partition.
    /// </summary>
    public Dictionary<KeyRun, Task<HashSet<OutboxMessage>>> Search(List<KeyRun> runs, CancellationToken cancellationToken)
    {
        Dictionary<KeyRun, Task<HashSet<OutboxMessage>>> searches = [];
        foreach (
            IGrouping<(string Topic, bool IsDelayed), KeyRun> similar in runs.Where(static run => InDoubt(run).Any())
                .GroupBy(static run => (run.First.Topic, InDoubt(run).Any(static row => row.DeliverAt is not null)))
        )
        {
            Task<SearchResult> search = SearchAsync(similar.Key.Topic, [.. similar.SelectMany(InDoubt)], cancellationToken);
            foreach (KeyRun run in similar)
            {
                searches[run] = ResultOfAsync(run, search);
            }
        }

        return searches;
    }

    private static IEnumerable<OutboxMessage> InDoubt(KeyRun run) => run.Rows.Where(static row => row.SentAt is not null);

    /// <summary>A partition without a leader cannot be searched, so its rows stay in doubt.</summary>
    private static async Task<HashSet<OutboxMessage>> ResultOfAsync(KeyRun run, Task<SearchResult> search)
    {
        (HashSet<OutboxMessage> found, TopicDescription? topic) = await search.ConfigureAwait(false);
        return topic is not null && run.PartitionIn(topic) is { Leader: "" } offline
            ? throw GoQueueModelFactory.Exception(ErrorCode.NotLeader, $"partition {offline.Index} of topic '{topic.Name}' has no leader")
            : found;
    }

    private async Task<SearchResult> SearchAsync(string name, List<OutboxMessage> rows, CancellationToken cancellationToken)
    {
        HashSet<Identity> missing = [.. rows.Select(IdentityOf)];
        TopicDescription? topic = null;
        try
        {
            topic = await client.Admin.DescribeTopicAsync(name, cancellationToken).ConfigureAwait(false);

            // Pending messages come first, so that a message that becomes due during the search is found in the log.
            if (rows.Exists(static row => row.DeliverAt is not null))
            {
                await RemovePendingAsync(topic, missing, cancellationToken).ConfigureAwait(false);
            }

            DateTimeOffset since = DateTimeOffset.FromUnixTimeMilliseconds(rows.Min(static row => row.SentAt!.Value)) - MaxClockSkew;
            await RemoveStoredAsync(topic, since, missing, cancellationToken).ConfigureAwait(false);
        }
        catch (GoQueueException failure) when (failure.Code == ErrorCode.PermissionDenied)
        {
            log.CannotVerify(name);
        }
        catch (GoQueueException failure) when (failure.Code is ErrorCode.UnknownTopic or ErrorCode.InvalidTopicName)
        {
            // A missing topic has no messages. The publish reports the error.
        }

        return new SearchResult([.. rows.Where(row => !missing.Contains(IdentityOf(row)))], topic);
    }

    private static Identity IdentityOf(OutboxMessage row) => new(row.Key, row.MessageId, UniqueHeader.Of(row));

    private static Identity IdentityOf(string? key, IReadOnlyList<RecordHeader> headers)
    {
        string id = Encoding.UTF8.GetString(headers.LastOrDefault(static header => header.Key == RecordId.HeaderName).Value.Span);
        return new Identity(key, id, UniqueHeader.Of(headers, id));
    }

    private async Task RemovePendingAsync(TopicDescription topic, HashSet<Identity> missing, CancellationToken cancellationToken)
    {
        await foreach (
            WaitingMessage message in client
                .Delayed.ReadAllAsync(topic.Name, topic.Partitions.Count, cancellationToken)
                .ConfigureAwait(false)
        )
        {
            missing.Remove(IdentityOf(message.KeyText, message.Headers));
        }
    }

    private async Task RemoveStoredAsync(
        TopicDescription topic,
        DateTimeOffset since,
        HashSet<Identity> missing,
        CancellationToken cancellationToken
    )
    {
        int[] available = [.. topic.Partitions.Where(static partition => partition.Leader.Length > 0).Select(static one => one.Index)];
        if (available.Length == 0)
        {
            return;
        }

        IGoQueueConsumer reader = client.CreateConsumer(
            new ConsumerOptions
            {
                Topic = topic.Name,
                Partitions = available,
                Start = StartPosition.AtTime(since),
                StopAtEnd = true,
                IncludeExpired = true,
                Isolation = Isolation.Uncommitted, // Another producer's open transaction must not hide later messages.
                OnOutOfRange = OffsetResetPolicy.Earliest,
            }
        );
        await using (reader.ConfigureAwait(false))
        {
            await foreach (ConsumedMessage message in reader.ReadAsync(cancellationToken).ConfigureAwait(false))
            {
                missing.Remove(IdentityOf(message.KeyText, message.Headers));
                if (missing.Count == 0)
                {
                    return;
                }
            }
        }
    }

    /// <param name="Run">Distinguishes the runs of a unique job, which share their id.</param>
    private readonly record struct Identity(string? Key, string Id, string? Run);

    private sealed record SearchResult(HashSet<OutboxMessage> Found, TopicDescription? Topic);
}
