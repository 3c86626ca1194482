using System.Diagnostics;
using Confluent.Kafka;
using GoQueue.Cli.Produce;
using GoQueue.Client;
using GoQueue.Core.Records;
using Source = Confluent.Kafka.ConsumeResult<byte[], byte[]>;

namespace GoQueue.Cli.Import;

/// <summary>
/// Copies messages in transactions that also record progress. After a failure, copying resumes from the last commit. A second import of the
/// same cluster fences the first one's transaction.
/// </summary>
internal sealed class KafkaMirror(GoQueueClient client, KafkaSource source, string sourceName, Action<string> say)
{
    private const int MaxMessages = 10_000;
    private const int MaxBytes = 8 << 20;
    private const int MaxFailures = 20;
    private static readonly TimeSpan Gathering = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan Between = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan BetweenReports = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan TransactionTimeout = TimeSpan.FromMinutes(1);

    private readonly Stopwatch sinceReport = Stopwatch.StartNew();
    private readonly HashSet<TopicPartition> unfinished = [];

    public CopyJournal Journal { get; } = new(client, sourceName);

    /// <summary>Messages copied by this run.</summary>
    public long Copied { get; private set; }

    /// <summary>
    /// Copies all existing messages or, with <paramref name="follows"/>, runs until stopped. The current transaction finishes first.
    /// </summary>
    /// <param name="idle">Called periodically between transactions.</param>
    public async Task RunAsync(IReadOnlyList<(string Name, int Partitions)> topics, bool follows, Func<Task> idle, CancellationToken stop)
    {
        await Journal.CreateAsync(stop);
        unfinished.UnionWith(
            topics.SelectMany(static topic =>
                Enumerable.Range(0, topic.Partitions).Select(partition => new TopicPartition(topic.Name, partition))
            )
        );
        TopicPartition[] all = [.. unfinished];
        for (int failures = 0; ; )
        {
            long before = Copied;
            try
            {
                await CopyAsync(all, follows, idle, stop);
                return;
            }
            catch (Exception failure)
                when (failure is GoQueueException { IsRetriable: true } or KafkaException { Error.IsFatal: false }
                    && !stop.IsCancellationRequested
                )
            {
                failures = Copied > before ? 1 : failures + 1;
                if (failures > MaxFailures)
                {
                    throw;
                }

                say($"{failure.Message}; resuming from the last committed transaction");
                await Task.Delay(Between, stop);
            }
        }
    }

    private async Task CopyAsync(TopicPartition[] partitions, bool follows, Func<Task> idle, CancellationToken stop)
    {
        await (await client.Transactions.BeginAsync(Id, TransactionTimeout, stop)).DisposeAsync(); // fences the previous writer
        await Journal.LoadAsync(stop);
        using IConsumer<byte[], byte[]> consumer = source.Open(
            partitions.Select(one => new TopicPartitionOffset(
                one,
                Journal[one.Topic, one.Partition.Value].Next is > 0 and var next ? next : Offset.Beginning
            ))
        );
        while (!stop.IsCancellationRequested && (follows || unfinished.Count > 0))
        {
            List<Source> messages = await Task.Run(() => Take(consumer, stop), CancellationToken.None);
            if (messages.Count > 0)
            {
                await WriteAsync(messages);
            }

            if (sinceReport.Elapsed > BetweenReports)
            {
                say($"{Copied:N0} messages copied");
                await idle();
                sinceReport.Restart();
            }
        }
    }

    private string Id => $"{CopyJournal.Topic}/{sourceName}";

    private List<Source> Take(IConsumer<byte[], byte[]> consumer, CancellationToken stop)
    {
        List<Source> messages = [];
        long bytes = 0;
        Stopwatch gathering = Stopwatch.StartNew();
        while (messages.Count < MaxMessages && bytes < MaxBytes && gathering.Elapsed < Gathering && !stop.IsCancellationRequested)
        {
            if (consumer.Consume(Gathering - gathering.Elapsed is { Ticks: > 0 } left ? left : TimeSpan.Zero) is not { } next)
            {
                break;
            }

            if (next.IsPartitionEOF)
            {
                unfinished.Remove(next.TopicPartition);
                continue;
            }

            messages.Add(next);
            bytes += (next.Message.Value?.Length ?? 0) + (next.Message.Key?.Length ?? 0);
        }

        return messages;
    }

    /// <summary>Writes one transaction. It is short, so it runs to completion without cancellation.</summary>
    private async Task WriteAsync(List<Source> messages)
    {
        await using GoQueueTransaction transaction = await client.Transactions.BeginAsync(Id, TransactionTimeout);
        await Journal.CheckAloneAsync(CancellationToken.None);
        Source[][] topics = [.. messages.GroupBy(static one => one.Topic).Select(static topic => topic.ToArray())];
        IReadOnlyList<DeliveryReport>[] stored = await Task.WhenAll(
            topics.Select(topic => transaction.PublishAsync(topic[0].Topic, [.. topic.Select(Copy)]))
        );
        List<(string Topic, int Partition, IReadOnlyList<CopyRun> Runs, long Next)> copied = [];
        for (int i = 0; i < topics.Length; i++)
        {
            IReadOnlyList<DeliveryReport> reports = stored[i];
            foreach (
                IGrouping<int, (Source Message, long Offset)> partition in topics[i]
                    .Select((message, at) => (Message: message, reports[at].Offset))
                    .GroupBy(static one => one.Message.Partition.Value)
            )
            {
                copied.Add(
                    (
                        topics[i][0].Topic,
                        partition.Key,
                        ImportOffsetMap.RunsOf(partition.Select(static one => (one.Message.Offset.Value, one.Offset))),
                        partition.Last().Message.Offset.Value + 1
                    )
                );
            }
        }

        await transaction.PublishAsync(
            CopyJournal.Topic,
            [.. copied.Select(one => CopyJournal.Entry(sourceName, one.Topic, one.Partition, one.Runs, one.Next))]
        );
        await transaction.CommitAsync();
        Journal.Committed(copied);
        Copied += messages.Count;
    }

    private static ProducerMessage Copy(Source message) =>
        ProducerMessage.OfBytes(message.Message.Key, message.Message.Value) with
        {
            Partition = message.Partition.Value,
            Timestamp = message.Message.Timestamp is { Type: not TimestampType.NotAvailable, UnixTimestampMs: >= 0 and var millis }
                ? DateTimeOffset.FromUnixTimeMilliseconds(millis)
                : null,
            Headers = message.Message.Headers is { Count: > 0 } headers
                ? CopiedHeaders.Of(
                    headers.Select(static one => new RecordHeader(one.Key, one.GetValueBytes(), one.GetValueBytes() is null))
                )
                : default,
        };
}
