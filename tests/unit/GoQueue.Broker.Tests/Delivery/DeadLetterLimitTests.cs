using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Redriving;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Broker.Topics;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Topics;
using GoQueue.Storage.Directories;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Delivery;

/// <summary>Every message that a topic accepted can be dead-lettered and redriven.</summary>
[Trait("Speed", "Slow")]
public sealed class DeadLetterLimitTests
{
    [Fact]
    public async Task A_long_reason_is_truncated_at_a_character_boundary()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.PublishAsync(await broker.CreateAsync("jobs"), Batches.Of("a"));
        Worker worker = new(broker.Groups, "workers", "jobs");

        Assert.Equal(
            [ErrorCode.None],
            await worker.SettleAsync(Settlement.Reject, await worker.PollAsync(), reason: new string('€', 5000))
        );

        List<string> reasons = [];
        await new DeadLetterScan(broker.Partitions, broker.Groups, broker.Time).ReadAsync(
            broker.Topics.Describe("jobs.dlq").Value,
            null,
            TimeSpan.MaxValue,
            (in record, _) => reasons.Add(DeadLetterHeaders.Of(record).Reason),
            default
        );
        Assert.Equal([new string('€', 4096 / 3)], reasons);
    }

    [Fact]
    public async Task The_longest_topic_name_has_a_dead_letter_topic_that_survives_a_restart()
    {
        string name = new('n', TopicName.MaxLength);
        VirtualDisk disk = new();
        await using (TestBroker first = TestBroker.Open(disk))
        {
            await first.PublishAsync(await first.CreateAsync(name), Batches.Of("a"));
            Worker worker = new(first.Groups, "workers", name);
            Assert.Equal([ErrorCode.None], await worker.SettleAsync(Settlement.Reject, await worker.PollAsync()));
            Assert.Equal(1, (await first.RunRedriveAsync(name + ".dlq")).Sent);
        }

        await using TestBroker broker = TestBroker.Open(disk);
        Assert.Equal(["a"], await new Worker(broker.Groups, "workers", name).ValuesAsync());
        Assert.Equal(0, (await broker.RunRedriveAsync(name + ".dlq")).Letters);
    }

    [Theory]
    [InlineData(CompressionCodec.None, 100_000)]
    [InlineData(CompressionCodec.Zstd, 2_000_000)]
    public async Task A_message_above_the_current_size_limits_is_dead_lettered_and_redriven(CompressionCodec codec, int bytes)
    {
        await using TestBroker broker = TestBroker.Open(configure: static options =>
            options with
            {
                MaxPendingBytesPerPartition = 1 << 20,
            }
        );
        using RecordBatchBuilder builder = new();
        builder.Reset(codec: codec);
        builder.TryAppend(Batches.Time, "k"u8, new byte[bytes], int.MaxValue);
        await broker.PublishAsync(await broker.CreateAsync("jobs"), builder.Build());
        await broker.Topics.AlterAsync("jobs", new TopicSettingsPatch { MaxMessageBytes = 1024 }, null, default);
        Worker worker = new(broker.Groups, "workers", "jobs");

        Assert.Equal([ErrorCode.None], await worker.SettleAsync(Settlement.Reject, await worker.PollAsync()));
        await broker.RunRedriveAsync("jobs.dlq");

        Assert.Equal(bytes, Assert.Single(await worker.ValuesAsync()).Length);
    }

    [Theory]
    [InlineData(CleanupPolicy.Delete)]
    [InlineData(CleanupPolicy.Compact)]
    public async Task A_message_that_is_removed_during_its_lease_is_dead_lettered(CleanupPolicy policy)
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition jobs = await broker.CreateAsync(
            "jobs",
            new TopicSettingsPatch
            {
                CleanupPolicy = policy,
                RetentionMillis = 1000,
                SegmentMillis = 1000,
            }
        );
        await broker.PublishAsync(jobs, Batches.Keyed("k=old"));
        Worker worker = new(broker.Groups, "workers", "jobs");
        IReadOnlyList<Delivered> leased = await worker.PollAsync(visibility: TimeSpan.FromHours(12));
        await broker.PublishAsync(jobs, Batches.Keyed("k=new"));
        if (policy == CleanupPolicy.Delete)
        {
            // Retention would wait for the lease.
            (await broker.Partitions.DeleteMessagesAsync(jobs, Offset.None, default)).Require();
        }

        await Eventually.TrueAsync(
            async () =>
            {
                await broker.CleanAsync("jobs");
                return policy == CleanupPolicy.Delete
                    ? broker.LoopOf(jobs).FirstKept > Offset.Zero
                    : !(await broker.ReadAllAsync(jobs)).Contains("0=old");
            },
            "the message is removed from the log"
        );

        Assert.Equal([ErrorCode.None], await worker.SettleAsync(Settlement.Reject, leased));

        Assert.Equal(["0=old"], await broker.ReadAllAsync(broker.PartitionsOf("jobs.dlq")[0]));
    }

    [Fact]
    public async Task A_dead_letter_topic_follows_the_size_limit_and_until_it_is_set_the_retention()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.PublishAsync(await broker.CreateAsync("jobs", new TopicSettingsPatch { RetentionMillis = -1 }), Batches.Of("a"));
        Worker worker = new(broker.Groups, "workers", "jobs");
        await worker.SettleAsync(Settlement.Reject, await worker.PollAsync());
        Assert.Equal(-1, Settings().RetentionMillis);

        await broker.Topics.AlterAsync("jobs", new TopicSettingsPatch { RetentionMillis = 9000, MaxMessageBytes = 8 << 20 }, null, default);
        Assert.Equal((9000, (8 << 20) + (16 << 10)), (Settings().RetentionMillis, Settings().MaxMessageBytes));

        await broker.Topics.AlterAsync("jobs.dlq", new TopicSettingsPatch { RetentionMillis = 9000 }, null, default);
        await broker.Topics.AlterAsync("jobs", new TopicSettingsPatch { RetentionMillis = 5000 }, null, default);
        Assert.Equal(9000, Settings().RetentionMillis);

        TopicSettings Settings() => broker.Topics.Describe("jobs.dlq").Value.Settings;
    }

    [Fact]
    public async Task A_dead_letter_topic_follows_the_minimum_of_in_sync_replicas()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        await cluster.CreateAsync();
        ITopicRequests topics = cluster.Leader.Broker.Api.Topics;
        (await topics.CreateAsync(CreateTopic.ForDeadLettersOf(topics.Describe("orders").Value), default)).Require();

        (await topics.AlterAsync("orders", new TopicSettingsPatch { MinInSyncReplicas = 3 }, null, default)).Require();

        Assert.Equal(3, topics.Describe("orders.dlq").Value.Settings.MinInSyncReplicas);
    }

    [Fact]
    public async Task A_dead_letter_topic_gets_the_replica_of_a_node_that_was_down_when_it_grew()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        await cluster.CreateAsync();
        ITopicRequests topics = cluster.Leader.Broker.Api.Topics;
        CreateTopic create = CreateTopic.ForDeadLettersOf(topics.Describe("orders").Value);
        await cluster["n3"].StopAsync();
        await cluster.FenceAsync("n3");
        TopicSettingsPatch single = create.Settings with { ReplicationFactor = 1, MinInSyncReplicas = 1 };
        (await topics.CreateAsync(create with { Settings = single }, default)).Require();
        (await topics.AlterAsync("orders.dlq", new TopicSettingsPatch { ReplicationFactor = 2 }, null, default)).Require();

        // Releases of format level 3 stored the new factor and assigned no replica to a stopped node.
        TopicImage grown = topics.Describe("orders.dlq").Value;
        await cluster.DecideAsync(new AlterTopicCommand(grown.Id, grown.Settings with { ReplicationFactor = 3 }, grown.Version));
        Assert.Null(DeadLetterSettings.Complete(cluster.Metadata.Image, topics.Describe(grown.Name).Value));

        await cluster["n3"].StartAsync();
        TopicSettingsPatch? more = DeadLetterSettings.Complete(cluster.Metadata.Image, topics.Describe(grown.Name).Value);
        (await topics.AlterAsync(grown.Name, more!, null, default)).Require();

        Assert.Equal(3, topics.Describe(grown.Name).Value.Partitions[0].Target.Count);
    }

    [Fact]
    public async Task A_dead_letter_topic_follows_a_source_that_was_created_again()
    {
        await using TestBroker broker = TestBroker.Open();
        Worker worker = new(broker.Groups, "workers", "jobs");
        foreach (long retention in (long[])[1000, -1])
        {
            await broker.PublishAsync(
                await broker.CreateAsync("jobs", new TopicSettingsPatch { RetentionMillis = retention }),
                Batches.Of("a")
            );
            await worker.SettleAsync(Settlement.Reject, await worker.PollAsync());

            Assert.Equal(retention, broker.Topics.Describe("jobs.dlq").Value.Settings.RetentionMillis);
            await broker.Topics.DeleteAsync("jobs", default);
        }
    }
}
