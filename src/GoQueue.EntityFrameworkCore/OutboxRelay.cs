using System.Collections.Concurrent;
using System.Text.Json;
using GoQueue.Client;
using GoQueue.Core;
using GoQueue.Hosting;
using Microsoft.EntityFrameworkCore;

namespace GoQueue.EntityFrameworkCore;

/// <summary>Publishes outbox rows: different keys concurrently, and the messages of one key sequentially.</summary>
internal sealed class OutboxRelay<TContext>(
    OutboxStore<TContext> store,
    IMessagePublisher publisher,
    PublishedMessageFinder finder,
    GoQueueClientOptions client,
    OutboxLog log
)
    where TContext : DbContext
{
    /// <summary>Returns the number of rows that it read.</summary>
    public async Task<int> RelayBatchAsync(CancellationToken cancellationToken)
    {
        List<OutboxMessage> batch = await store.ReadBatchAsync(cancellationToken).ConfigureAwait(false);
        ConcurrentBag<OutboxMessage> published = [.. await finder.FindAsync(batch, cancellationToken).ConfigureAwait(false)];
        ConcurrentBag<Failure> failures = [];
        long now = client.Time.GetUtcNow().ToUnixTimeMilliseconds();
        await store.SetSentAtAsync(batch.Where(static row => row.SentAt is null), now, cancellationToken).ConfigureAwait(false);

        await Task.WhenAll(
                batch
                    .Except(published)
                    .GroupBy(static row => (row.Topic, row.Key, row.Key is null ? row.Id : 0))
                    .Select(PublishInOrderAsync)
            )
            .ConfigureAwait(false);

        await store.DeleteAsync(published, cancellationToken).ConfigureAwait(false);
        foreach (
            IGrouping<(string Topic, string Error), OutboxMessage> rows in failures.GroupBy(
                static one => (one.Row.Topic, one.Error.Message),
                static one => one.Row
            )
        )
        {
            log.PublishFailed(rows.Count(), rows.Key.Topic, rows.Min(static row => row.Id), rows.Key.Error);
            await store.SetFailedAsync(rows, rows.Key.Error, cancellationToken).ConfigureAwait(false);
        }

        // Rows that were rejected or never sent are not in doubt, so their retries need not read the topic.
        IEnumerable<OutboxMessage> inDoubt = failures.Where(static one => one.MayBeStored).Select(static one => one.Row);
        await store.SetSentAtAsync(batch.Except(published).Except(inDoubt), null, cancellationToken).ConfigureAwait(false);
        return batch.Count;

        async Task PublishInOrderAsync(IEnumerable<OutboxMessage> rows)
        {
            foreach (OutboxMessage row in rows)
            {
                try
                {
                    cancellationToken.ThrowIfCancellationRequested();
                    await publisher.PublishAsync(row.Topic, row.Payload, OptionsOf(row), cancellationToken).ConfigureAwait(false);
                    published.Add(row);
                }
                catch (Exception error) when (!cancellationToken.IsCancellationRequested)
                {
                    failures.Add(new Failure(row, error));
                    return;
                }
            }
        }
    }

    private static PublishOptions OptionsOf(OutboxMessage row) =>
        new()
        {
            Key = row.Key,
            MessageId = row.MessageId,
            Priority = row.Priority,
            Headers = JsonSerializer.Deserialize(row.Headers, OutboxJson.Default.Headers),
            DeliverAt = row.DeliverAt is { } millis ? DateTimeOffset.FromUnixTimeMilliseconds(millis) : null,
        };

    private sealed record Failure(OutboxMessage Row, Exception Error)
    {
        public bool MayBeStored =>
            Error
                is not (
                    ArgumentException
                    or JsonException
                    or GoQueueException
                    {
                        Code: ErrorCode.UnknownTopic
                            or ErrorCode.InvalidTopicName
                            or ErrorCode.MessageTooLarge
                            or ErrorCode.SchemaMismatch
                            or ErrorCode.InvalidArgument
                    }
                );
    }
}
