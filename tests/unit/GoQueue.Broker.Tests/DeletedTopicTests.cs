using GoQueue.Broker.Delayed;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Broker.Topics;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Topics;
using GoQueue.Metadata.Transactions;
using GoQueue.Storage.Directories;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests;

/// <summary>ADR 0044: topics that were deleted and are brought back.</summary>
public sealed class DeletedTopicTests
{
    /// <summary>
    /// Everything that a topic has is in its log, and the log stays as it is. Method: the node restarts, or crashes, between the deletion
    /// and the restoration.
    /// </summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_restored_topic_has_its_messages_positions_delayed_messages_and_ids(bool crashes)
    {
        VirtualDisk disk = new();
        TestBroker before = TestBroker.Open(disk);
        TopicPartition partition = await before.CreateAsync("orders");
        await before.PublishAsync(partition, Batches.WithIds("a=1", "b=2", "c=3"));
        List<string> published = await before.ReadAllAsync(partition);
        Worker worker = new(before.Groups, "billing", "orders");
        await worker.AckAsync((await worker.PollAsync(max: 2)).Take(2));
        using (SharedBuffer later = Batches.Of("later"))
        {
            Assert.True(
                (
                    await before.Delayed.ScheduleAsync(
                        partition,
                        [new DelayedMessage(new UnixMillis(UnixMillis.From(before.Time).Value + 3_600_000), later.Span.ToArray())]
                    )
                ).IsOk
            );
        }

        Assert.True((await before.Topics.DeleteAsync("orders", default)).IsOk);
        Assert.Equal(ErrorCode.UnknownTopic, (await before.PublishAsync(partition, Batches.Of("x"))).Error.Code);
        TopicPartition another = await before.CreateAsync("orders");
        Assert.Empty(await before.ReadAllAsync(another));
        if (crashes)
        {
            disk.Crash(CrashMode.DropUnflushed);
        }
        else
        {
            await before.DisposeAsync();
        }

        await using TestBroker broker = TestBroker.Open(disk);
        Assert.Equal("orders", Assert.Single(broker.DeletedTopics.ListDeleted()).Name);
        Error taken = (await broker.DeletedTopics.RestoreAsync(new RestoreTopic("orders"), default)).Error;
        Assert.Equal(ErrorCode.TopicAlreadyExists, taken.Code);
        Assert.Contains("another name", taken.Detail, StringComparison.Ordinal);
        RestoreTopic restore = new("orders", NewName: "found");
        Assert.Equal("found", (await broker.DeletedTopics.RestoreAsync(restore with { IsDryRun = true }, default)).Value.Name);
        Assert.Equal(ErrorCode.UnknownTopic, broker.Topics.Describe("found").Error.Code);
        Assert.Equal(partition.Topic, (await broker.DeletedTopics.RestoreAsync(restore, default)).Value.Id);

        Assert.Equal(3, published.Count);
        Assert.Equal(published, await broker.ReadAllAsync(partition));
        Assert.True((await broker.PublishAsync(partition, Batches.WithIds("b=2"))).Find(0).IsDuplicate);
        Assert.Equal("3", Assert.Single(await new Worker(broker.Groups, "billing", "found").PollAsync()).Value);
        Assert.Equal(1, (await broker.Delayed.ListAsync(broker.Topics.Describe("found").Value, 10, default)).Value.Count);
        Assert.Empty(broker.DeletedTopics.ListDeleted());
        Assert.Equal(ErrorCode.UnknownTopic, (await broker.DeletedTopics.RestoreAsync(restore, default)).Error.Code);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Retention_eats_nothing_while_a_topic_is_deleted()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders", new() { RetentionMillis = 3_600_000 });
        await broker.PublishAsync(partition, Batches.Of("a"));
        await broker.Topics.DeleteAsync("orders", default);
        broker.Time.Advance(TimeSpan.FromHours(20));
        await broker.DeletedTopics.RestoreAsync(new RestoreTopic("orders"), default);

        await PassAsync(broker, TimeSpan.FromMinutes(50));
        Assert.Equal(["0=a"], await broker.ReadAllAsync(partition));

        await PassAsync(broker, TimeSpan.FromMinutes(20));
        await Eventually.TrueAsync(async () => (await broker.OffsetsAsync(partition)).LogStart == new Offset(1), "its hour is over");
    }

    [Fact]
    public async Task The_transactional_id_for_dead_letters_expires_with_its_permanently_deleted_topic()
    {
        await using TestBroker broker = TestBroker.Open();
        List<string> ids = [];
        foreach (string name in new[] { "erased", "restorable", "live" })
        {
            TopicPartition partition = await broker.CreateAsync(name);
            await broker.PublishAsync(partition, Batches.Of("a"));
            Worker worker = new(broker.Groups, "billing", name);
            Assert.Equal([ErrorCode.None], await worker.SettleAsync(Settlement.Reject, await worker.PollAsync()));
            ids.Add($"{TransactionName.DeadLettersPrefix}{partition.Topic}/0");
        }

        Assert.True(ids.TrueForAll(Exists));
        await broker.Topics.DeleteAsync("restorable", default);
        Assert.Null(await broker.DeletedTopics.EraseAsync("erased", default));
        int minutes = 0;
        await Eventually.TrueAsync(
            () =>
            {
                broker.Time.Advance(TimeSpan.FromMinutes(minutes++ < 600 ? 1 : 0)); // less than the retention of deleted topics
                return !Exists(ids[0]);
            },
            "the id expires"
        );
        Assert.Equal([false, true, true], ids.Select(Exists));

        bool Exists(string id) => broker.Metadata.Image.Transactions.TryGet(id, out _);
    }

    [Fact]
    public async Task A_topic_that_is_restored_just_as_its_time_ends_stays()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicId restored = (await broker.CreateAsync("restored")).Topic;
        TopicId erased = (await broker.CreateAsync("erased")).Topic;
        foreach (TopicId id in (TopicId[])[restored, erased])
        {
            await broker.Metadata.ProposeAsync(new DeleteTopicCommand(id) { At = new(1), KeptUntil = new(2) }, default);
        }

        TestClock time = new(); // the broker's own clock stands still
        OvertakenLog log = new(broker.Metadata, new RestoreTopicCommand(restored, "restored", new UnixMillis(2)));
        using CancellationTokenSource stop = new();
        Task running = new DeletedTopicLoop(new NodeId("other"), broker.BrokerSide() with { Time = time }, null!, log).RunAsync(stop.Token);

        time.Advance(TimeSpan.FromSeconds(1));

        await Eventually.TrueAsync(() => broker.DeletedTopics.ListDeleted().Count == 0, "the other topic is erased");
        await stop.CancelAsync();
        await running;
        Assert.Equal("restored", Assert.Single(broker.Metadata.Image.Topics).Name);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_deleted_topic_goes_for_good_when_its_time_is_over_or_somebody_says_so()
    {
        await using TestBroker broker = TestBroker.Open(configure: options =>
            options with
            {
                DeletedTopicRetention = TimeSpan.FromHours(2),
            }
        );
        foreach (string name in new[] { "old", "erased", "live" })
        {
            await broker.PublishAsync(await broker.CreateAsync(name), Batches.Of("a"));
        }

        await broker.Topics.DeleteAsync("old", default);
        await broker.Topics.DeleteAsync("erased", default);
        Assert.Equal(3, Directories(broker));

        Assert.Null(await broker.DeletedTopics.EraseAsync("erased", default));
        Assert.Null(await broker.DeletedTopics.EraseAsync("live", default));
        Assert.Equal(ErrorCode.UnknownTopic, (await broker.DeletedTopics.EraseAsync("live", default))?.Code);
        Assert.Equal(1, Directories(broker));

        broker.Time.Advance(TimeSpan.FromHours(3));
        await Eventually.TrueAsync(() => Directories(broker) == 0, "its time is over");
        Assert.Equal(ErrorCode.UnknownTopic, (await broker.DeletedTopics.RestoreAsync(new RestoreTopic("old"), default)).Error.Code);
    }

    [Fact]
    public async Task A_full_disk_takes_the_topic_that_was_deleted_first()
    {
        VirtualDisk disk = new();
        await using TestBroker broker = TestBroker.Open(disk);
        foreach (string name in new[] { "first", "second" })
        {
            await broker.PublishAsync(await broker.CreateAsync(name), Batches.Of(new string('x', 1_000_000)));
            await broker.Topics.DeleteAsync(name, default);
        }

        disk.Capacity = 1L << 40;
        disk.Capacity += DeletedTopicLoop.FullBelowBytes - 500_000 - disk.Root.AvailableBytes;
        broker.Time.Advance(TimeSpan.FromSeconds(1));

        await Eventually.TrueAsync(() => Directories(broker) == 1, "there is room");
        Assert.Equal("second", Assert.Single(broker.DeletedTopics.ListDeleted()).Name);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_transaction_that_ended_meanwhile_ends_alike_in_the_restored_topic(bool isCommit)
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition orders = await broker.CreateAsync("orders");
        TopicPartition bills = await broker.CreateAsync("bills");
        TransactionImage begun = (await broker.Transactions.BeginAsync(new BeginRequest("t", null, "10.0.0.7"), default)).Value;
        ProducerIdentity producer = new(begun.Current.Producer, begun.Current.Epoch);
        Assert.True((await broker.PublishAsync(orders, Batches.Within(producer, 0, "a"))).IsOk);
        Assert.True((await broker.PublishAsync(bills, Batches.Within(producer, 0, "b"))).IsOk);
        await broker.Topics.DeleteAsync("orders", default);
        Assert.True((await broker.Transactions.EndAsync(new TransactionReference("t", producer), isCommit, default)).IsOk);
        await Eventually.TrueAsync(async () => (await broker.Transactions.ListAsync(default)).Value.OpenCount == 0, "it is ended");

        await broker.DeletedTopics.RestoreAsync(new RestoreTopic("orders"), default);
        await broker.WhileTimePassesAsync(() =>
            Eventually.TrueAsync(
                async () =>
                    await broker.OffsetsAsync(orders) is var offsets
                    && offsets.LastStable == offsets.HighWatermark
                    && offsets.HighWatermark.Value == 2,
                "it has heard of the end"
            )
        );

        Assert.Equal(isCommit ? ["a"] : [], (await new Worker(broker.Groups, "g", "orders").PollAsync()).Select(message => message.Value));
    }

    /// <summary>
    /// Goal: a topic comes back from any replica that was in sync. Method: the leader crashes while it is deleted, and stays away.
    /// </summary>
    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Another_replica_leads_a_restored_topic_when_the_old_leader_is_gone()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        await cluster.CreateAsync();
        await cluster.Leader.PublishAsync(Batches.Of("a", "b"));
        Assert.True((await cluster["n2"].Broker.Api.Topics.DeleteAsync("orders", default)).IsOk);
        await cluster["n1"].CrashAsync();
        await cluster.DecideAsync(new AlterBrokerCommand(new NodeId("n1"), cluster.BrokerOf(new NodeId("n1")).Epoch, BrokerChange.Fence));

        Assert.True((await cluster["n3"].Broker.Api.DeletedTopics.RestoreAsync(new RestoreTopic("orders"), default)).IsOk);
        await cluster.FenceAsync("n1"); // takes it out of the in-sync set
        await Eventually.TrueAsync(() => cluster.Leader.Offsets(cluster.Partition).IsOk, "it leads");

        Assert.Equal("n2", cluster.Leader.Id.Value);
        Assert.Equal(["0=a", "1=b"], await cluster.Leader.ReadAllAsync());
        Assert.True((await cluster.Leader.PublishAsync(Batches.Of("c"))).IsOk);
        await cluster["n1"].StartAsync();
        await cluster.InSyncAsync("n1", "n2", "n3");
    }

    private static int Directories(TestBroker broker) => broker.Disk.Root.Subdirectory("partitions").List().Count;

    /// <summary>In steps, so that rounds of maintenance come in between.</summary>
    private static async Task PassAsync(TestBroker broker, TimeSpan time)
    {
        for (TimeSpan passed = TimeSpan.Zero; passed < time; passed += TimeSpan.FromMinutes(5))
        {
            broker.Time.Advance(TimeSpan.FromMinutes(5));
            // a turn of the partition, behind what the time brought
            await broker.Topics.AlterAsync("orders", new() { MaxAttempts = (int)passed.TotalMinutes + 1 }, null, default);
        }
    }
}
