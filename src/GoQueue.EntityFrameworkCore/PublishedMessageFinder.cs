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

    /// <summary>Returns the rows whose messages the broker already has.</summary>
    public async Task<List<OutboxMessage>> FindAsync(List<OutboxMessage> batch, CancellationToken cancellationToken)
    {
        List<OutboxMessage> found = [];
        foreach (
            IGrouping<string, OutboxMessage> rows in batch.Where(static row => row.SentAt is not null).GroupBy(static row => row.Topic)
        )
        {
            HashSet<(string? Key, string Id)> missing = [.. rows.Select(static row => (row.Key, row.MessageId))];
            try
            {
                // Pending messages come first, so that a message that becomes due during the search is found in the log.
                if (rows.Any(static row => row.DeliverAt is not null))
                {
                    await RemovePendingAsync(rows.Key, missing, cancellationToken).ConfigureAwait(false);
                }

                DateTimeOffset since = DateTimeOffset.FromUnixTimeMilliseconds(rows.Min(static row => row.SentAt!.Value)) - MaxClockSkew;
                await RemoveStoredAsync(rows.Key, since, missing, cancellationToken).ConfigureAwait(false);
            }
            catch (GoQueueException failure) when (failure.Code == ErrorCode.PermissionDenied)
            {
                log.CannotVerify(rows.Key);
            }
            catch (GoQueueException failure) when (failure.Code is ErrorCode.UnknownTopic or ErrorCode.InvalidTopicName)
            {
                // A missing topic has no messages. The publish reports the error.
            }

            found.AddRange(rows.Where(row => !missing.Contains((row.Key, row.MessageId))));
        }

        return found;
    }

    private static string IdOf(IReadOnlyList<RecordHeader> headers) =>
        Encoding.UTF8.GetString(headers.LastOrDefault(static header => header.Key == RecordId.HeaderName).Value.Span);

    private async Task RemovePendingAsync(string topic, HashSet<(string? Key, string Id)> missing, CancellationToken cancellationToken)
    {
        TopicDescription description = await client.Admin.DescribeTopicAsync(topic, cancellationToken).ConfigureAwait(false);
        await foreach (
            WaitingMessage message in client
                .Delayed.ReadAllAsync(topic, description.Partitions.Count, cancellationToken)
                .ConfigureAwait(false)
        )
        {
            missing.Remove((message.KeyText, IdOf(message.Headers)));
        }
    }

    private async Task RemoveStoredAsync(
        string topic,
        DateTimeOffset since,
        HashSet<(string? Key, string Id)> missing,
        CancellationToken cancellationToken
    )
    {
        IGoQueueConsumer reader = client.CreateConsumer(
            new ConsumerOptions
            {
                Topic = topic,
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
                missing.Remove((message.KeyText, IdOf(message.Headers)));
                if (missing.Count == 0)
                {
                    return;
                }
            }
        }
    }
}
