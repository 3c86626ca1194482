using System.Text.Json;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Produce;
using GoQueue.Client;
using GoQueue.Contracts.V1;
using GoQueue.Core.Text;
using ScheduleRule = GoQueue.Client.ScheduleRule;

namespace GoQueue.Cli.Snapshots;

/// <summary>
/// Restores a snapshot in the JSON format by publishing its messages. They keep their partitions and order but get new offsets, and
/// committed offsets are translated to match.
/// </summary>
internal sealed class SnapshotRestore(GoQueueClient client, string folder, TimeProvider time, CancellationToken cancel)
{
    private const int ChunkMessages = 5_000;
    private const int MaxConcurrentPartitions = 4;
    private const int ChunkBytes = 8 << 20;
    private const int DelayedPerRequest = 1000;
    private const int DelayedBytes = 1 << 20;
    private const int LargestMessageBytes = 64 << 20;
    private const int BatchOverhead = 400; // includes the longest message id
    private const int HeaderOverhead = 10;

    // The committed offset of each group and partition in the restored topic.
    private readonly Dictionary<(SnapshotGroup Group, PartitionName Partition), long> committedOffsets = [];

    // The size of the largest message of each topic.
    private readonly Dictionary<string, long> largestMessages = new(StringComparer.Ordinal);

    /// <param name="prefix">Prepended to the names of topics and groups.</param>
    /// <param name="registry">Null restores only the topics and their groups.</param>
    public async Task RunAsync(
        IReadOnlyList<SnapshotTopic> topics,
        IReadOnlyList<SnapshotGroup> groups,
        string prefix,
        SnapshotRegistry? registry,
        SnapshotProtection? protection,
        Action<string> say
    )
    {
        RestoreProgress progress = new(folder, say);
        HashSet<string> names = [.. topics.Select(topic => prefix + topic.Name)];
        TopicDescription[] existing = [.. (await client.Admin.ListTopicsAsync(cancel)).Where(topic => names.Contains(topic.Name))];
        RestoreCommand.RejectExisting([.. existing.Where(topic => !progress.IsStarted(topic)).Select(static topic => topic.Name)]);
        foreach (SnapshotTopic topic in topics)
        {
            await CheckAsync(topic);
        }

        if (prefix.Length > 0)
        {
            await RenamedDenials.CopyAsync(client, topics.Select(static topic => topic.Name), prefix, say, cancel);
        }

        await (registry?.RestoreAsync(client, say, cancel) ?? Task.CompletedTask);
        SnapshotGroup[] renamed = [.. groups.Select(group => group with { Name = prefix + group.Name })];
        foreach (SnapshotTopic topic in topics)
        {
            string name = prefix + topic.Name;
            TopicDescription? earlier = Array.Find(existing, one => one.Name == name);
            if (earlier is not null && progress.IsFinished(earlier))
            {
                say($"{name}: already restored");
                continue;
            }

            await (earlier is null ? Task.CompletedTask : DeleteIncompleteAsync(earlier, say));
            await (protection?.RestoreAsync(client, topic.Name, prefix, say, cancel) ?? Task.CompletedTask);
            await RestoreAsync(topic, name, renamed, progress);
            say($"{name}: {topic.Messages.Sum()} messages");
        }

        await (registry?.RestoreLimitsAsync(client, say, cancel) ?? Task.CompletedTask);
        progress.Clear();
        say(RestoreCommand.GroupsRestored(groups.Count(group => group.Positions.Any(position => names.Contains(prefix + position.Topic)))));
    }

    /// <summary>Reads all files to detect corruption before anything is created.</summary>
    private async Task CheckAsync(SnapshotTopic topic)
    {
        (string Path, long Count)[] files =
        [
            .. topic.Messages.Select((count, partition) => (topic.FileOf(folder, partition), count)),
            (topic.DelayedFile(folder), topic.Delayed),
            (topic.SchedulesFile(folder), topic.Schedules),
        ];
        long largest = 0;
        foreach ((string path, long count) in files.Where(static file => file.Count > 0 || File.Exists(file.Path)))
        {
            await foreach (SavedMessage saved in MessageFile.ReadAsync(path, count, time.GetUtcNow(), cancel))
            {
                long headers = saved.Message.Headers?.Sum(static header => header.Key.Length + header.Value.Length + HeaderOverhead) ?? 0;
                largest = Math.Max(
                    largest,
                    (saved.Message.Key?.Length ?? 0) + (saved.Message.Value?.Length ?? 0) + headers + BatchOverhead
                );
            }
        }

        largestMessages[topic.Name] = largest;
    }

    /// <summary>Deletes the topic at which an earlier run was interrupted, unless it has received new messages.</summary>
    private async Task DeleteIncompleteAsync(TopicDescription topic, Action<string> say)
    {
        foreach (PartitionDescription partition in topic.Partitions)
        {
            if ((await client.Admin.GetOffsetsAsync(topic.Name, partition.Index, topic.Created, cancel)).ForTime is not null)
            {
                throw CommandFailure.Refused(
                    $"the restore of {topic.Name} was interrupted, and the topic has messages that are newer than the restore",
                    $"save those messages, run `goqueue topic delete {topic.Name}`, and run this command again"
                );
            }
        }

        await client.Admin.DeleteTopicAsync(topic.Name, cancel);
        say($"{topic.Name}: deleted the incomplete copy of an interrupted restore");
    }

    private async Task RestoreAsync(SnapshotTopic topic, string name, IReadOnlyList<SnapshotGroup> groups, RestoreProgress progress)
    {
        // The messages may predate the topic's limits, so those take effect at the end.
        TopicConfiguration settings = await FittingAsync(topic.Settings);
        bool isOversized = largestMessages[topic.Name] > settings.MaxMessageBytes;
        TopicConfiguration relaxed = settings with
        {
            Timestamps = TopicTimestamps.Create,
            TimestampDifference = Timeout.InfiniteTimeSpan,
            TimestampBeforeMax = Timeout.InfiniteTimeSpan,
            TimestampAfterMax = Timeout.InfiniteTimeSpan,
            DeduplicationWindow = TimeSpan.Zero,
            SchemaValidation = TopicSchemaValidation.Off,
            MaxMessageBytes = isOversized ? LargestMessageBytes : settings.MaxMessageBytes,
            SegmentBytes = isOversized ? LargestMessageBytes : settings.SegmentBytes,
        };
        TopicConfiguration limits = new()
        {
            Timestamps = settings.Timestamps,
            TimestampDifference = settings.TimestampDifference,
            TimestampBeforeMax = settings.TimestampBeforeMax,
            TimestampAfterMax = settings.TimestampAfterMax,
            DeduplicationWindow = settings.DeduplicationWindow,
            SchemaValidation = settings.SchemaValidation,
            MaxMessageBytes = isOversized ? settings.MaxMessageBytes : null,
            SegmentBytes = isOversized ? settings.SegmentBytes : null,
        };
        TopicDescription created = await client.Admin.CreateTopicWithKafkaBoundsAsync(
            name,
            topic.Messages.Count,
            relaxed,
            CancellationToken.None
        );
        progress.Start(created);
        try
        {
            await RestoreMessagesAsync(topic, name, groups);
            await RestoreGroupsAsync();
            await RestoreDelayedAsync(topic, name);
            await (name == topic.Name ? RestoreSchedulesAsync(topic) : Task.CompletedTask);
        }
        finally
        {
            await client.Admin.AlterTopicAsync(name, limits, null, CancellationToken.None);
        }

        progress.Finish(created);
    }

    private async Task RestoreMessagesAsync(SnapshotTopic topic, string name, IReadOnlyList<SnapshotGroup> groups)
    {
        ProducerOptions options = new() { MaxWaitingSends = MaxConcurrentPartitions * ChunkMessages };
        await using (GoQueueProducer producer = client.CreateProducer(options))
        {
            ParallelOptions parallel = new() { MaxDegreeOfParallelism = MaxConcurrentPartitions, CancellationToken = cancel };
            await Parallel.ForEachAsync(Enumerable.Range(0, topic.Messages.Count), parallel, async (partition, _) =>
            {
                List<(SnapshotGroup Group, long Offset)> open =
                [
                    .. from one in groups
                    from place in one.Positions
                    where place.Topic == topic.Name && place.Partition == partition
                    select (one, place.Offset),
                ];
                await RestoreAsync(producer, topic, name, partition, open);
            });
        }
    }

    private async Task RestoreGroupsAsync()
    {
        SnapshotGroup[] groups = [.. committedOffsets.Keys.Select(place => place.Group).Distinct()];
        foreach (SnapshotGroup group in groups)
        {
            await client.Groups.CommitAsync(
                group.Name,
                committedOffsets.Where(place => place.Key.Group == group).ToDictionary(place => place.Key.Partition, place => place.Value),
                group.Type,
                cancel
            );
        }

        committedOffsets.Clear();
    }

    private async Task RestoreAsync(
        GoQueueProducer producer,
        SnapshotTopic topic,
        string name,
        int partition,
        List<(SnapshotGroup Group, long Offset)> open
    )
    {
        List<(ProducerMessage Message, long Offset)> chunk = [];
        long bytes = 0,
            next = 0;
        await foreach (
            SavedMessage saved in MessageFile.ReadAsync(
                topic.FileOf(folder, partition),
                topic.Messages[partition],
                time.GetUtcNow(),
                cancel
            )
        )
        {
            chunk.Add((saved.Message.Onto(new ProducerMessage(null, null), null) with { Partition = partition }, saved.Offset));
            bytes += (saved.Message.Key?.Length ?? 0) + (saved.Message.Value?.Length ?? 0);
            if (chunk.Count >= ChunkMessages || bytes >= ChunkBytes)
            {
                await SendAsync();
            }
        }

        await SendAsync();
        Place(long.MaxValue, next);

        async Task SendAsync()
        {
            IReadOnlyList<DeliveryReport> reports = await producer.SendBatchAsync(name, [.. chunk.Select(one => one.Message)], cancel);
            for (int i = 0; i < reports.Count; i++)
            {
                Place(chunk[i].Offset, reports[i].Offset);
                next = reports[i].Offset + 1;
            }

            chunk.Clear();
            bytes = 0;
        }

        // A group resumes at the first message at or after its committed offset.
        void Place(long offset, long restored)
        {
            foreach ((SnapshotGroup group, _) in open.Where(place => place.Offset <= offset))
            {
                lock (committedOffsets)
                {
                    committedOffsets[(group, new PartitionName(name, partition))] = restored;
                }
            }

            open.RemoveAll(place => place.Offset <= offset);
        }
    }

    private async Task RestoreDelayedAsync(SnapshotTopic topic, string name)
    {
        if (topic.Delayed == 0)
        {
            return;
        }

        List<(ProducerMessage Message, DateTimeOffset DeliverAt)> chunk = [];
        long bytes = 0;
        await foreach (SavedMessage saved in MessageFile.ReadAsync(topic.DelayedFile(folder), topic.Delayed, time.GetUtcNow(), cancel))
        {
            ProducerMessage message = saved.Message.Onto(new ProducerMessage(null, null), null);
            DateTimeOffset deliverAt = DateTimeOffset.FromUnixTimeMilliseconds(saved.About.GetProperty("deliverAtMs").GetInt64());
            if (saved.About.GetProperty("scheduleKey").GetString() is { } key)
            {
                await SendAsync(); // messages that are due at the same time keep their order
                await client.Delayed.ReplaceAsync(name, key, message, deliverAt, cancel);
                continue;
            }

            chunk.Add((message, deliverAt));
            bytes += (message.Key?.Length ?? 0) + (message.Value?.Length ?? 0);
            if (chunk.Count >= DelayedPerRequest || bytes >= DelayedBytes)
            {
                await SendAsync();
            }
        }

        await SendAsync();

        async Task SendAsync()
        {
            if (chunk.Count > 0)
            {
                await client.Delayed.PublishAsync(name, chunk, cancel);
                chunk.Clear();
                bytes = 0;
            }
        }
    }

    /// <summary>Restores the schedules. Call this last, because a due schedule publishes immediately.</summary>
    private async Task RestoreSchedulesAsync(SnapshotTopic topic)
    {
        if (topic.Schedules == 0)
        {
            return;
        }

        await foreach (SavedMessage saved in MessageFile.ReadAsync(topic.SchedulesFile(folder), topic.Schedules, time.GetUtcNow(), cancel))
        {
            JsonElement about = saved.About;
            ScheduleRule rule = about.GetProperty("cron").GetString() is { } cron
                ? ScheduleRule.OfCron(cron, about.GetProperty("timeZone").GetString() ?? "UTC")
                : ScheduleRule.OfInterval(TimeSpan.FromMilliseconds(about.GetProperty("everyMs").GetInt64()));
            rule = rule with { IsLegacyCron = !about.TryGetProperty("legacyCron", out JsonElement legacy) || legacy.GetBoolean() };
            DateTimeOffset? start = about.GetProperty("startAtMs") is { ValueKind: JsonValueKind.Number } at
                ? StartOf(rule, at.GetInt64())
                : null;
            ProducerMessage message = saved.Message.Onto(new ProducerMessage(null, null), null) with
            {
                Timestamp = null,
                Partition = about.GetProperty(MessageFile.Inner).GetProperty("partition").GetInt32(),
            };
            await client.Schedules.CreateAsync(
                topic.Name,
                about.GetProperty("name").GetString()!,
                rule with
                {
                    StartAt = start,
                },
                message,
                cancel
            );
            if (about.TryGetProperty("paused", out JsonElement paused) && paused.GetBoolean())
            {
                await client.Schedules.PauseAsync(topic.Name, about.GetProperty("name").GetString()!, cancel);
            }
        }
    }

    /// <summary>The broker rejects a start that looks like Unix seconds. A later start in the same phase gives the same runs.</summary>
    private DateTimeOffset StartOf(ScheduleRule rule, long savedMillis)
    {
        long elapsed = time.GetUtcNow().ToUnixTimeMilliseconds() - savedMillis;
        long period = (long)(rule.Every ?? TimeSpan.FromDays(1)).TotalMilliseconds;
        bool mustShift = elapsed > 0 && period > 0 && TimeParser.CheckMillis(savedMillis) is not null;
        return DateTimeOffset.FromUnixTimeMilliseconds(mustShift ? savedMillis + (elapsed / period * period) : savedMillis);
    }

    /// <summary>Reduces the replication factor to fit a smaller cluster.</summary>
    private async Task<TopicConfiguration> FittingAsync(TopicConfiguration settings)
    {
        int nodes;
        try
        {
            nodes = (await client.Cluster.ListBrokersAsync(cancel)).Brokers.Count(static broker => broker.State == BrokerState.Online);
        }
        catch (GoQueueException denied) when (denied.Code == Core.ErrorCode.PermissionDenied)
        {
            return settings; // the broker rejects a replication factor that does not fit
        }

        return settings.ReplicationFactor <= nodes
            ? settings
            : settings with
            {
                ReplicationFactor = nodes,
                MinInSyncReplicas = Math.Min(settings.MinInSyncReplicas ?? 1, Math.Max(1, nodes - 1)),
            };
    }
}
