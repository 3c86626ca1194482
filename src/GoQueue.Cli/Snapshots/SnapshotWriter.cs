using System.Text;
using System.Text.Json.Nodes;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Groups;
using GoQueue.Cli.Messages;
using GoQueue.Cli.Transactions;
using GoQueue.Client;
using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Cli.Snapshots;

/// <summary>
/// Writes a snapshot in the JSON format. Reads committed offsets first, then delayed messages, then the log, so that concurrent changes
/// cause duplicates rather than loss.
/// </summary>
internal sealed class SnapshotWriter(
    GoQueueClient client,
    SnapshotDirectory directory,
    TimeSpan transactionWait,
    TimeProvider time,
    CancellationToken cancel
)
{
    private static readonly string[] Omitted =
    [
        "message offsets and the key ranges of added partitions",
        "group settings, delivery attempts, acknowledgements above the committed offset and Kafka commit metadata",
        "the target groups of redriven messages",
        "deduplication state",
        "deleted schemas and the settings of the schema registry",
        "credentials and cluster-wide settings",
        "everything that the native format omits",
    ];

    private readonly string folder = directory.Root;

    public async Task<SnapshotManifest> WriteAsync(
        IReadOnlyList<TopicDescription> topics,
        bool withDelayed,
        bool isWhole,
        Action<string> say
    )
    {
        DateTimeOffset created = time.GetUtcNow();
        List<SnapshotGroup> groups = await GroupsAsync([.. topics.Select(topic => topic.Name)]);
        List<SnapshotTopic> written = [];
        foreach (TopicDescription topic in topics)
        {
            directory.Add(topic.Name);
            SnapshotTopic planned = new(topic.Name, topic.Configuration, []);
            long delayed = withDelayed ? await WriteDelayedAsync(planned, topic.Partitions.Count) : 0;
            await OpenTransactions.WaitAsync(client, topic, transactionWait, say, time, cancel);
            SnapshotTopic saved = planned with
            {
                Delayed = delayed,
                Schedules = await WriteSchedulesAsync(planned),
                Messages = await WriteMessagesAsync(planned, topic.Partitions.Count),
            };
            written.Add(saved);
            say(saved.Summarize());
        }

        SnapshotRegistry? registry = isWhole ? await SnapshotRegistry.ReadAsync(client, say, cancel) : null;
        SnapshotProtection? protection = await SnapshotProtection.ReadAsync(client, [.. topics.Select(static topic => topic.Name)], cancel);
        SnapshotManifest manifest = new()
        {
            Omitted =
            [
                .. Omitted,
                .. withDelayed ? [] : new[] { "delayed messages" },
                .. isWhole ? [] : new[] { NativeBackup.Unselected },
                .. protection is null ? new[] { "deny ACLs and the sources of dead-letter topics" } : [],
            ],
            Protection = protection,
            Registry = registry,
            Created = created,
            Cluster = await FindClusterIdAsync(),
            Topics = written,
            Groups = groups,
        };
        await manifest.WriteAsync(folder, cancel);
        return manifest;
    }

    /// <summary>Returns null if the user may not describe the cluster.</summary>
    private async Task<string?> FindClusterIdAsync()
    {
        try
        {
            return (await client.Cluster.GetClusterAsync(cancel)).ClusterId;
        }
        catch (GoQueueException denied) when (denied.Code == ErrorCode.PermissionDenied)
        {
            return null;
        }
    }

    private async Task<List<SnapshotGroup>> GroupsAsync(HashSet<string> topics)
    {
        List<SnapshotGroup> groups = [];
        foreach (string name in await GroupNames.ListAsync(client, topics, cancel))
        {
            ConsumerGroupDescription known = await client.Groups.DescribeAsync(name, cancel);
            if (
                known.Positions.FirstOrDefault(position => position.Error is not null && topics.Contains(position.Partition.Topic)) is
                { } missing
            )
            {
                throw CommandFailure.Refused(
                    $"the committed offset of group {name} in {missing.Partition} is unavailable: {missing.Error}",
                    "retry when the partition has a leader"
                );
            }

            SnapshotPosition[] positions =
            [
                .. known
                    .Positions.Where(position => position.Committed is not null && topics.Contains(position.Partition.Topic))
                    .Select(position => new SnapshotPosition(
                        position.Partition.Topic,
                        position.Partition.Partition,
                        position.Committed!.Value
                    )),
            ];
            if (positions.Length > 0)
            {
                groups.Add(new SnapshotGroup(name, known.Type, positions));
            }
        }

        return groups;
    }

    private async Task<long> WriteDelayedAsync(SnapshotTopic topic, int partitions)
    {
        using MessageFile file = new(topic.DelayedFile(folder));
        await foreach (WaitingMessage message in client.Delayed.ReadAllAsync(topic.Name, partitions, cancel))
        {
            if (await IsOccurrenceAsync(topic.Name, message))
            {
                continue; // a schedule's next occurrence, which the restored schedule re-creates
            }

            file.Add(
                new JsonObject
                {
                    ["deliverAtMs"] = message.DeliverAt.ToUnixTimeMilliseconds(),
                    ["scheduleKey"] = message.ScheduleKey,
                    [MessageFile.Inner] = MessageJson.Of(PrintedMessage.Of(message)),
                }
            );
        }

        return file.Count;
    }

    /// <summary>The schedule header alone proves nothing, because applications copy headers into the messages that they publish.</summary>
    private async Task<bool> IsOccurrenceAsync(string topic, WaitingMessage message)
    {
        string[] names =
        [
            .. message
                .Headers.Where(static one => one.Key == DelayHeaders.Schedule)
                .Select(static one => Encoding.UTF8.GetString(one.Value.Span)),
        ];
        try
        {
            // A schedule that has fired since the message was read is at a later occurrence.
            return names is [.., string name]
                && (await client.Schedules.GetAsync(topic, name, cancel)).NextRun is var next
                && (message.DeliverAt == next || (message.DeliverAt < next && message.DeliverAt <= TimeProvider.System.GetUtcNow()));
        }
        catch (GoQueueException unknown) when (unknown.Code is ErrorCode.UnknownSchedule or ErrorCode.InvalidArgument)
        {
            return false;
        }
    }

    private async Task<long> WriteSchedulesAsync(SnapshotTopic topic)
    {
        using MessageFile file = new(topic.SchedulesFile(folder));
        foreach (ScheduleDescription listed in await client.Schedules.ListAsync(topic.Name, cancel))
        {
            ScheduleDescription schedule = await client.Schedules.GetAsync(topic.Name, listed.Name, cancel);
            file.Add(
                new JsonObject
                {
                    ["name"] = schedule.Name,
                    ["everyMs"] = (long?)schedule.Rule.Every?.TotalMilliseconds,
                    ["cron"] = schedule.Rule.Cron,
                    ["legacyCron"] = schedule.Rule.IsLegacyCron,
                    ["paused"] = schedule.IsPaused,
                    ["timeZone"] = schedule.Rule.TimeZone,
                    ["startAtMs"] = schedule.Rule.StartAt?.ToUnixTimeMilliseconds(),
                    [MessageFile.Inner] = MessageJson.Of(PrintedMessage.Of(schedule)),
                }
            );
        }

        return file.Count;
    }

    private async Task<IReadOnlyList<long>> WriteMessagesAsync(SnapshotTopic topic, int partitions)
    {
        MessageFile[] files = [.. Enumerable.Range(0, partitions).Select(partition => new MessageFile(topic.FileOf(folder, partition)))];
        try
        {
            await using GoQueueConsumer consumer = client.CreateConsumer(new ConsumerOptions { Topic = topic.Name, StopAtEnd = true });
            await foreach (MessageBatch batch in consumer.ReadBatchesAsync(cancel))
            {
                Write(batch, files[batch.Partition]);
            }

            return [.. files.Select(file => file.Count)];
        }
        finally
        {
            Array.ForEach(files, file => file.Dispose());
        }
    }

    private static void Write(MessageBatch batch, MessageFile file)
    {
        foreach (MessageView message in batch)
        {
            List<RecordHeader> headers = [];
            foreach (RecordHeaderView header in message.Headers)
            {
                headers.Add(new RecordHeader(Encoding.UTF8.GetString(header.Key), header.Value.ToArray(), header.ValueIsNull));
            }

            file.Add(
                MessageJson.Of(
                    new PrintedMessage
                    {
                        Topic = batch.Topic,
                        Partition = batch.Partition,
                        Offset = message.Offset,
                        Timestamp = message.TimestampMillis,
                        Key = message.Key,
                        KeyIsNull = message.KeyIsNull,
                        Value = message.Value,
                        ValueIsNull = message.ValueIsNull,
                        Headers = headers,
                        Priority = message.Priority,
                    }
                )
            );
        }
    }
}
