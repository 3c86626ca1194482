using System.Text.Json;
using GoQueue.Cli.Failures;
using GoQueue.Client;
using GoQueue.Core;
using TopicPartition = Confluent.Kafka.TopicPartition;

namespace GoQueue.Cli.Import;

/// <summary>
/// Stores import progress in a topic. Each transaction commits the copied messages and the progress atomically, so a resumed import neither
/// duplicates nor skips messages. A second import of the same cluster fences the first one.
/// </summary>
/// <param name="source">Names the cluster that is copied.</param>
internal sealed class CopyJournal(GoQueueClient client, string source) : IDisposable
{
    /// <summary>Holds the progress of all imports.</summary>
    public const string Topic = "kafka-import";

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    /// <summary>The most that every broker allows. Within this time, the next run can commit the transaction of a killed import.</summary>
    private static readonly TimeSpan TransactionTimeout = TimeSpan.FromMinutes(15);

    private readonly Dictionary<TopicPartition, ImportOffsetMap> maps = [];
    private readonly Dictionary<string, TopicState> states = new(StringComparer.Ordinal);
    private RunFile file = new();
    private long entries;

    /// <summary>The topics that an import of this source has used.</summary>
    public IEnumerable<string> Topics => states.Keys;

    private string TransactionalId => $"{Topic}/{source}";

    /// <summary>The offset mapping of a partition; empty if nothing has been copied.</summary>
    public ImportOffsetMap this[TopicPartition partition] => maps.GetValueOrDefault(partition) ?? new ImportOffsetMap();

    public bool HasStarted(TopicPartition partition) => maps.ContainsKey(partition);

    /// <summary>Returns null if no import has used the topic since its creation.</summary>
    public TopicState? StateOf(TopicDescription target) =>
        states.GetValueOrDefault(target.Name) is { } state && (state.TargetId ?? target.Id) == target.Id ? state : null;

    /// <summary>Fences the previous writer and loads the journal.</summary>
    public async Task TakeOverAsync(CancellationToken cancel)
    {
        await client.Admin.CreateTopicIfNotExistsAsync(
            Topic,
            1,
            new TopicConfiguration
            {
                Retention = Timeout.InfiniteTimeSpan,
                RetentionBytes = -1,
                Cleanup = TopicCleanup.Delete,
            },
            cancel
        );
        await CommitOpenTransactionAsync(cancel);
        await (await BeginAsync()).AbortAsync(cancel);
        while (await client.Admin.GetOffsetsAsync(Topic, 0, null, cancel) is { } range && range.LastStable < range.HighWatermark)
        {
            await Task.Delay(Pause, cancel); // the transaction is decided, but its marker is not written yet
        }

        await LoadAsync(cancel);
    }

    public async Task LoadAsync(CancellationToken cancel)
    {
        maps.Clear();
        states.Clear();
        file.Dispose();
        file = new RunFile();
        entries = await client.Admin.CountMessagesAsync(Topic, 0, cancel);
        await using GoQueueConsumer consumer = client.CreateConsumer(new ConsumerOptions { Topic = Topic, StopAtEnd = true });
        await foreach (ConsumedMessage message in consumer.ReadAsync(cancel))
        {
            Apply(Parse(message));
        }
    }

    public JournalEntry Progress(TopicPartition partition, IEnumerable<CopyRun> runs, long next) =>
        new(
            source,
            partition.Topic,
            partition.Partition.Value,
            next,
            [.. runs.Select(static run => new[] { run.Source, run.Target, run.Count })]
        );

    public Task RecordAsync(string topic, TopicState state, bool startsOver) =>
        WriteAsync(_ => Task.FromResult<JournalEntry[]>([new(source, topic, 0, 0, []) { State = state, StartsOver = startsOver }]));

    /// <summary>
    /// Commits the work together with the entries that it returns. A transaction is short, so it runs without cancellation.
    /// </summary>
    /// <exception cref="CommandFailure">Another import has written to the journal.</exception>
    public async Task WriteAsync(Func<GoQueueTransaction, Task<JournalEntry[]>> work)
    {
        await using GoQueueTransaction transaction = await BeginAsync();
        if (await client.Admin.CountMessagesAsync(Topic, 0) != entries)
        {
            throw CommandFailure.Refused(
                $"another import has written to {Topic} since this one started",
                "run one import at a time; each resumes where the previous one stopped"
            );
        }

        JournalEntry[] written = await work(transaction);
        await transaction.PublishAsync(
            Topic,
            Array.ConvertAll(written, static entry =>
                ProducerMessage.OfText(
                    $"{entry.Source}/{entry.Topic}/{entry.Partition}",
                    JsonSerializer.Serialize(entry, JournalJson.Default.JournalEntry)
                ) with
                {
                    Partition = 0,
                }
            )
        );
        await transaction.CommitAsync();
        entries += written.Length;
        Array.ForEach(written, Apply);
    }

    public void Dispose() => file.Dispose();

    private Task<GoQueueTransaction> BeginAsync() => client.Transactions.BeginAsync(TransactionalId, TransactionTimeout);

    /// <summary>
    /// Commits the transaction of a killed import, because read-uncommitted consumers would receive aborted copies as duplicates.
    /// <see cref="UnrecordedCopies"/> then finds the copies that have no journal entry.
    /// </summary>
    private async Task CommitOpenTransactionAsync(CancellationToken cancel)
    {
        try
        {
            OpenTransaction last = await client.Transactions.DescribeAsync(TransactionalId, cancel);
            if (last.Stage == TransactionStage.Ongoing)
            {
                await client.Transactions.CommitAsync(last, cancel);
            }
        }
        catch (GoQueueException gone) when (!gone.IsRetriable)
        {
            // The id is new, or the transaction has ended. In any other case, the fence aborts it and the comparison reports its copies.
        }
    }

    private void Apply(JournalEntry entry)
    {
        if (entry.Source != source)
        {
            return;
        }

        if (entry.StartsOver == true)
        {
            maps.Keys.Where(one => one.Topic == entry.Topic).ToList().ForEach(one => maps.Remove(one));
        }

        states[entry.Topic] = entry.State ?? states.GetValueOrDefault(entry.Topic) ?? new TopicState(null, null, []);
        if (entry.State is null)
        {
            TopicPartition partition = new(entry.Topic, entry.Partition);
            maps.TryAdd(partition, new ImportOffsetMap(file));
            maps[partition].Add(entry.Runs.Select(static run => new CopyRun(run[0], run[1], run[2])), entry.Next);
            foreach ((string group, long offset) in entry.Commits ?? [])
            {
                maps[partition].Commits[group] = offset;
            }
        }
    }

    private static JournalEntry Parse(ConsumedMessage message)
    {
        try
        {
            return
                JsonSerializer.Deserialize(message.Value, JournalJson.Default.JournalEntry)
                    is { Source: not null, Topic: not null, Runs: not null } entry
                && entry.Runs.All(static run => run is { Length: 3 })
                ? entry
                : throw new JsonException("a field is missing");
        }
        catch (JsonException wrong)
        {
            throw CommandFailure.Refused(
                $"the message at offset {message.Offset} of topic {Topic} was not written by an import: {wrong.Message}",
                $"reserve that topic for imports; if you delete it (`goqueue topic delete {Topic}`), the next import starts from the "
                    + $"beginning",
                wrong
            );
        }
    }
}
