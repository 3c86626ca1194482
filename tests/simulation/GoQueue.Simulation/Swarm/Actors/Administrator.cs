using System.Text.Json;
using GoQueue.Broker.Backups.Cuts;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Positions;
using GoQueue.Broker.Topics;
using GoQueue.Core;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Offsets;
using GoQueue.Metadata.Topics;
using GoQueue.Simulation.Scenarios;
using GoQueue.Simulation.Swarm.Ledgers;

namespace GoQueue.Simulation.Swarm.Actors;

/// <summary>Creates the topic and its groups, and replaces the topic by a copy. It works while no machine fails.</summary>
internal sealed class Administrator(SwarmWorld world) : Actor(world, "administrator")
{
    /// <summary>The ledger reads the dead letters only at the end.</summary>
    private static readonly TopicSettingsPatch Permanent = new()
    {
        SegmentBytes = 1 << 20,
        ReplicationFactor = 3,
        RetentionMillis = -1,
    };

    public async Task SetUpAsync()
    {
        string topic = $"orders{World.Plan.Suffix}";
        TopicSettingsPatch settings = World.IsUpgrading ? World.Plan.Topic with { JobHistoryMillis = null } : World.Plan.Topic;
        World.Topic = await CreateAsync(new(topic, World.Plan.Partitions, settings));
        await CreateAsync(new($"{topic}.dlq", 1, Permanent));
        if (Has(Feature.Sqs))
        {
            await CreateAsync(new(World.DeadLetterTopic, 1, Permanent));
            await CreateQueueAsync(World.DeadLetterTopic, []);
            object policy = new { deadLetterTargetArn = SqsClient.ArnOf(World.DeadLetterTopic), maxReceiveCount = World.Plan.MaxAttempts };
            await CreateQueueAsync(topic, new() { ["RedrivePolicy"] = JsonSerializer.Serialize(policy) });
        }

        await DeclareAsync(topic);
        await (World.IsUpgrading ? Task.CompletedTask : CreateSnsTopicAsync());
        if (Has(Feature.Bystander))
        {
            (
                await RetryAsync(api =>
                    api.Groups.PollAsync(new(Ledger.Bystander, [topic], 1, 1, TimeSpan.FromMilliseconds(100), null), default)
                )
            ).Dispose();
        }

        if (Has(Feature.Kafka))
        {
            await SubscribeAsync();
        }
    }

    /// <summary>Applies the settings that need the newest format level.</summary>
    public async Task CompleteUpgradeAsync(SimulatedUpgrade upgrade)
    {
        while (!upgrade.IsDone)
        {
            await PauseAsync(50);
        }

        if (World.Plan.Topic.JobHistoryMillis is { } history)
        {
            await RetryAsync(api => api.Topics.AlterAsync(World.Topic.Name, new() { JobHistoryMillis = history }, null, default));
        }

        await CreateSnsTopicAsync();
        Ledger.HistorySince = World.Now;
        World.IsUpgrading = false;
    }

    /// <summary>Restores the topic under a new name, from a backup or after its deletion.</summary>
    public async Task RestoreAsync(string url)
    {
        string original = World.Topic.Name;
        string copy = $"copy{World.Plan.Suffix}";
        bool usesBackup = Has(Feature.Sqs) || Random.Below(4) > 0;
        await CreateAsync(new($"{copy}.dlq", 1, Permanent));
        BackupReport? backup = usesBackup ? await RunAsync(new(BackupJobKind.Create, url)) : null;
        await RetryAsync(api => api.Topics.DeleteAsync(original, default));
        if (!Has(Feature.Sqs))
        {
            await DeclareAsync("copy*");
        }

        await (
            backup is null
                ? RetryAsync(api => api.DeletedTopics.RestoreAsync(new(original, NewName: copy), default))
                : (Task)RunAsync(
                    new(BackupJobKind.Restore, url)
                    {
                        Backup = backup.Backup,
                        Topic = original,
                        NewName = copy,
                    }
                )
        );
        World.Topic = await RetryAsync<TopicImage>(api => new(api.Topics.Describe(copy)));
    }

    public async Task<BackupReport> RunAsync(BackupJobRequest request)
    {
        BackupReport report = new();
        while (!report.IsFinished)
        {
            report = await RetryAsync(api => api.BackupJobs.RunAsync(request with { Job = report.Job }, default));
        }

        return report;
    }

    private Task<TopicImage> CreateAsync(CreateTopic topic) =>
        RetryAsync(async api =>
            api.Topics.Describe(topic.Name) is { IsOk: true } known ? known : await api.Topics.CreateAsync(topic, default)
        );

    private async Task CreateQueueAsync(string name, Dictionary<string, string> attributes)
    {
        attributes["FifoQueue"] = Has(Feature.KeyOrder) ? "true" : "false";
        await RetryAsync(api =>
            new SqsClient(api, Process.Time).CallAsync("CreateQueue", name, new { QueueName = name, Attributes = attributes })
        );
    }

    /// <summary>A run with a restore has none, because a publish skips the deleted queue and does not reach its renamed copy.</summary>
    private async Task CreateSnsTopicAsync()
    {
        if (!Has(Feature.Sqs) || Has(Feature.Restore))
        {
            return;
        }

        string topic = $"events{World.Plan.Suffix}";
        string fifo = $"Attributes.entry.1.key=FifoTopic&Attributes.entry.1.value={Has(Feature.KeyOrder)}";
        await CreateAsync(new(World.MirrorQueue, 1, Permanent with { ReplicationFactor = 1 }));
        await CreateQueueAsync(World.MirrorQueue, []);
        if (World.Plan.Bug is SwarmBug.HiddenSnsFailure or SwarmBug.UnorderedFanOut)
        {
            await CreateAsync(new(topic + SnsTopicSettings.Suffix, 1, Permanent)); // leaves the SNS topic without a log
        }

        await RetryAsync(api => new SqsClient(api, Process.Time).CallSnsAsync("CreateTopic", topic, fifo));
        foreach (string queue in new[] { World.Topic.Name, World.MirrorQueue })
        {
            string subscription =
                $"Protocol=sqs&Endpoint={SqsClient.ArnOf(queue)}&Attributes.entry.1.key=RawMessageDelivery&Attributes.entry.1.value=true";
            await RetryAsync(api => new SqsClient(api, Process.Time).CallSnsAsync("Subscribe", topic, subscription));
        }

        World.SnsTopic = topic;
    }

    private Task<GroupImage> DeclareAsync(string topic)
    {
        DeclareGroupRequest request = new(World.NameOf(Ledger.Main), DeclareMode.CreateOrUpdate, stored =>
            World.Plan.Declare(stored, topic)
        )
        {
            Type = World.Plan.Type,
            Order = Has(Feature.KeyOrder) ? GroupOrder.Key : GroupOrder.None,
        };
        return RetryAsync(api => api.GroupAdmin.DeclareAsync(request, default));
    }

    /// <summary>A group without members and offsets reads no topic, so the runs that remove members start with one offset.</summary>
    private async Task SubscribeAsync()
    {
        // A fault can interrupt a rejoin after the broker has removed the previous member.
        bool mayLoseReader = Has(Feature.Faults) && Has(Feature.WorkQueue);
        if (Allowance.KafkaWithoutOffsets.If(mayLoseReader || Has(Feature.Restore) || Has(Feature.Promotion) || Has(Feature.Reset)))
        {
            OffsetCommit commit = new(Ledger.Kafka, "", -1, [new StoredOffset(new(World.Topic.Id, new PartitionIndex(0)), Offset.Zero)]);
            await RetryAsync(api => ResultOf(api.Offsets.CommitAsync(commit, default)));
        }

        await RetryAsync(api => api.Groups.JoinAsync(KafkaConsumer.JoinOf(World.Topic.Name), default));
    }
}
