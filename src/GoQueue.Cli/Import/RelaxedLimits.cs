using GoQueue.Client;
using Source = Confluent.Kafka.ConsumeResult<byte[], byte[]>;

namespace GoQueue.Cli.Import;

/// <summary>
/// Suspends the topic settings that would reject, change or delete copies, and restores them when the import ends. The journal gets the
/// original values first, so that a later run can restore them after a crash.
/// </summary>
internal sealed class RelaxedLimits(GoQueueClient client, CopyJournal journal, TargetTopics targets, ImportNotes notes)
{
    private const string RetentionBytes = "retentionBytes";

    /// <summary>The producer fills a batch of this size, even if the topic's limit is lower.</summary>
    private static readonly int BatchBytes = new ProducerOptions().BatchBytes;

    /// <summary>
    /// The time for a change to reach the partition leaders. A leader that takes longer fails the publish or the comparison.
    /// </summary>
    private static readonly TimeSpan Propagation = TimeSpan.FromSeconds(1);

    private static readonly Dictionary<string, string> Relaxed = new(StringComparer.Ordinal)
    {
        [RetentionBytes] = "-1",
        ["maxMessageBytes"] = $"{KafkaTopicSettings.LargestMessageBytes}",
        ["timestampType"] = "create",
        ["timestampBeforeMaxMs"] = "-1",
        ["timestampAfterMaxMs"] = "-1",
        ["timestampDifferenceMs"] = "-1",
        ["schemaValidation"] = "off",
    };

    /// <summary>Returns the settings with their original values. A value that an operator has changed in the meantime stays.</summary>
    public static Dictionary<string, string> SettingsAfterImport(TopicDescription topic, TopicState? state) =>
        KafkaTopicSettings
            .ToSettings(topic.Configuration)
            .ToDictionary(
                static one => one.Key,
                one => one.Value == Relaxed.GetValueOrDefault(one.Key) ? state?.Relaxed.GetValueOrDefault(one.Key) ?? one.Value : one.Value
            );

    public async Task RelaxForAsync(IEnumerable<Source> batch)
    {
        bool hasChanged = false;
        foreach (IGrouping<string, Source> messages in batch.GroupBy(static one => one.Topic))
        {
            TopicDescription topic = targets.Known[messages.Key];
            Dictionary<string, string> current = KafkaTopicSettings.ToSettings(topic.Configuration);
            Dictionary<string, string> obstacles = current.Where(one => Obstructs(one.Key, one.Value, messages)).ToDictionary();
            if (obstacles.Count > 0)
            {
                TopicState state = journal.StateOf(topic)!;
                await journal.RecordAsync(
                    topic.Name,
                    state with
                    {
                        Relaxed = obstacles.UnionBy(state.Relaxed, static one => one.Key).ToDictionary(),
                    },
                    startsOver: false
                );
                await targets.AlterAsync(topic.Name, [.. Relaxed.Where(one => obstacles.ContainsKey(one.Key))]);
                notes.Add(
                    topic.Name,
                    $"suspended until the import ends: {string.Join(", ", obstacles.Select(static one => $"{one.Key}={one.Value}"))}"
                );
                hasChanged = true;
            }
        }

        if (hasChanged)
        {
            await Task.Delay(Propagation);
        }
    }

    /// <summary>Also restores the topics of earlier runs that this run has not selected.</summary>
    public async Task RestoreAsync()
    {
        foreach (TopicDescription topic in await client.Admin.ListTopicsAsync())
        {
            if (journal.StateOf(topic) is not { Relaxed.Count: > 0 } state)
            {
                continue;
            }

            Dictionary<string, string> originals = SettingsAfterImport(topic, state)
                .Where(one => state.Relaxed.ContainsKey(one.Key))
                .ToDictionary();
            if (originals.TryGetValue(RetentionBytes, out string? limit))
            {
                originals[RetentionBytes] = await FitAsync(topic, limit);
            }

            await targets.AlterAsync(topic.Name, originals);
            await journal.RecordAsync(topic.Name, state with { Relaxed = [] }, startsOver: false);
        }
    }

    private static bool Obstructs(string key, string value, IEnumerable<Source> messages) =>
        Relaxed.TryGetValue(key, out string? relaxed)
        && value != relaxed
        && key switch
        {
            "maxMessageBytes" => messages.Max(MessageCopy.SizeOf) + BatchBytes > KafkaTopicSettings.LimitOf(value),

            // Half of the limit allows for a difference between this clock and the broker's.
            "timestampAfterMaxMs" => messages.Max(static one => one.Message.Timestamp.UnixTimestampMs)
                - DateTimeOffset.UtcNow.ToUnixTimeMilliseconds()
                > KafkaTopicSettings.LimitOf(value) / 2,
            _ => true,
        };

    /// <summary>
    /// Returns a size limit that deletes no copy. Kafka exceeds its limit by up to a segment, and compresses differently.
    /// </summary>
    private async Task<string> FitAsync(TopicDescription topic, string limit)
    {
        List<Contracts.V1.PartitionStats> partitions = [.. (await client.Monitoring.ListPartitionStatsAsync(topic.Name)).Partitions];
        if (topic.Configuration.Tiered == true || partitions.Count < topic.Partitions.Count)
        {
            notes.Add(topic.Name, $"{RetentionBytes} stays unlimited instead of {limit}, because the size of the copy is unknown");
            return Relaxed[RetentionBytes];
        }

        long largest = partitions.Max(static one => one.SizeBytes);
        long needed = largest + largest / 100; // for transaction markers and internal records that follow
        if (needed <= KafkaTopicSettings.LimitOf(limit))
        {
            return limit;
        }

        notes.Add(topic.Name, $"{RetentionBytes} is raised from {limit} to {needed}, because retention would otherwise delete copies");
        return $"{needed}";
    }
}
