using GoQueue.Broker.Backups.Cuts;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Broker.Topics;
using GoQueue.Core;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Topics;
using GoQueue.Storage.Directories;
using GoQueue.Testing;
using static GoQueue.Broker.Tests.Backups.BackupSite;

namespace GoQueue.Broker.Tests.Backups;

/// <summary>Drills, wrong URLs, damaged objects and deletions.</summary>
[Trait("Speed", "Slow")]
public sealed class BackupSafetyTests
{
    private static readonly TopicSettingsPatch Tiered = new() { Tiered = true };
    private static readonly BackupJobRequest Verify = new(BackupJobKind.Verify, string.Empty);
    private static readonly BackupJobRequest Restore = new(BackupJobKind.Restore, Tier);

    private readonly BackupSite site = new();

    [Fact]
    public async Task A_restore_takes_over_only_from_an_owner_that_has_stopped_and_the_owner_can_take_the_store_back()
    {
        VirtualDisk disk = new();
        await using TestBroker drill = site.Open();
        await using (TestBroker owner = site.Open(disk: disk))
        {
            await FillAsync(owner, "orders", Tiered);
            await BackUpAsync(owner);
            Result<BackupReport> rejected = await RunBesideAsync(owner, drill, Restore);
            Assert.Contains("--take-over", rejected.Error.Detail, StringComparison.Ordinal);
            Assert.Null(drill.Metadata.Image.Backup);
            await BackUpAsync(owner);
        }

        drill.Time.Advance(TimeSpan.FromHours(1));
        (await RunAsync(drill, Restore)).Require();
        await using TestBroker returned = site.Open(disk: disk);
        Assert.Contains("taken over", await returned.Api.BackupJobs.Monitor.CheckStoreAsync(default), StringComparison.Ordinal);
        BackupJobRequest takeBack = new(BackupJobKind.Create, string.Empty) { TakesOver = true };
        Assert.Equal("2-1", (await RunAsync(returned, takeBack)).Require().Backup);
    }

    [Fact]
    public async Task Taking_over_an_emptied_store_checks_the_ranges_and_uploads_those_on_disk_again()
    {
        await using TestBroker source = site.Open();
        await FillAsync(source, "orders", Tiered);
        await BackUpAsync(source);
        foreach (string key in site.Keys("tier/"))
        {
            await site.Bucket.DeleteAsync(key, default);
        }

        BackupJobRequest takeOver = new(BackupJobKind.Create, string.Empty) { TakesOver = true };
        Assert.Empty((await RunAsync(source, takeOver)).Require().Damage);
        Assert.Single(await site.FindAsync("tier/data/", "orders-secret"));
    }

    [Fact]
    public async Task A_new_controller_reports_the_damage_that_its_predecessor_found()
    {
        TestBroker first = site.Open();
        await using (first)
        {
            await FillAsync(first, "orders", new());
            await BackUpAsync(first);
            await site.CorruptAsync("tier/parts/", "orders-secret");
            Assert.NotEmpty((await RunAsync(first, BackupJobKind.Verify, Tier)).Require().Damage);
            BackupJobRequest topic = new(BackupJobKind.Restore, Tier) { Topic = "orders", NewName = "copy" };
            Assert.EndsWith("the rest with --allow-partial", (await RunAsync(first, topic)).Error.Detail, StringComparison.Ordinal);
            await PassUntilAsync(first, async () => await site.FindAsync("tier/heartbeats/", "damaged 0-1") is [_, ..]);
        }

        await using TestBroker second = site.Open(disk: first.Disk, now: first.Time.GetUtcNow());
        await PassUntilAsync(second, async () => (await second.Api.BackupJobs.ListAsync(Tier, default)).Require().Backups[0].IsDamaged);
        Assert.Contains(
            "is damaged",
            Assert.Single((await second.Api.BackupJobs.Monitor.GetStatusAsync(default)).Problems),
            StringComparison.Ordinal
        );

        static Task PassUntilAsync(TestBroker broker, Func<Task<bool>> condition) =>
            Eventually.TrueAsync(
                async () =>
                {
                    broker.Time.Advance(TimeSpan.FromSeconds(5));
                    return await condition();
                },
                "the damage is known"
            );
    }

    [Fact]
    public async Task A_stopped_owner_whose_last_heartbeat_lists_damage_does_not_block_a_restore()
    {
        TestBroker lost = site.Open();
        await using (lost)
        {
            await FillAsync(lost, "orders", new());
            await BackUpAsync(lost);
        }

        Heartbeat last = new(UnixMillis.From(lost.Time), Heartbeat.LongestPeriod, default) { Damaged = ["0-0"] };
        await site.Heartbeats().WriteAsync(last.Encode("test"));

        await using TestBroker successor = site.Open(now: lost.Time.GetUtcNow().AddHours(1));
        Assert.Equal(1, (await RunAsync(successor, new BackupJobRequest(BackupJobKind.Restore, Tier))).Require().Topics);
    }

    [Fact]
    public async Task A_node_with_a_mistyped_url_writes_nothing_and_reports_the_cause()
    {
        VirtualDisk disk = new();
        await using (TestBroker first = site.Open(disk: disk))
        {
            await FillAsync(first, "orders", Tiered);
            await BackUpAsync(first);
        }

        await using TestBroker broker = site.Open("teir", disk);
        Assert.Contains(
            "lacks this cluster's",
            (await RunAsync(broker, BackupJobKind.Create, string.Empty)).Error.Detail,
            StringComparison.Ordinal
        );
        await PassAsync(broker, TimeSpan.FromMinutes(2));
        BackupStatus status = await broker.Api.BackupJobs.Monitor.GetStatusAsync(default);
        Assert.Contains("lacks this cluster's", Assert.Single(status.Problems), StringComparison.Ordinal);
        Assert.Empty(site.Keys("teir/"));
    }

    [Fact]
    public async Task A_corrupt_part_is_named_the_rest_can_be_restored_and_the_next_backup_replaces_it()
    {
        await using TestBroker source = site.Open();
        TopicPartition broken = await source.CreateAsync("broken");
        await source.PublishAsync(broken, Batches.Of("marker"));
        TopicPartition intact = await FillAsync(source, "intact");
        await BackUpAsync(source);
        Assert.Equal(1, await site.CorruptAsync("tier/", "marker"));

        await using TestBroker target = site.Open("other");
        Assert.Contains("in full: broken (", (await RunAsync(target, BackupJobKind.DryRun, Tier)).Error.Detail, StringComparison.Ordinal);
        BackupReport partial = (await RunAsync(target, Restore with { AllowsPartial = true })).Require();
        Assert.Equal("these topics are not restored: broken", partial.Damage[0]);
        Assert.Equal("intact", Assert.Single(target.Metadata.Image.Topics).Name);
        Assert.Equal(await source.ReadAllAsync(intact), await target.ReadAllAsync(intact));

        Assert.Contains("topic broken", Assert.Single((await RunAsync(source, Verify)).Require().Damage), StringComparison.Ordinal);
        Assert.Single((await source.Api.BackupJobs.Monitor.GetStatusAsync(default)).Problems);
        Assert.Empty((await RunAsync(source, Verify with { Backup = (await BackUpAsync(source)).Backup })).Require().Damage);
        Assert.Empty((await source.Api.BackupJobs.Monitor.GetStatusAsync(default)).Problems);
        Assert.Equal(
            [false, true],
            (await source.Api.BackupJobs.ListAsync(Tier, default)).Require().Backups.Select(static one => one.IsDamaged)
        );
    }

    [Fact]
    public async Task A_corrupt_range_fails_a_restore_in_place_and_a_verification_uploads_it_again()
    {
        await using TestBroker source = site.Open();
        await FillAsync(source, "orders", Tiered);
        await BackUpAsync(source);
        Assert.Equal(1, await site.CorruptAsync("tier/data/", "orders-secret"));

        await using TestBroker target = site.Open();
        Assert.Contains("offsets 0 to 1", (await RunAsync(target, BackupJobKind.Restore, Tier)).Error.Detail, StringComparison.Ordinal);
        BackupReport report = (await RunAsync(source, Verify)).Require();
        Assert.Empty(report.Damage);
        Assert.Contains("uploaded again", Assert.Single(report.Warnings), StringComparison.Ordinal);
        await RestoreAsync(target);
    }

    [Fact]
    public async Task A_deleted_topic_stays_in_its_backups_until_it_is_erased()
    {
        await using TestBroker source = site.Open();
        TopicPartition gone = await FillAsync(source, "gone", Tiered);
        TopicPartition kept = await source.CreateAsync("kept");
        await BackUpAsync(source);
        await source.PublishAsync(gone, Batches.Of("gone-secret in the tail"));
        await source.PublishAsync(kept, Batches.Of("in the same pack"));
        await BackUpAsync(source);
        BackupJobRequest erase = new(BackupJobKind.Delete, string.Empty) { Topic = "gone" };
        Assert.Contains("still exists", (await RunAsync(source, erase)).Error.Detail, StringComparison.Ordinal);

        (await source.Metadata.ProposeAsync(new DeleteTopicCommand(gone.Topic), default)).Require();
        await BackUpAsync(source);
        await PassAsync(source, TimeSpan.FromMinutes(2));
        Assert.Equal(2, (await site.FindAsync("tier/", "gone-secret")).Length);

        (await RunAsync(source, erase)).Require();
        Assert.Empty(await site.FindAsync("tier/", "gone-secret"));
        Assert.Empty((await RunAsync(source, Verify)).Require().Damage);
        await using TestBroker target = site.Open();
        Assert.Contains(
            "empty: gone",
            (await RunAsync(target, BackupJobKind.Restore, Tier, "0-2")).Require().Warnings[0],
            StringComparison.Ordinal
        );
        Assert.Equal(["0=in the same pack"], await target.ReadAllAsync(kept));
    }

    [Fact]
    public async Task A_topic_is_also_erased_from_the_backups_that_have_it_under_an_earlier_name()
    {
        await using TestBroker source = site.Open();
        TopicPartition gone = await FillAsync(source, "gone", Tiered);
        await source.PublishAsync(await source.CreateAsync("kept"), Batches.Of("value"));
        await BackUpAsync(source);
        (await source.Topics.DeleteAsync("gone", default)).Require();
        (await source.DeletedTopics.RestoreAsync(new RestoreTopic("gone", NewName: "renamed"), default)).Require();
        Result<BackupReport> early = await RunAsync(source, new BackupJobRequest(BackupJobKind.Delete, string.Empty) { Topic = "gone" });
        Assert.StartsWith("topic gone still exists as renamed", early.Error.Detail, StringComparison.Ordinal);
        await BackUpAsync(source);
        (await source.Metadata.ProposeAsync(new DeleteTopicCommand(gone.Topic), default)).Require();

        (await RunAsync(source, new BackupJobRequest(BackupJobKind.Delete, string.Empty) { Topic = "renamed" })).Require();

        Assert.Empty(await site.FindAsync("tier/", "gone-secret"));
        Assert.Empty((await RunAsync(source, Verify)).Require().Damage);
    }

    [Fact]
    public async Task Only_the_owner_deletes_backups_and_never_the_newest_continuous_one()
    {
        await using TestBroker source = site.Open();
        await FillAsync(source, "orders", Tiered);
        await BackUpAsync(source);
        await BackUpAsync(source);
        await BackUpAsync(source, OneOff);
        BackupJobRequest delete = new(BackupJobKind.Delete, Tier) { Backup = "0-1" };

        await using TestBroker drill = site.Open("other");
        Assert.Contains("another cluster", (await RunAsync(drill, delete)).Error.Detail, StringComparison.Ordinal);
        Assert.Contains("newest", (await RunAsync(source, delete with { Backup = "0-*" })).Error.Detail, StringComparison.Ordinal);
        (await RunAsync(source, delete)).Require();
        Assert.Single(site.Keys("tier/cuts/"));
        Assert.Empty((await RunAsync(source, Verify)).Require().Damage);

        (await RunAsync(source, delete with { Url = OneOff })).Require();
        Assert.Contains("/generations/", Assert.Single(site.Keys("saved/")), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_names_the_topics_that_the_backups_of_another_node_omit()
    {
        await using TestBroker omitting = site.Open(options: new BackupOptions { IncludesAllTopics = false });
        await using TestBroker asked = site.Open("other");
        await asked.CreateAsync("plain");
        await asked.CreateAsync("tiered", Tiered);

        using SharedBuffer report = (await omitting.Api.BackupJobs.Monitor.GetStatusAsync(default)).Encode();

        Assert.Equal(["plain"], asked.Api.BackupJobs.Monitor.OmittedTopics(BackupStatus.Read(report.Span)!));
    }

    [Fact]
    public async Task Small_changes_of_many_partitions_need_one_pack_and_one_manifest()
    {
        await using TestBroker source = site.Open();
        await source.CreateAsync("orders", partitions: 40);
        await Task.WhenAll(source.PartitionsOf("orders").Select(partition => source.PublishAsync(partition, Batches.Of($"{partition}"))));
        await BackUpAsync(source);
        Assert.Equal(["cuts", "generations", "parts"], site.Keys("tier/").Select(static key => key.Split('/')[1]));
    }

    [Fact]
    public async Task The_background_check_repairs_a_range_and_records_the_last_verified_backup()
    {
        await using TestBroker source = site.Open(options: new BackupOptions { VerifyInterval = TimeSpan.FromMinutes(15) });
        await FillAsync(source, "orders", Tiered);
        await UntilAsync(async () => (await source.Api.BackupJobs.Monitor.GetStatusAsync(default)).VerifiedAt.Value > 0);
        Assert.Equal(1, await site.CorruptAsync("tier/data/", "orders-secret"));
        await UntilAsync(async () => (await site.FindAsync("tier/data/", "orders-secret")).Length == 1);

        async Task UntilAsync(Func<Task<bool>> condition)
        {
            for (int round = 0; !await condition(); round++)
            {
                Assert.True(round < 100, "the check has run");
                await PassAsync(source, TimeSpan.FromMinutes(2));
            }
        }
    }

    /// <summary>The tail is long enough to be tiered by the next backup.</summary>
    internal static async Task<TopicPartition> FillAsync(TestBroker broker, string name, TopicSettingsPatch? settings = null)
    {
        TopicPartition partition = await broker.CreateAsync(name, settings);
        Assert.True((await broker.PublishAsync(partition, Batches.Of($"{name}-secret", new string('x', 300_000)))).IsOk);
        return partition;
    }
}
