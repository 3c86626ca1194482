using GoQueue.Broker.Backups;
using GoQueue.Broker.Delayed;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Schemas;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using GoQueue.Partitions.MessageIds;
using GoQueue.Testing;
using static GoQueue.Broker.Tests.Backups.TestBackup;

namespace GoQueue.Broker.Tests.Backups;

public sealed class RestoreTests
{
    [Fact]
    public async Task Work_during_the_backup_is_redelivered_and_open_transactions_are_aborted()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition orders = await broker.CreateAsync("orders");
        await broker.PublishAsync(orders, Batches.Of("a", "b"));
        Worker worker = new(broker.Groups, "billing", "orders");
        IReadOnlyList<Delivered> leased = await worker.PollAsync();
        await worker.AckAsync(leased[1]);

        TestBackup backup = await CreateAsync(broker.Api, async () =>
        {
            await worker.AckAsync(leased[0]);
            Assert.True(
                (await broker.PublishRegisteredAsync(orders, Batches.Within(new ProducerIdentity(new ProducerId(7), 0), 0, "open"))).IsOk
            );
            await broker.PublishAsync(orders, Batches.Of("c"));
        });
        Assert.True(Ok(await backup.RestoreAsync(broker.Api, prefix: "old-")));

        Assert.Equal(
            ["a", "c"],
            (await new Worker(broker.Groups, "old-billing", "old-orders").PollAsync()).Select(static one => one.Value)
        );
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_level_3_cluster_rejects_a_log_only_if_a_lease_has_a_receive_stamp(bool hasStamp)
    {
        await using TestBroker source = TestBroker.Open();
        await using TestBroker target = TestBroker.Open();
        Ok(await target.Metadata.ProposeAsync(new FormClusterCommand("test") { Level = FormatLevel.Three }, default));
        await source.PublishAsync(await source.CreateAsync("orders"), Batches.Of("received"));
        await source.GroupAdmin.DeclareAsync(new GroupSettings { Topics = ["orders"], DurableLeases = true }, name: "billing");
        Worker worker = hasStamp ? await source.DeclareQueueAsync("orders") : new Worker(source.Groups, "billing", "orders");
        await worker.AckAsync(Assert.Single(await worker.PollAsync()));
        TestBackup backup = await CreateAsync(source.Api);

        Result<bool> restored = await backup.RestoreAsync(target.Api);

        Assert.Equal(hasStamp, !restored.IsOk);
        Assert.Equal(hasStamp, $"{restored.Error.Detail}".Contains("finalize the upgrade", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_log_of_format_level_4_is_restored_only_after_the_upgrade_is_finalized()
    {
        await using TestBroker source = TestBroker.Open(memory: StateMemoryTests.SmallPools());
        await using TestBroker target = TestBroker.Open();
        Ok(await target.Metadata.ProposeAsync(new FormClusterCommand("test") { Level = FormatLevel.Three }, default));
        await source.PublishAsync(
            await source.CreateAsync("orders"),
            Batches.WithIds([.. Enumerable.Range(0, 2000).Select(static i => $"{i}=x")])
        );
        TestBackup backup = await CreateAsync(source.Api);

        Assert.Contains("finalize the upgrade", (await backup.RestoreAsync(target.Api)).Error.Detail, StringComparison.Ordinal);
        Ok(await target.Metadata.ProposeAsync(new RaiseLevelCommand(FormatLevel.Four), default));
        Assert.True(Ok(await backup.RestoreAsync(target.Api)));
    }

    [Fact]
    public async Task A_group_of_format_level_5_is_declared_or_restored_only_after_the_upgrade_is_finalized()
    {
        await using TestBroker source = TestBroker.Open();
        await using TestBroker target = TestBroker.Open();
        Ok(await target.Metadata.ProposeAsync(new FormClusterCommand("test") { Level = FormatLevel.Four }, default));
        await source.CreateAsync("orders");
        GroupSettings settings = GroupSettings.OfJobQueue(["orders"]) with { IsObserver = true, DeclaredFields = ["topics"] };
        await source.GroupAdmin.DeclareAsync(settings);
        TestBackup backup = await CreateAsync(source.Api);

        DeclareGroupRequest merge = new("audit", DeclareMode.Create, static _ => new GroupSettings { DeclaredFields = [] });
        Assert.Equal(ErrorCode.InvalidArgument, (await target.GroupAdmin.DeclareAsync(merge, default)).Error.Code);
        Assert.Contains("finalize-upgrade", (await backup.RestoreAsync(target.Api)).Error.Detail, StringComparison.Ordinal);
        Assert.Empty(target.Metadata.Image.Groups);

        Ok(await target.Metadata.ProposeAsync(new RaiseLevelCommand(FormatLevel.Five), default));
        Assert.True(Ok(await backup.RestoreAsync(target.Api)));
        Assert.Equal(settings, Assert.Single(target.Metadata.Image.Groups).Settings);
    }

    [Fact]
    public async Task A_producer_id_that_both_clusters_issued_causes_no_false_duplicate()
    {
        await using TestBroker source = TestBroker.Open();
        await using TestBroker target = TestBroker.Open();
        ProducerId producer = Ok(await target.Producers.InitProducerAsync(default)).Id;
        await source.PublishAsync(await source.CreateAsync("orders"), Batches.From(producer, 0, 0, "old"));
        TopicPartition restored = await CopyAsync(source, target);

        await target.PublishAsync(restored, Batches.From(producer, 0, 0, "new"));

        Assert.Equal(["0=old", "2=new"], await target.ReadAllAsync(restored));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Delayed_messages_and_message_ids_that_outlived_the_log_are_restored_from_their_files()
    {
        await using TestBroker source = TestBroker.Open();
        await using TestBroker target = TestBroker.Open();
        TopicPartition orders = await source.CreateAsync("orders", new TopicSettingsPatch { DeduplicationWindowMillis = 3_600_000 });
        using SharedBuffer large = Batches.Of(new string('x', 300_000));
        foreach (int[] ids in Enumerable.Range(0, MessageIdPart.MaxInMemory + 6000).Chunk(6000))
        {
            await source.PublishAsync(orders, Batches.WithIds([.. ids.Select(static id => $"{id}=")]));
            await source.Delayed.ScheduleAsync(
                orders,
                [new DelayedMessage(new UnixMillis(source.Delayed.Now.Value + 1000), large.Span.ToArray())]
            );
        }

        Offset end = Ok(await source.Partitions.DeleteMessagesAsync(orders, Offset.None, default));
        Assert.Equal(end, source.LoopOf(orders).FirstKept);
        TopicPartition restored = await CopyAsync(source, target);

        Assert.Equal(1, target.LoopOf(restored).ScheduleFiles.Count);
        Assert.Single((await target.PublishAsync(restored, Batches.WithIds("5=retry"))).Duplicates!);
        target.Time.Advance(TimeSpan.FromSeconds(1));
        await target.WhileTimePassesAsync(() =>
            Eventually.TrueAsync(
                async () => (await target.ReadAllAsync(restored, end.Value)).Count == 11,
                "all delayed messages are delivered"
            )
        );
    }

    [Fact]
    public async Task Offsets_that_compaction_removed_from_the_end_of_the_log_are_not_used_again()
    {
        await using TestBroker source = TestBroker.Open();
        await using TestBroker target = TestBroker.Open();
        TopicPartition orders = await source.CreateAsync("orders");
        await source.PublishAsync(orders, Batches.Of("a"));
        TestBackup backup = await CreateAsync(source.Api);
        backup.BytesOf(orders)[^1] = 9; // the lowest byte of the end offset

        Assert.True(Ok(await backup.RestoreAsync(target.Api)));
        await target.PublishAsync(Orders(target.Api), Batches.Of("b"));

        Assert.Equal(["0=a", "9=b"], await target.ReadAllAsync(Orders(target.Api)));
    }

    [Fact]
    public async Task Frames_written_from_the_specification_are_restored()
    {
        string[] frames =
        [
            "01 00000031 0001 67 0001 00000000 00000001 00000000000000000000000000000000 0000000000000003 00000000 00000000 00000000",
            "02 00000040 0102030405060708090A0B0C0D0E0F10 00000000 0000000000000000 FFFFFFFF 0000000000000000",
            "   0000000000000002 FFFFFFFFFFFFFFFF 0000018BCFE56800",
            "07 00000008 0000000000000005",
        ];
        await using TestBroker source = TestBroker.Open();
        await using TestBroker target = TestBroker.Open();
        TopicPartition orders = await source.CreateAsync("orders");
        await new Worker(source.Groups, "g", "orders").PollAsync();
        TestBackup backup = await CreateAsync(source.Api);
        backup.BytesOf(orders).Clear();
        backup.BytesOf(orders).AddRange(frames.SelectMany(static frame => frame.Split(' ')).SelectMany(Convert.FromHexString));

        Assert.True(Ok(await backup.RestoreAsync(target.Api)));

        PartitionOffsets offsets = await target.OffsetsAsync(Orders(target.Api));
        Offset committed = Ok(await target.LoopOf(Orders(target.Api)).InspectAsync(static state => state.Cursors.All.Single().Value.Start));
        Assert.Equal((2, 3, 6), (offsets.LogStart.Value, committed.Value, offsets.HighWatermark.Value));
    }

    [Fact]
    public async Task An_export_that_retention_overtakes_must_start_again()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition orders = await broker.CreateAsync("orders");
        await broker.PublishAsync(orders, Batches.Of("a"));
        ExportChunk head = Ok(await broker.Api.Backups.ExportPartitionAsync(orders, false, default, default));

        Ok(await broker.Partitions.DeleteMessagesAsync(orders, Offset.None, default));

        Assert.Equal(
            ErrorCode.PreconditionFailed,
            (await broker.Api.Backups.ExportPartitionAsync(orders, false, head.Next, default)).Error.Code
        );
    }

    [Fact]
    public async Task An_incomplete_topic_cannot_be_committed_and_cancelling_deletes_its_files()
    {
        await using TestBroker source = TestBroker.Open();
        await using TestBroker target = TestBroker.Open();
        await source.CreateAsync("orders", partitions: 2);
        TestBackup backup = await CreateAsync(source.Api);
        Assert.False(Ok(await backup.RestoreAsync(target.Api, maxWrites: 1)));
        RestorePlan plan = await backup.PlanAsync(target.Api, "orders");

        Assert.Equal(ErrorCode.PreconditionFailed, (await backup.CommitAsync(target.Api, "orders", plan))?.Code);
        Assert.Empty(target.Topics.List());
        Assert.Empty(Ok(await target.Api.Restores.CancelAsync(plan.Id, default)));
        Assert.Empty(target.Disk.Root.Subdirectory("partitions").List());

        Assert.True(Ok(await backup.RestoreAsync(target.Api)));
        Assert.Equal(ErrorCode.PreconditionFailed, (await target.Api.Restores.CancelAsync(Orders(target.Api).Topic, default)).Error.Code);
    }

    [Fact]
    public async Task A_corrupt_batch_and_a_conflicting_schema_id_are_rejected()
    {
        await using TestBroker source = TestBroker.Open();
        await using TestBroker target = TestBroker.Open();
        TopicPartition orders = await source.CreateAsync("orders");
        await source.PublishAsync(orders, Batches.Of("a"));
        Ok(await source.Schemas.RegisterAsync("one", new SchemaDraft(SchemaType.Avro, "\"int\"", []), default));
        Ok(await target.Schemas.RegisterAsync("other", new SchemaDraft(SchemaType.Avro, "\"long\"", []), default));
        TestBackup backup = await CreateAsync(source.Api);
        backup.BytesOf(orders)[^15] ^= 1;

        Assert.Equal(ErrorCode.SchemaIdMismatch, (await backup.RestoreAsync(target.Api)).Error.Code);
        Assert.Contains("a batch is corrupt", (await backup.RestoreAsync(target.Api, prefix: "x")).Error.Detail, StringComparison.Ordinal);
        Assert.Empty(target.Disk.Root.Subdirectory("partitions").List());
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Replicas_have_the_restored_state_after_a_power_loss_or_when_they_missed_the_restore()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        await cluster.CreateAsync();
        BrokerApi api = cluster["n1"].Broker.Api;
        await cluster.Leader.PublishAsync(Batches.Of("a", "b"));
        Worker worker = new(api.Groups, "billing", "orders");
        await worker.AckAsync(await worker.NextAsync(TimeSpan.FromHours(1)));
        TestBackup backup = await CreateAsync(cluster["n2"].Broker.Api);
        await cluster["n3"].StopAsync();
        await cluster.FenceAsync("n3");

        Assert.True(Ok(await backup.RestoreAsync(api, chunkBytes: 100, prefix: "old-")));
        TopicImage topic = Ok(api.Topics.Describe("old-orders"));
        ClusterNode follower = cluster[topic.Partitions[0].InSync[1].Value];
        await follower.Broker.ReachedAsync(cluster.Metadata.Image.Version);
        await follower.CrashAsync();
        await follower.StartAsync();
        await cluster["n3"].StartAsync();

        GroupId group = Ok(cluster.Metadata.Image.FindGroup("old-billing")).Id;
        Assert.Equal(3, topic.Partitions[0].Replicas.Count);
        foreach (NodeId node in topic.Partitions[0].Replicas)
        {
            await Eventually.TrueAsync(
                async () =>
                    cluster[node.Value].Broker.Replicas.FirstOrDefault(one => one.Partition.Topic == topic.Id) is { } replica
                    && Ok(
                        await replica.InspectAsync(state =>
                            state
                                .Cursors.All.Select(one =>
                                    (one.Key, state.Cursors.CountUnsettled(one.Value, Offset.Zero, replica.EndOffset))
                                )
                                .SequenceEqual([(group, 1L)])
                        )
                    ),
                $"{node} has the restored group with one unsettled message"
            );
        }
    }

    private static async Task<TopicPartition> CopyAsync(TestBroker source, TestBroker target)
    {
        Assert.True(Ok(await (await CreateAsync(source.Api)).RestoreAsync(target.Api)));
        return Orders(target.Api);
    }

    private static TopicPartition Orders(BrokerApi api) => PartitionsOf(Ok(api.Topics.Describe("orders"))).First();
}
