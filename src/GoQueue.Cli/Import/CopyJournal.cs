using System.Globalization;
using System.Text.Json;
using GoQueue.Cli.Failures;
using GoQueue.Client;
using GoQueue.Core;

namespace GoQueue.Cli.Import;

/// <summary>
/// Stores import progress in a topic. Each transaction commits the copied messages and the progress atomically, so a resumed import neither
/// duplicates nor skips messages.
/// </summary>
/// <param name="source">Names the cluster that is copied.</param>
internal sealed class CopyJournal(GoQueueClient client, string source)
{
    /// <summary>Holds the progress of all imports.</summary>
    public const string Topic = "kafka-import";

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    private readonly Dictionary<(string Topic, int Partition), ImportOffsetMap> trails = [];
    private long entries;

    /// <summary>The offset mapping of a partition; empty if nothing has been copied.</summary>
    public ImportOffsetMap this[string topic, int partition]
    {
        get
        {
            if (!trails.TryGetValue((topic, partition), out ImportOffsetMap? map))
            {
                trails.Add((topic, partition), map = new ImportOffsetMap());
            }

            return map;
        }
    }

    public async Task CreateAsync(CancellationToken cancel)
    {
        try
        {
            await client.Admin.CreateTopicAsync(
                Topic,
                1,
                new TopicConfiguration { Retention = Timeout.InfiniteTimeSpan, RetentionBytes = -1 },
                cancel
            );
        }
        catch (GoQueueException there) when (there.Code == ErrorCode.TopicAlreadyExists)
        {
            // An earlier import created the topic.
        }
    }

    /// <summary>Reloads the journal. The previous writer's transaction must have ended.</summary>
    public async Task LoadAsync(CancellationToken cancel)
    {
        trails.Clear();
        while (await client.Admin.GetOffsetsAsync(Topic, 0, null, cancel) is { } range && range.LastStable < range.HighWatermark)
        {
            await Task.Delay(Pause, cancel); // the transaction is decided, but its marker is not written yet
        }

        entries = await client.Admin.CountMessagesAsync(Topic, 0, cancel);
        await using GoQueueConsumer consumer = client.CreateConsumer(new ConsumerOptions { Topic = Topic, StopAtEnd = true });
        await foreach (ConsumedMessage message in consumer.ReadAsync(cancel))
        {
            Read(message);
        }
    }

    /// <summary>Checks that no other import has written to the journal since it was loaded.</summary>
    /// <exception cref="CommandFailure">Another import has written to the journal.</exception>
    public async Task CheckAloneAsync(CancellationToken cancel)
    {
        if (await client.Admin.CountMessagesAsync(Topic, 0, cancel) != entries)
        {
            throw CommandFailure.Refused(
                $"another import has written to {Topic} since this one started",
                "run one import at a time; each resumes where the previous one stopped"
            );
        }
    }

    public static ProducerMessage Entry(string source, string topic, int partition, IReadOnlyList<CopyRun> runs, long next)
    {
        using MemoryStream body = new();
        using (Utf8JsonWriter json = new(body))
        {
            json.WriteStartObject();
            json.WriteString("source", source);
            json.WriteString("topic", topic);
            json.WriteNumber("partition", partition);
            json.WriteNumber("next", next);
            json.WriteStartArray("runs"); // source offset, target offset, count
            foreach (CopyRun run in runs)
            {
                json.WriteStartArray();
                json.WriteNumberValue(run.Source);
                json.WriteNumberValue(run.Target);
                json.WriteNumberValue(run.Count);
                json.WriteEndArray();
            }

            json.WriteEndArray();
            json.WriteEndObject();
        }

        return ProducerMessage.OfBytes(
            System.Text.Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{source}/{topic}/{partition}")),
            body.ToArray()
        ) with
        {
            Partition = 0,
        };
    }

    /// <summary>Applies the entries of a committed transaction to the in-memory state.</summary>
    public void Committed(IReadOnlyCollection<(string Topic, int Partition, IReadOnlyList<CopyRun> Runs, long Next)> copied)
    {
        entries += copied.Count;
        foreach ((string topic, int partition, IReadOnlyList<CopyRun> runs, long next) in copied)
        {
            this[topic, partition].Add(runs, next);
        }
    }

    private void Read(in ConsumedMessage message)
    {
        try
        {
            using JsonDocument entry = JsonDocument.Parse(message.Value);
            JsonElement root = entry.RootElement;
            if (root.GetProperty("source").GetString() == source)
            {
                this[root.GetProperty("topic").GetString()!, root.GetProperty("partition").GetInt32()]
                    .Add(
                        root.GetProperty("runs")
                            .EnumerateArray()
                            .Select(static run => new CopyRun(run[0].GetInt64(), run[1].GetInt64(), run[2].GetInt64())),
                        root.GetProperty("next").GetInt64()
                    );
            }
        }
        catch (Exception wrong)
            when (wrong is JsonException or KeyNotFoundException or InvalidOperationException or FormatException or IndexOutOfRangeException
            )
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
