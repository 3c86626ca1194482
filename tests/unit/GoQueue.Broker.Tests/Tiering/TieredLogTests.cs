using GoQueue.Broker.Operations;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Core.Tiering;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Topics;
using GoQueue.Partitions.Tiering;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Tiering;

public sealed class TieredLogTests
{
    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Evicted_messages_are_read_through_three_levels_of_footers_after_a_restart()
    {
        await using TieredTopic topic = await TieredTopic.CreateAsync(cacheBytes: 64 << 10);
        List<string> published = await topic.FillAsync(290);
        await topic.EvictAsync();
        await topic.RestartAsync();
        await topic.Loop.MaintainAsync();

        Assert.Equal(Offset.Zero, (await topic.Broker.OffsetsAsync(topic.Partition)).LogStart);
        Assert.Equal(published, await topic.Broker.ReadAllAsync(topic.Partition));
        Assert.InRange(topic.Loop.Tier.Manifest.Ranges.Count, 1, 33);
        await Eventually.TrueAsync(() => topic.Broker.Tiering.Cache.SizeBytes <= 64 << 10, "the cache is within its limit");
    }

    [Fact]
    public async Task A_sequential_reader_prefetches_and_downloads_each_part_once()
    {
        await using TieredTopic topic = await TieredTopic.CreateAsync(cacheBytes: 1 << 20);
        await topic.FillAsync(12);
        await topic.EvictAsync();
        Assert.Equal(default, await topic.Broker.Tiering.UploadAsync(topic.Loop, default));
        int before = topic.Store.Gets;
        for (int offset = 0; offset < 4; offset++)
        {
            (await topic.FetchAsync(offset)).Dispose();
        }

        await Eventually.TrueAsync(() => topic.Store.Gets - before >= 2 * 12, "the remaining footers and chunks are prefetched");
        await topic.Broker.ReadAllAsync(topic.Partition);
        Assert.InRange(topic.Store.Gets - before, 2 * 12, 2 * topic.Store.Keys.Length);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task The_interval_uploads_the_active_segment_and_upload_records_alone_cause_no_upload()
    {
        await using TieredTopic topic = await TieredTopic.CreateAsync(TieredTopic.Settings with { LocalRetentionMillis = 86_400_000 });
        await topic.PublishAsync(Batches.Of("a"));
        await topic.UntilAsync(() => topic.Loop.Tier.Leadership is not null, "the uploader has seen the partition");
        topic.Broker.Time.Advance(TimeSpan.FromMinutes(10));
        await topic.UntilAsync(() => topic.Loop.Tier.SavedEnd.Value == 1, "the message is uploaded");
        await Eventually.TrueAsync(() => topic.Broker.Tiering.StatusOf(topic.Loop).PendingBytes == 0, "nothing is pending");

        Assert.Equal(default, await topic.Broker.Tiering.UploadAsync(topic.Loop, default));
        Assert.Single(topic.Store.Keys);
        Assert.Equal(Offset.Zero, topic.Loop.FirstKept);
    }

    [Fact]
    public async Task An_idle_partition_evicts_a_segment_that_ends_with_an_upload_record()
    {
        await using TieredTopic topic = await TieredTopic.CreateAsync();
        await topic.PublishAsync(Batches.Of("a"));
        Assert.Equal(default, await topic.Broker.Tiering.UploadAsync(topic.Loop, default));

        await topic.EvictAsync();

        Assert.Equal(default, await topic.Broker.Tiering.UploadAsync(topic.Loop, default));
        Assert.Equal(2, topic.Store.Keys.Length);
    }

    [Fact]
    public async Task A_lookup_by_time_finds_the_first_match_in_the_store_or_on_disk()
    {
        await using TieredTopic topic = await TieredTopic.CreateAsync();
        List<(long Time, Offset Offset)> messages = [];
        for (int i = 0; i < 45; i++)
        {
            await (i == 40 ? topic.EvictAsync() : Task.CompletedTask);
            long time = i == 2 ? 9000 : 1000 + (10 * i) - (i % 3 * 25);
            using RecordBatchBuilder builder = new();
            Assert.True(builder.TryAppend(new UnixMillis(time), "k"u8, new byte[900], int.MaxValue));
            messages.Add((time, await topic.PublishAsync(builder.Build())));
        }

        foreach (Offset start in (Offset[])[Offset.Zero, new(3)])
        {
            await DeleteBeforeAsync(topic, start);
            for (long time = 900; time < 1500; time += 7)
            {
                Offset expected = messages
                    .Where(one => one.Time >= time && one.Offset >= start)
                    .Select(static one => one.Offset)
                    .FirstOrDefault(Offset.None);
                Assert.Equal(
                    expected,
                    (await topic.Broker.Partitions.OffsetForTimeAsync(topic.Partition, new UnixMillis(time), default)).Require()
                );
            }
        }
    }

    [Theory]
    [InlineData(nameof(StoreFault.Down))]
    [InlineData(nameof(StoreFault.WrongBytes))]
    [InlineData(nameof(StoreFault.LostPutResponse))]
    [Trait("Speed", "Slow")]
    public async Task A_failing_store_stops_eviction_but_not_publishing(string fault)
    {
        await using TieredTopic topic = await TieredTopic.CreateAsync();
        topic.Store.Fault = Enum.Parse<StoreFault>(fault);
        List<string> published = await topic.FillAsync(3);
        await topic.UntilAsync(() => topic.Broker.Tiering.StatusOf(topic.Loop).Failure is not null, "an upload fails");
        published.AddRange(await topic.FillAsync(3));
        await topic.Loop.MaintainAsync();
        Assert.Equal(Offset.Zero, topic.Loop.FirstKept);

        topic.Store.Fault = StoreFault.None;
        await topic.EvictAsync();
        Assert.Equal(published, await topic.Broker.ReadAllAsync(topic.Partition));
    }

    [Theory]
    [InlineData(nameof(StoreFault.Down))]
    [InlineData(nameof(StoreFault.WrongBytes))]
    [InlineData(nameof(StoreFault.WrongData))]
    [InlineData(nameof(StoreFault.Hanging))]
    [InlineData(nameof(StoreFault.None))]
    [Trait("Speed", "Slow")]
    public async Task A_read_from_a_failing_or_unconfigured_store_is_retriable(string fault)
    {
        await using TieredTopic topic = await TieredTopic.CreateAsync();
        await topic.FillAsync(2);
        await topic.EvictAsync();
        topic.Store.Fault = Enum.Parse<StoreFault>(fault);
        await topic.RestartAsync(hasStore: topic.Store.Fault != StoreFault.None);

        Task<FetchResult> fetch = topic.FetchAsync(0);
        Task<Result<Offset>> lookup = topic.Broker.Partitions.OffsetForTimeAsync(topic.Partition, Batches.Time, default).AsTask();
        await topic.UntilAsync(() => fetch.IsCompleted && lookup.IsCompleted, "the reads end");
        using FetchResult result = await fetch;
        Assert.True(ErrorCodes.IsRetriable(result.Error.Code), result.Error.ToString());
        Assert.Equal(result.Error.Code, (await lookup).Error.Code);
        Assert.Equal(Offset.Zero, result.LogStartOffset);
    }

    [Fact]
    public async Task A_missing_object_is_named_and_affects_only_its_own_offsets()
    {
        await using TieredTopic topic = await TieredTopic.CreateAsync();
        await topic.FillAsync(50);
        await topic.EvictAsync();
        string lost = topic.Store.Keys[15]; // the search for the first 15 ranges uses this footer
        topic.Store.Objects.TryRemove(lost, out _);

        for (int offset = 0; offset < 50; offset++)
        {
            using FetchResult result = await topic.FetchAsync(offset);
            Assert.True(offset == 15 ? result.Error.Detail.Contains(lost, StringComparison.Ordinal) : result.IsOk, result.Error.ToString());
            Assert.Equal(
                result.IsOk,
                (await topic.Broker.Tiering.VerifyAsync(topic.Loop, new Offset(offset), default)).Require()!.Problem is null
            );
        }
    }

    [Theory]
    [InlineData("missing")]
    [InlineData("corrupt")]
    [InlineData("all missing")]
    [Trait("Speed", "Slow")]
    public async Task A_damaged_object_is_uploaded_again_before_its_segment_is_evicted(string damage)
    {
        await using TieredTopic topic = await TieredTopic.CreateAsync(TieredTopic.Settings with { LocalRetentionMillis = -1 });
        List<string> published = await topic.FillAsync(40);
        Assert.Equal(default, await topic.Broker.Tiering.UploadAsync(topic.Loop, default));
        KeyValuePair<string, byte[]>[] uploaded = [.. topic.Store.Objects];
        foreach (string key in damage == "all missing" ? topic.Store.Keys : [topic.Store.Keys[20]])
        {
            topic.Store.Objects.TryRemove(key, out byte[]? bytes);
            if (damage == "corrupt")
            {
                topic.Store.Objects[key] = [.. bytes![..100], (byte)~bytes[100], .. bytes[101..]];
            }
        }

        (await topic.Broker.Topics.AlterAsync(TieredTopic.Name, TieredTopic.Settings, null, default)).Require();
        await topic.UntilAsync(() => topic.Loop.FirstKept.Value >= 39, "the segments are evicted");
        Assert.Equal(published, await topic.Broker.ReadAllAsync(topic.Partition));
        Assert.All(uploaded.Where(one => RangeName.FromKey(one.Key)?.End.Value <= 39), one =>
            Assert.Equal(one.Value, topic.Store.Objects[one.Key])
        );
    }

    [Fact]
    public async Task A_node_does_not_evict_what_it_cannot_find_in_the_store()
    {
        await using TieredTopic topic = await TieredTopic.CreateAsync(TieredTopic.Settings with { LocalRetentionMillis = -1 });
        List<string> published = await topic.FillAsync(5);
        Assert.Equal(default, await topic.Broker.Tiering.UploadAsync(topic.Loop, default));
        topic.Store.Objects.TryRemove(topic.Store.Keys[2], out _);
        topic.Store.Fault = StoreFault.DroppedPuts;
        await topic.RestartAsync();
        (await topic.Broker.Topics.AlterAsync(TieredTopic.Name, TieredTopic.Settings, null, default)).Require();

        await topic.UntilAsync(() => topic.Broker.Tiering.Ranges.BadReads >= 2, "the check has failed twice");
        Assert.Equal(2, topic.Loop.FirstKept.Value);
        Assert.Equal(published, await topic.Broker.ReadAllAsync(topic.Partition));
    }

    [Fact]
    public async Task The_last_upload_record_recovers_a_lost_manifest_and_the_log_start_does_not_depend_on_it()
    {
        await using TieredTopic topic = await TieredTopic.CreateAsync();
        List<string> published = await topic.FillAsync(20);
        await topic.EvictAsync();
        Assert.Equal(default, await topic.Broker.Tiering.UploadAsync(topic.Loop, default));
        (TierManifest manifest, UnixMillis now) = (topic.Loop.Tier.Manifest, UnixMillis.From(topic.Broker.Time));
        Assert.True((await topic.Loop.AppendStateAsync(TierPart.Record(TierManifest.Empty, now), topic.Loop.LeadingEpoch)).IsOk);
        await topic.RestartAsync();
        await topic.Loop.MaintainAsync();
        using FetchResult lost = await topic.FetchAsync(0);
        Assert.Equal((ErrorCode.CorruptLog, Offset.Zero), (lost.Error.Code, lost.LogStartOffset));

        Assert.True((await topic.Loop.AppendStateAsync(TierPart.Record(manifest, now), topic.Loop.LeadingEpoch)).IsOk);
        Assert.Equal(published, await topic.Broker.ReadAllAsync(topic.Partition));
    }

    [Fact]
    public async Task Retention_by_size_counts_the_store_and_deletes_its_objects()
    {
        await using TieredTopic topic = await TieredTopic.CreateAsync();
        for (int i = 0; i < 40; i++)
        {
            await topic.PublishAsync(Batches.Of(new string('x', 50_000)));
        }

        await topic.EvictAsync();
        (
            await topic.Broker.Topics.AlterAsync(TieredTopic.Name, new TopicSettingsPatch { RetentionBytes = 1_640_000 }, null, default)
        ).Require();

        await topic.UntilAsync(() => RangeName.FromKey(topic.Store.Keys[0])!.Value.First.Value >= 7, "the oldest objects are deleted");
        Assert.Equal(7, topic.Loop.LogStart.Value);
        Assert.Equal(33, (await topic.Broker.ReadAllAsync(topic.Partition, 7)).Count);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Retention_by_age_counts_from_the_arrival_and_not_from_the_upload()
    {
        await using TieredTopic topic = await TieredTopic.CreateAsync(new TopicSettingsPatch { RetentionMillis = 7_200_000 });
        await topic.FillAsync(3);
        topic.Broker.Time.Advance(TimeSpan.FromHours(1));
        List<string> newer = await topic.FillAsync(3);
        (await topic.Broker.Topics.AlterAsync(TieredTopic.Name, TieredTopic.Settings, null, default)).Require();
        await topic.EvictAsync();

        topic.Broker.Time.Advance(TimeSpan.FromHours(1));
        await topic.Loop.MaintainAsync();
        Assert.Equal(3, topic.Loop.LogStart.Value);
        Assert.Equal(newer, await topic.Broker.ReadAllAsync(topic.Partition, 3));

        topic.Broker.Time.Advance(TimeSpan.FromHours(2));
        await topic.UntilAsync(() => topic.Store.Keys.Length == 0, "all objects are deleted");
        newer = await topic.FillAsync(2);
        await topic.EvictAsync();
        Assert.Equal(newer, await topic.Broker.ReadAllAsync(topic.Partition, topic.Loop.LogStart.Value));
    }

    [Fact]
    public async Task Deleted_messages_stay_deleted_after_a_restart()
    {
        await using TieredTopic topic = await TieredTopic.CreateAsync();
        List<string> published = await topic.FillAsync(5);
        await topic.EvictAsync();
        await DeleteBeforeAsync(topic, new Offset(2));
        await topic.RestartAsync();

        using FetchResult result = await topic.FetchAsync(1);
        Assert.Equal(ErrorCode.OffsetOutOfRange, result.Error.Code);
        Assert.Equal(published[2..], await topic.Broker.ReadAllAsync(topic.Partition, 2));
    }

    [Fact]
    public async Task Orphans_and_removed_topics_are_collected_but_objects_of_other_clusters_are_not()
    {
        await using TieredTopic topic = await TieredTopic.CreateAsync();
        RangeName name = new(Offset.Zero, new Offset(2), 0, LeaderEpoch.Zero, 1);
        string orphan = RangeName.PrefixOf(topic.Partition) + name;
        string[] foreign =
        [
            RangeName.PrefixOf(default(TopicPartition)) + name,
            RangeName.PrefixOf(topic.Partition) + (name with { Generation = 1 }),
            "data/notes.txt",
        ];
        Array.ForEach([orphan, .. foreign], key => topic.Store.Objects[key] = [1]);
        List<string> published = await topic.FillAsync(3);
        await topic.EvictAsync();

        await topic.UntilAsync(() => !topic.Store.Objects.ContainsKey(orphan), "the orphan is deleted");
        Assert.Equal(published, await topic.Broker.ReadAllAsync(topic.Partition));

        (await topic.Broker.Metadata.ProposeAsync(new DeleteTopicCommand(topic.Partition.Topic), default)).Require();
        await topic.UntilAsync(() => topic.Store.Keys.Length <= foreign.Length, "the topic's objects are deleted");
        Assert.Equal(foreign, topic.Store.Keys);
    }

    private static async Task DeleteBeforeAsync(TieredTopic topic, Offset start) =>
        (await topic.Broker.Partitions.DeleteMessagesAsync(topic.Partition, start, default)).Require();
}
