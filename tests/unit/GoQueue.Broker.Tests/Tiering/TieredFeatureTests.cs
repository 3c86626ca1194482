using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Tests.Backups;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Topics;
using GoQueue.Partitions.Transactions;

namespace GoQueue.Broker.Tests.Tiering;

/// <summary>Combines evicted segments with the other features of a topic.</summary>
[Trait("Speed", "Slow")]
public sealed class TieredFeatureTests
{
    [Fact]
    public async Task A_queue_keeps_its_backlog_during_an_outage_and_then_delivers_it_by_priority()
    {
        await using TieredTopic topic = await TieredTopic.CreateAsync();
        Worker worker = new(topic.Broker.Groups, "workers", TieredTopic.Name);
        await topic.PublishAsync(Batches.Of("retried"));
        await worker.SettleAsync(Settlement.Return, await worker.PollAsync(), TimeSpan.Zero);
        await topic.PublishAsync(Batches.Of("normal"));
        await topic.PublishAsync(Batches.Of(PriorityLane.Critical, "urgent"));
        await topic.EvictAsync();

        topic.Store.Fault = StoreFault.Down;
        Result<PollResult> failed = await topic.Broker.Groups.PollAsync(
            new PollRequest("workers", [TieredTopic.Name], 10, 1 << 20, TimeSpan.Zero, null),
            default
        );
        Assert.True(ErrorCodes.IsRetriable(failed.Error.Code), failed.Error.ToString());

        topic.Store.Fault = StoreFault.None;
        topic.Broker.Time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal("urgent", (await worker.NextAsync(TimeSpan.FromHours(1))).Value);
        Assert.Equal(["retried", "normal"], await worker.ValuesAsync());
    }

    [Fact]
    public async Task An_outage_is_reported_to_a_lagging_group_and_does_not_affect_a_group_that_reads_local_data()
    {
        await using TieredTopic topic = await TieredTopic.CreateAsync();
        await topic.Broker.CreateAsync("empty");
        Worker current = new(topic.Broker.Groups, "current", TieredTopic.Name);
        await topic.PublishAsync(Batches.Of("old"));
        await current.AckAsync(await current.PollAsync());
        await topic.EvictAsync();
        topic.Store.Fault = StoreFault.Down;
        await topic.PublishAsync(Batches.Of("new"));

        for (int poll = 0; poll < 2; poll++)
        {
            PollRequest lagging = new("lagging", [TieredTopic.Name, "empty"], 10, 1 << 20, TimeSpan.Zero, null);
            Assert.Equal(ErrorCode.ObjectStoreUnavailable, (await topic.Broker.Groups.PollAsync(lagging, default)).Error.Code);
        }

        Assert.Equal(["new"], await current.ValuesAsync());
    }

    [Fact]
    public async Task An_evicted_message_is_dead_lettered_with_its_body()
    {
        await using TieredTopic topic = await TieredTopic.CreateAsync();
        Worker worker = new(topic.Broker.Groups, "workers", TieredTopic.Name);
        await topic.PublishAsync(Batches.Of("poison"));
        await topic.EvictAsync();

        Assert.Equal([ErrorCode.None], await worker.SettleAsync(Settlement.Reject, await worker.PollAsync()));

        string deadLetters = topic.Broker.Metadata.Image.Topics.Single(static one => one.Name != TieredTopic.Name).Name;
        Assert.Equal("poison", (await new Worker(topic.Broker.Groups, "audit", deadLetters).NextAsync(TimeSpan.FromHours(1))).Value);
    }

    [Fact]
    public async Task Unsettled_messages_in_the_store_outlast_retention_and_count_toward_the_size_limit()
    {
        await using TieredTopic topic = await TieredTopic.CreateAsync(
            TieredTopic.Settings with
            {
                KeepUnsettled = true,
                RetentionBytes = 1 << 20,
            }
        );
        for (int i = 0; i < 3; i++)
        {
            await topic.PublishAsync(Batches.Of(new string('x', 600_000)));
        }

        await topic.EvictAsync();
        await topic.Loop.MaintainAsync();

        Assert.Equal(Offset.Zero, topic.Loop.LogStart);
        Assert.Equal(ErrorCode.QuotaExceeded, (await topic.Broker.PublishAsync(topic.Partition, Batches.Of("more"))).Error.Code);
    }

    [Fact]
    public async Task The_id_of_an_evicted_message_is_deduplicated_without_the_store()
    {
        await using TieredTopic topic = await TieredTopic.CreateAsync(TieredTopic.Settings with { DeduplicationWindowMillis = 86_400_000 });
        Offset original = await topic.PublishAsync(Batches.WithIds("id=a"));
        await topic.EvictAsync();
        topic.Store.Fault = StoreFault.Down;
        await topic.RestartAsync();

        Assert.Equal(original, await topic.PublishAsync(Batches.WithIds("id=a")));
    }

    [Fact]
    public async Task An_open_transaction_is_not_uploaded_and_its_abort_is_listed_for_Kafka_readers()
    {
        await using TieredTopic topic = await TieredTopic.CreateAsync();
        ProducerIdentity transaction = new(new ProducerId(7), 0);
        List<string> visible = await topic.FillAsync(1);
        await topic.Broker.PublishRegisteredAsync(topic.Partition, Batches.Within(transaction, 0, "aborted"));
        visible.AddRange(await topic.FillAsync(3));
        Assert.Equal(default, await topic.Broker.Tiering.UploadAsync(topic.Loop, default));
        Assert.Equal(1, topic.Loop.Tier.Manifest.End.Value);

        await AbortAsync(topic, transaction);
        await topic.EvictAsync();

        Assert.Equal(visible, await topic.Broker.ReadAllAsync(topic.Partition));
        using FetchResult listed = await topic.Broker.Partitions.FetchAsync(
            new FetchRequest(topic.Partition, new Offset(1), 1, TimeSpan.Zero) { ListsAborted = true },
            default
        );
        Assert.Equal([(transaction.Id, new Offset(1))], listed.Aborted);
        Assert.Equal(["1=aborted"], Batches.Read(listed.Slices));
    }

    [Fact]
    public async Task Aborted_transactions_leave_memory_and_stay_hidden_even_in_a_backup_that_is_restored_without_the_store()
    {
        await using TieredTopic topic = await TieredTopic.CreateAsync(cacheBytes: 1 << 20);
        List<string> visible = await topic.FillAsync(2);
        for (int producer = 0; producer < 1000; producer++)
        {
            ProducerIdentity transaction = new(new ProducerId(producer), 0);
            await topic.Broker.PublishRegisteredAsync(topic.Partition, Batches.Within(transaction, 0, "aborted"));
            await AbortAsync(topic, transaction);
        }

        await topic.EvictAsync();
        visible.AddRange(await topic.FillAsync(2));
        await topic.UntilAsync(() => topic.Loop.State.Transactions.Aborted.IsEmpty, "the aborted transactions are forgotten");
        Assert.Equal(visible, await topic.Broker.ReadAllAsync(topic.Partition));

        TestBackup backup = await TestBackup.CreateAsync(topic.Broker.Api);
        await using TestBroker target = TestBroker.Open(store: new ScriptedStore());
        Assert.True((await backup.RestoreAsync(target.Api)).Require());
        TopicPartition restored = target.PartitionsOf(TieredTopic.Name)[0];
        Assert.Null(target.LoopOf(restored).Tier.Manifest.Last);
        Assert.Equal(visible, await target.ReadAllAsync(restored));
    }

    [Fact]
    public async Task A_full_disk_evicts_before_the_local_retention_ends()
    {
        await using TieredTopic topic = await TieredTopic.CreateAsync(TieredTopic.Settings with { LocalRetentionMillis = 86_400_000 });
        List<string> published = await topic.FillAsync(4);
        topic.Broker.FreeBytes = 900 << 10;
        topic.Broker.Space.Refresh();

        await topic.EvictAsync();
        Assert.Equal(published, await topic.Broker.ReadAllAsync(topic.Partition));
    }

    [Fact]
    public async Task An_eviction_for_a_full_disk_continues_after_space_is_free_and_spares_later_messages()
    {
        await using TieredTopic topic = await TieredTopic.CreateAsync(TieredTopic.Settings with { LocalRetentionMillis = 86_400_000 });
        await topic.FillAsync(4);
        Offset sealedEnd = topic.Loop.Tier.Log.ActiveSegmentStart;
        topic.Store.Fault = StoreFault.Down;
        topic.Broker.FreeBytes = 900 << 10;
        topic.Broker.Space.Refresh();
        await topic.Loop.MaintainAsync();
        topic.Broker.FreeBytes = null;
        topic.Broker.Space.Refresh();
        topic.Store.Fault = StoreFault.None;

        await topic.UntilAsync(() => topic.Loop.FirstKept >= sealedEnd, "the segments are evicted");

        Offset later = topic.Loop.LogEnd;
        await topic.FillAsync(3);
        await topic.UntilAsync(() => topic.Loop.Tier.SavedEnd > later.Next.Next && !topic.Loop.Tier.WantsCheck, "they are uploaded");
        Assert.True(topic.Loop.FirstKept <= later);
    }

    [Fact]
    public async Task The_local_size_limit_evicts_only_the_oldest_segments()
    {
        await using TieredTopic topic = await TieredTopic.CreateAsync(
            TieredTopic.Settings with
            {
                LocalRetentionMillis = -1,
                LocalRetentionBytes = 1 << 20,
            }
        );
        for (int i = 0; i < 4; i++)
        {
            await topic.PublishAsync(Batches.Of(new string('x', 600_000)));
        }

        Assert.Equal(default, await topic.Broker.Tiering.UploadAsync(topic.Loop, default));

        await topic.UntilAsync(() => topic.Loop.FirstKept.Value > 0 && !topic.Loop.Tier.WantsCheck, "the ranges are verified");
        Assert.Equal(2, topic.Loop.FirstKept.Value);
        Assert.Equal(4, (await topic.Broker.ReadAllAsync(topic.Partition)).Count);
    }

    private static async Task AbortAsync(TieredTopic topic, ProducerIdentity transaction)
    {
        SharedBuffer marker = TransactionRecords.Marker(transaction.Id, 1, isCommit: false, Batches.Time);
        Assert.True((await topic.Loop.AppendStateAsync(marker, topic.Loop.LeadingEpoch)).IsOk);
    }
}
