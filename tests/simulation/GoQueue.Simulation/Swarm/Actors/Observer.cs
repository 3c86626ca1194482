using GoQueue.Broker.Groups;
using GoQueue.Broker.Monitoring;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Redriving;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using GoQueue.Simulation.Swarm.Ledgers;
using GoQueue.Simulation.World;

namespace GoQueue.Simulation.Swarm.Actors;

/// <summary>Watches the topic, waits until the work has ended (W6), and reads the logs for the ledger.</summary>
internal sealed class Observer(SwarmWorld world) : Actor(world, "observer")
{
    /// <summary>What the observer is waiting for.</summary>
    public string Obstacle { get; private set; } = "";

    public async Task RunAsync()
    {
        while (true)
        {
            await PauseAsync(600);
            await LookAsync(readsLog: Has(Feature.Compaction));
            await NoteEndsAsync();
            await MeasureAsync();
            if (
                Has(Feature.Limits)
                && (await RetryAsync(api => api.Groups.DescribeAsync(World.NameOf(Ledger.Main), default))).Partitions.Any(static one =>
                    one.Limit != DeliveryLimit.None
                )
            )
            {
                Ledger.Effects.Add((Feature.Limits, World.Now));
            }
        }
    }

    /// <summary>Waits for the requests and redrives in progress.</summary>
    public Task AwaitChangesAsync() =>
        UntilAsync(async () =>
            World.Changing.Exists(World.Cluster.World.Runs) ? "a request does not end"
            : (await ReadMetadataAsync()).Jobs.Values.Select(Redrive.Of).FirstOrDefault(static one => one?.State == RedriveState.Running)
                is { } redrive
                ? $"a redrive does not end: {redrive.Error}"
            : null
        );

    public async Task DrainAsync()
    {
        await AwaitChangesAsync();
        await AwaitRelayAsync();
        await UntilAsync(async () =>
            (await ReadMetadataAsync()).Transactions.Open.FirstOrDefault(static one =>
                one.Name.Contains("producer", StringComparison.Ordinal)
            )
                is { } open
                ? $"a transaction does not end: {open.Name}"
                : null
        );
        await LookAsync(readsLog: false);
        await UntilAsync(async () =>
            await RetryAsync(api => api.Delayed.DescribeAsync(World.Topic, default)) is { Pending: > 0 }
                ? "delayed messages stay pending"
                : null
        );
        await PauseAsync(100);
        double published = World.Now;
        foreach (string group in Ledger.Groups)
        {
            await RetryAsync(api => ResultOf(api.Groups.PauseAsync(World.NameOf(group), isPaused: false, default)));
        }

        await UntilAsync(async () =>
            (await ReadMetadataAsync()).Transactions.Open.FirstOrDefault(static one => one.Partitions.Count > 0) is { } open
                ? $"a transaction does not end: {open.Name}"
                : null
        );
        foreach (string group in Ledger.Groups.Except([Ledger.Kafka]))
        {
            await UntilAsync(async () =>
                (await DescribeAsync(group)).FirstOrDefault(static one =>
                    one is not { Lag: 0, Expired: 0, InFlight: 0, Error.Code: ErrorCode.None }
                )
                    is { } left
                    ? $"a group does not drain: {group} {left}"
                    : null
            );
        }

        await UntilAsync(() =>
            Task.FromResult(Has(Feature.Kafka) && World.KafkaIdleAt < published ? "the Kafka group does not drain" : null)
        );
        await UntilAsync(async () =>
            (await MeasureAsync()).FirstOrDefault(static one =>
                one.Group != Ledger.Late && (one.Queue.Counts != default || one.Queue.UnavailablePartitions > 0)
            )
                is (string group, { } left)
                ? $"the statistics of a drained group show work: {group} {left.Counts}"
                : null
        );
    }

    /// <summary>Retention must not wait for a message that no group will receive.</summary>
    public Task AwaitDeletionAsync() =>
        UntilAsync(async () => await LookAsync(readsLog: true) is [var kept, ..] ? $"a work queue keeps a settled message: {kept}" : null);

    public async Task ReadLogsAsync()
    {
        await UntilAsync(async () =>
            (await ReadMetadataAsync()).Transactions.Open.FirstOrDefault(static one => one.Partitions.Count > 0) is { } open
                ? $"a transaction does not end: {open.Name}"
                : null
        );
        Ledger.Log.AddRange(await LookAsync(readsLog: true));
        foreach (string group in Ledger.Groups.Except([Ledger.Kafka]))
        {
            await UntilAsync(async () =>
            {
                GroupPartition[] partitions =
                [
                    .. (await RetryAsync(api => api.Groups.DescribeAsync(World.NameOf(group), default))).Partitions.Where(one =>
                        one.Partition.Topic == World.Topic.Id
                    ),
                ];
                Ledger.ReportedLosses[group] = partitions.Sum(static one => one.Lost);
                return partitions.All(static one => one.Error.Code == ErrorCode.None) ? null : $"group {group} has no description";
            });
        }

        await NoteEndsAsync();
        MetadataImage image = await ReadMetadataAsync();
        Ledger.Redrives.RemoveAll(_ => image.Jobs.Values.Any(static job => Redrive.Of(job)?.State == RedriveState.Failed));
        if (image.TryGetTopic(World.MirrorQueue, out TopicImage? mirror))
        {
            Ledger.Mirror.AddRange((await ReadAsync(new(mirror.Id, default), readsLog: true)).Records.Select(static one => one.Serial));
        }

        long dead = 0;
        foreach (
            TopicImage topic in image
                .Topics.Where(one =>
                    one.Id != World.Topic.Id && one != mirror && !one.Name.EndsWith(SnsTopicSettings.Suffix, StringComparison.Ordinal)
                )
                .OrderByDescending(static one => one.Name, StringComparer.Ordinal)
        )
        {
            TopicPartition partition = new(topic.Id, new PartitionIndex(0));
            string group = DeadLetterTopic.IsDeadLetterTopic(topic.Name) ? topic.Name : $"{topic.Name}.sqs";
            GroupMessages? redriven = image.TryGetGroup(group, out _)
                ? await RetryAsync(api => api.Groups.DescribeMessagesAsync(group, partition, Offset.Zero, new Offset(100_000), default))
                : null;
            foreach (SeenRecord record in (await ReadAsync(partition, readsLog: true)).Records)
            {
                bool isPending = redriven?.IsDone(new Offset(record.Offset)) is not true;
                Ledger.AddDeadLetter(topic.Name, record, isPending);
                dead += isPending && record.Headers["goqueue-dlq-source"].Split('/')[0] == World.Topic.Name ? 1 : 0;
            }
        }

        await UntilAsync(async () =>
            (await MeasureAsync()).Sum(static one => one.Queue.Dead) is var counted && counted != dead
                ? $"the statistics show {counted} dead letters instead of {dead}"
                : null
        );
    }

    /// <summary>Notes the dead letters and the settlements so far, which bound the time at which a group has given up a message.</summary>
    private async Task NoteEndsAsync()
    {
        Ledger.WasShort |= Has(Feature.Retention) && World.HasMergedRanges();
        if (
            World.Cluster.World.NewestImage().TryGetTopic(World.DeadLetterTopic, out TopicImage? deadLetters)
            && await CallAsync(api => api.Routes.OffsetsAsync(new(deadLetters.Id, default), default)) is { IsOk: true } range
        )
        {
            Ledger.SeeDeadLetters(deadLetters.Name, range.Value.LastStable.Value);
        }

        bool givesUp = Has(Feature.Ttl) || Has(Feature.Retention) || Has(Feature.Compaction) || Has(Feature.Unique);
        foreach (string group in Ledger.Groups.Where(one => givesUp && one != Ledger.Kafka))
        {
            foreach (TopicPartition partition in World.Topic.Partitions.Select(one => new TopicPartition(World.Topic.Id, one.Index)))
            {
                Call call = Ledger.Begin();
                string name = World.NameOf(group);
                Result<GroupMessages> seen = await CallAsync(api =>
                    api.Groups.DescribeMessagesAsync(name, partition, Offset.Zero, new Offset(100_000), default)
                );
                Confirm(call, seen.IsOk);
                IEnumerable<Message> done = Ledger.Messages.Where(one =>
                    seen.IsOk
                    && one.LocatedAt < call.Start
                    && one.Position?.Partition == partition.Partition.Value
                    && !one.Entries.Exists(entry => entry.Step == Step.Observed && entry.Group == group)
                    && seen.Value.IsDone(new Offset(one.Position.Value.Offset))
                );
                done.ToList().ForEach(one => one.Entries.Add(new Entry(group, Step.Observed, call)));
            }
        }
    }

    private async Task AwaitRelayAsync()
    {
        if (await FindSnsLogAsync() is { } log)
        {
            await UntilAsync(async () =>
                (await RetryAsync(api => api.Routes.OffsetsAsync(log, default))).HighWatermark is var end
                && Offset.Min(RelayedEndOf(log, World.Topic.Name), RelayedEndOf(log, World.MirrorQueue)) < end
                    ? "the log of the SNS topic is not relayed"
                    : null
            );
        }
    }

    private async Task UntilAsync(Func<Task<string?>> findObstacle)
    {
        while (await findObstacle() is { } obstacle)
        {
            Obstacle = obstacle;
            await PauseAsync(300);
        }

        Obstacle = "";
    }

    private Task<MetadataImage> ReadMetadataAsync() => RetryAsync(static api => api.Backups.ReadMetadataAsync(default));

    private Task<IReadOnlyList<GroupPartition>> DescribeAsync(string group) =>
        RetryAsync(api => api.Groups.DescribeAsync(World.NameOf(group), World.Topic.Name, default));

    /// <summary>Returns what the metrics would show. A measurement loads the state of groups, so it also meets every feature.</summary>
    private async Task<List<(string Group, SubscriptionStatistics Queue)>> MeasureAsync()
    {
        ClusterStatistics statistics = await RetryAsync<ClusterStatistics>(async api => await api.Monitoring.MeasureAsync(null, default));
        List<(string Group, SubscriptionStatistics Queue)> queues =
        [
            .. from one in statistics.Groups from queue in one.Topics where queue.Topic.Id == World.Topic.Id select (one.Group.Name, queue),
        ];
        foreach ((string group, SubscriptionStatistics queue) in queues)
        {
            QueueCounts counts = queue.Counts;
            SimulationFailure.Unless(
                counts.Ready >= 0 && counts.Ready <= counts.Lag,
                "W5",
                $"group {group} has impossible counts: {counts}"
            );
        }

        return queues;
    }

    /// <summary>Learns of added partitions, and notes the messages that have left the log. Returns the others.</summary>
    private async Task<List<Message>> LookAsync(bool readsLog)
    {
        if (
            (await ReadMetadataAsync()).TryGetTopic(World.Topic.Id, out TopicImage? topic)
            && topic.Partitions.Count > World.Topic.Partitions.Count
        )
        {
            World.Topic = topic;
        }

        List<Message> log = [];
        foreach (TopicPartition partition in World.Topic.Partitions.Select(one => new TopicPartition(World.Topic.Id, one.Index)))
        {
            (PartitionOffsets range, List<SeenRecord> records) = await ReadAsync(partition, readsLog);
            log.AddRange(records.Select(Ledger.Locate));
            foreach (Message message in Ledger.Messages.Where(one => one.Position?.Partition == partition.Partition.Value).Except(log))
            {
                long offset = message.Position!.Value.Offset;
                if (offset < range.LogStart.Value)
                {
                    message.DeletedAt = Math.Min(message.DeletedAt, World.Now);
                }
                else if (readsLog && offset < range.LastStable.Value && message.CompactedAt == Call.Never)
                {
                    message.CompactedAt = World.Now;
                    message.Effects.Add((Feature.Compaction, World.Now));
                }
            }
        }

        return log;
    }

    private Task<(PartitionOffsets Range, List<SeenRecord> Records)> ReadAsync(TopicPartition partition, bool readsLog) =>
        RetryAsync<(PartitionOffsets, List<SeenRecord>)>(async api =>
        {
            if (!(await api.Routes.OffsetsAsync(partition, default)).TryGet(out PartitionOffsets range, out Error error))
            {
                return error;
            }

            List<SeenRecord> records = [];
            for (Offset next = range.LogStart; readsLog && next < range.LastStable; )
            {
                using FetchResult read = await api.Routes.FetchAsync(
                    new(partition, next, 1 << 20, TimeSpan.FromMilliseconds(100)),
                    default
                );
                if (!read.IsOk)
                {
                    return read.Error;
                }

                records.AddRange(Read(partition, read.Slices).Where(one => one.Offset >= next.Value));
                next = read.NextOffset;
            }

            return (range, records);
        });
}
