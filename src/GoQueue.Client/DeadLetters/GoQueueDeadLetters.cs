using System.Runtime.CompilerServices;
using GoQueue.Client.DeadLetters;
using GoQueue.Core;

namespace GoQueue.Client;

/// <summary>
/// Reads and redrives dead-lettered messages. The dead-letter queue (DLQ) of the topic <c>orders</c> is the ordinary topic
/// <c>orders.dlq</c>. A consumer group with the same name tracks redrives, so a later run does not redrive a message twice. This class is
/// thread-safe.
/// </summary>
public sealed class GoQueueDeadLetters : IGoQueueDeadLetters
{
    private const string Suffix = ".dlq";

    private readonly GoQueueClient client;
    private readonly GoQueueClientOptions options;

    internal GoQueueDeadLetters(GoQueueClient client, GoQueueClientOptions options)
    {
        this.client = client;
        this.options = options;
    }

    /// <summary>Returns the name of a topic's dead-letter topic. A dead-letter topic's name is returned unchanged.</summary>
    /// <param name="topic">The topic name.</param>
    public static string TopicOf(string topic) => IsDeadLetterTopic(topic) ? topic : topic + Suffix;

    /// <summary>Returns whether a topic name is that of a dead-letter topic.</summary>
    /// <param name="topic">The topic name.</param>
    public static bool IsDeadLetterTopic(string topic) => topic.EndsWith(Suffix, StringComparison.Ordinal);

    /// <summary>
    /// Counts the messages that have not been redriven, for each partition of the dead-letter topic. Fails with UnknownTopic if no message
    /// was ever dead-lettered.
    /// </summary>
    /// <param name="topic">The topic, or its dead-letter topic.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task<IReadOnlyList<ConsumerGroupPosition>> CountAsync(string topic, CancellationToken cancellationToken = default) =>
        CountOnlineAsync(topic, offline: null, cancellationToken);

    /// <param name="topic">The topic, or its dead-letter topic.</param>
    /// <param name="offline">Receives the partitions without a leader, which are then skipped. Null waits for them.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    private async Task<IReadOnlyList<ConsumerGroupPosition>> CountOnlineAsync(
        string topic,
        List<Contracts.V1.UnavailablePartition>? offline,
        CancellationToken cancellationToken
    )
    {
        string letters = TopicOf(topic);
        TopicDescription description = await client.Admin.DescribeTopicAsync(letters, cancellationToken).ConfigureAwait(false);
        ConsumerGroupPosition[] known = [];
        try
        {
            ConsumerGroupDescription group = await client.Groups.DescribeAsync(letters, cancellationToken).ConfigureAwait(false);
            known = [.. group.Positions.Where(position => position.Partition.Topic == letters && position.Committed is not null)];
        }
        catch (GoQueueException none) when (none.Code == ErrorCode.UnknownGroup)
        {
            // Nothing has been redriven yet.
        }

        List<ConsumerGroupPosition> all = [];
        foreach (PartitionDescription partition in description.Partitions)
        {
            if (offline is not null && partition.Leader.Length == 0)
            {
                offline.Add(new() { Topic = letters, Partition = partition.Index });
                continue;
            }

            all.Add(
                Array.Find(known, position => position.Partition.Partition == partition.Index)
                    ?? await CountAllAsync(letters, partition.Index, cancellationToken).ConfigureAwait(false)
            );
        }

        return all;
    }

    /// <summary>Counts the messages of a partition from which nothing has been redriven.</summary>
    private async Task<ConsumerGroupPosition> CountAllAsync(string letters, int partition, CancellationToken cancellationToken)
    {
        PartitionOffsets offsets = await GetOffsetsAsync(letters, partition, cancellationToken).ConfigureAwait(false);
        long count = offsets.Messages ?? 0;
        DateTimeOffset? oldest = null;
        try
        {
            if (count > 0 && (oldest = await FindOldestAsync(letters, partition, cancellationToken).ConfigureAwait(false)) is null)
            {
                count = 0;
            }
        }
        catch (GoQueueException denied) when (denied.Code == ErrorCode.PermissionDenied)
        {
            // Only the age needs the consume permission.
        }

        TimeSpan age = options.Time.GetUtcNow() - oldest is { Ticks: > 0 } known ? known : TimeSpan.Zero;
        return new ConsumerGroupPosition(
            new PartitionName(letters, partition),
            null,
            offsets.LogStart,
            offsets.HighWatermark,
            count,
            age,
            0,
            null
        );
    }

    /// <summary>
    /// Reads dead-lettered messages without consuming them, from the first one that has not been redriven to the current end.
    /// </summary>
    /// <param name="topic">The topic, or its dead-letter topic.</param>
    /// <param name="cancellationToken">Ends the enumeration.</param>
    /// <exception cref="GoQueueException">
    /// UnknownTopic if the source topic is named and does not exist. NotLeader, after the other messages, if a partition is offline.
    /// </exception>
    public async IAsyncEnumerable<DeadLetter> PeekAsync(
        string topic,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        IReadOnlyList<ConsumerGroupPosition> positions;
        List<Contracts.V1.UnavailablePartition> offline = [];
        try
        {
            positions = await CountOnlineAsync(topic, offline, cancellationToken).ConfigureAwait(false);
        }
        catch (GoQueueException missing) when (missing.Code == ErrorCode.UnknownTopic)
        {
            // The first dead letter creates the dead-letter topic. A misspelled source topic is still an error.
            if (!IsDeadLetterTopic(topic))
            {
                await client.Admin.DescribeTopicAsync(topic, cancellationToken).ConfigureAwait(false);
            }

            yield break;
        }

        IncompleteResult.ThrowIfAny(positions.Count == 0 ? offline : []);
        GoQueueConsumer reader = client.CreateConsumer(
            new ConsumerOptions
            {
                Topic = TopicOf(topic),
                Partitions = offline.Count == 0 ? null : [.. positions.Select(static position => position.Partition.Partition)],
                StartOffsets = positions.ToDictionary(position => position.Partition.Partition, position => position.Committed!.Value),
                OnOutOfRange = OffsetResetPolicy.Earliest, // retention may be quicker
                StopAtEnd = true,
            }
        );
        await using (reader.ConfigureAwait(false))
        {
            await foreach (ConsumedMessage message in reader.ReadAsync(cancellationToken).ConfigureAwait(false))
            {
                yield return new DeadLetter(message);
            }
        }

        IncompleteResult.ThrowIfAny(offline);
    }

    /// <summary>
    /// Redrives messages to the groups that dead-lettered them. Each message is acknowledged in the transaction that republishes
    /// it, so it is redriven exactly once even if the run is interrupted.
    /// </summary>
    /// <param name="topic">The topic, or its dead-letter topic.</param>
    /// <param name="redrive">The messages to redrive and their target.</param>
    /// <param name="cancellationToken">Stops the run after in-flight messages complete.</param>
    /// <exception cref="GoQueueException">
    /// UnknownTopic if no message was ever dead-lettered, or the reason why a message could not be stored. That message stays in the
    /// dead-letter topic, and the exception is thrown after the other messages have been redriven.
    /// </exception>
    public async Task<RedriveReport> RedriveAsync(
        string topic,
        RedriveOptions? redrive = null,
        CancellationToken cancellationToken = default
    )
    {
        RedriveOptions checkedOptions = redrive ?? new RedriveOptions();
        checkedOptions.Validate();
        return await new FilteredRedrive(client, TopicOf(topic), checkedOptions).RunAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Waits for the partition's leader, because the broker may be creating the dead-letter topic at this moment.</summary>
    private async Task<PartitionOffsets> GetOffsetsAsync(string topic, int partition, CancellationToken cancellationToken)
    {
        Contracts.V1.GetOffsetsRequest request = new()
        {
            Topic = topic,
            Partition = partition,
            CountMessages = true,
        };
        long started = options.Time.GetTimestamp();
        for (int failures = 1; ; failures++)
        {
            try
            {
                return await client.Admin.GetOffsetsAsync(request, cancellationToken).ConfigureAwait(false);
            }
            catch (GoQueueException failure)
                when (failure.Code == ErrorCode.NotLeader && options.Time.GetElapsedTime(started) < options.RequestTimeout)
            {
                await Task.Delay(Backoff.After(failures, options), options.Time, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Returns the timestamp of a partition's first message, or null if it is empty.</summary>
    private async Task<DateTimeOffset?> FindOldestAsync(string letters, int partition, CancellationToken cancellationToken)
    {
        GoQueueConsumer reader = client.CreateConsumer(
            new ConsumerOptions
            {
                Topic = letters,
                Partitions = [partition],
                StopAtEnd = true,
            }
        );
        await using (reader.ConfigureAwait(false))
        {
            await foreach (ConsumedMessage message in reader.ReadAsync(cancellationToken).ConfigureAwait(false))
            {
                return message.Timestamp;
            }
        }

        return null;
    }
}
