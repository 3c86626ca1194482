using GoQueue.Broker.Backups.Cuts;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Backups;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Topics;
using GoQueue.Storage.Directories;
using static GoQueue.Broker.Tests.Backups.BackupSite;
using static GoQueue.Broker.Tests.Backups.StandbyCalls;

namespace GoQueue.Broker.Tests.Backups;

public sealed class StandbyTests
{
    private readonly BackupSite site = new();

    [Fact]
    public async Task A_frozen_cluster_rejects_every_change_until_the_undo_even_after_a_restart()
    {
        VirtualDisk disk = new();
        TopicPartition orders;
        await using (TestBroker before = site.Open(disk: disk))
        {
            orders = await before.CreateAsync("orders");
            await before.PublishAsync(orders, Batches.Of("leased", "waiting"));
            Worker worker = new(before.Groups, "billing", "orders");
            Delivered leased = await worker.NextAsync(TimeSpan.FromHours(1));
            (await RunAsync(before, Freeze)).Require();
            (await RunAsync(before, Freeze)).Require();
            Assert.Equal([ErrorCode.NotEnoughReplicas], await worker.AckAsync(leased));
        }

        await using TestBroker broker = site.Open(disk: disk);
        foreach (Acks acks in (Acks[])[Acks.None, Acks.Leader, Acks.All])
        {
            Assert.Equal(ErrorCode.NotEnoughReplicas, (await broker.PublishAsync(orders, Batches.Of("frozen"), acks)).Error.Code);
        }

        Assert.Equal(ErrorCode.NotEnoughReplicas, (await broker.Partitions.DeleteMessagesAsync(orders, new Offset(1), default)).Error.Code);
        Assert.Equal(
            ErrorCode.MetadataUnavailable,
            MetadataState.Preview(broker.Metadata.Image, new DeleteTopicCommand(orders.Topic)).Error?.Code
        );
        Assert.Single(site.Keys("tier/cuts/"), static key => key.EndsWith("-pinned", StringComparison.Ordinal));

        (await RunAsync(broker, Undo)).Require();
        await broker.PublishAsync(orders, Batches.Of("resumed"));
        Assert.Equal(3, (await broker.ReadAllAsync(orders)).Count);
    }

    [Theory]
    [Trait("Speed", "Slow")]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_switch_and_a_failback_keep_offsets_acknowledgements_and_message_ids(bool isTiered)
    {
        await using TestBroker west = site.Open("saved/west");
        TopicPartition orders;
        await using (TestBroker east = site.Open())
        {
            orders = await StartAsync(east, west, new TopicSettingsPatch { Tiered = isTiered });
            await east.PublishAsync(orders, Batches.WithIds("a=open", "b=done"));
            Worker worker = new(east.Groups, "billing", "orders");
            for (int received = 0; received < 6; received++)
            {
                Delivered next = await worker.NextAsync(TimeSpan.FromHours(1));
                await (received == 4 ? Task.CompletedTask : worker.AckAsync(next));
            }

            await FailsAsync(west, Promote, "not final");
            (await RunAsync(east, Freeze)).Require();
            Assert.Empty((await RunAsync(west, Promote)).Require().Warnings);
            await FailsAsync(east, Undo, "a standby has been promoted");
            Assert.Equal(await east.ReadAllAsync(orders), await west.ReadAllAsync(orders));
        }

        await west.PublishAsync(orders, Batches.Of("west"));
        await UntilAsync(west, () => !west.Metadata.Image.Role.MustFence);
        await using TestBroker rebuilt = site.Open();
        await FailsAsync(rebuilt, new(BackupJobKind.Restore, string.Empty), "another region is the primary");
        await FailsAsync(rebuilt, new(BackupJobKind.Restore, West), "another region is the primary");
        (await RunAsync(rebuilt, Follow with { Url = West })).Require();
        await FailsAsync(rebuilt, Force, "no complete backup"); // the store has only the backups of the former primary
        (await RunAsync(west, Freeze)).Require();
        (await RunAsync(rebuilt, Promote)).Require();

        await rebuilt.PublishAsync(orders, Batches.WithIds("b=duplicate"));
        Assert.Equal(await west.ReadAllAsync(orders), await rebuilt.ReadAllAsync(orders));
        Assert.Equal(["open", "west"], await new Worker(rebuilt.Groups, "billing", "orders").ValuesAsync());
        Assert.Equal("2-1", (await BackUpAsync(rebuilt)).Backup);
    }

    [Fact]
    public async Task A_promotion_uses_the_logs_that_were_staged_before_a_crash()
    {
        await using TestBroker east = site.Open();
        VirtualDisk disk = new();
        TopicPartition orders;
        await using (TestBroker before = site.Open("saved/west", disk))
        {
            orders = await StartAsync(east, before);
            await UntilStagedAsync(before, orders);
        }

        disk.Crash(CrashMode.DropUnflushed);
        await using TestBroker west = site.Open("saved/west", disk);
        await east.PublishAsync(orders, Batches.Of("tail"));
        (await RunAsync(east, Freeze)).Require();
        string[] history = await site.FindAsync("saved/west/parts/", "history");
        site.Intercept = key => Task.FromResult<Error?>(history.Contains(key) ? new Error(ErrorCode.Internal, "downloaded again") : null);
        (await RunAsync(west, Promote)).Require();

        Assert.NotEmpty(history);
        Assert.Equal(await east.ReadAllAsync(orders), await west.ReadAllAsync(orders));
        Assert.Equal(orders.ToString(), Assert.Single(disk.Root.Subdirectory("partitions").List()).Name);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_standby_frees_the_disk_space_of_purged_messages_and_of_deleted_topics()
    {
        await using TestBroker east = site.Open();
        await using TestBroker west = site.Open("saved/west");
        TopicPartition orders = await StartAsync(east, west, new TopicSettingsPatch { SegmentBytes = 1 << 20 });
        await UntilStagedAsync(west, orders);

        (await east.Partitions.DeleteMessagesAsync(orders, new Offset(3), default)).Require();
        await SyncAsync(east, west);
        await UntilAsync(west, () => StagedFilesOf(west, orders).Count(static file => file.Length > 500_000) == 1);

        (await east.Metadata.ProposeAsync(new DeleteTopicCommand(orders.Topic), default)).Require();
        await SyncAsync(east, west);
        await UntilAsync(west, () => west.Disk.Root.Subdirectory("partitions").List() is []);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_forced_promotion_needs_no_source_and_the_old_primary_then_saves_its_last_messages()
    {
        await using TestBroker east = site.Open(options: new BackupOptions { Interval = TimeSpan.FromSeconds(5) });
        await using TestBroker west = site.Open("saved/west");
        TopicPartition orders = await StartAsync(east, west);
        await east.PublishAsync(orders, Batches.Of("late"));
        site.Unlisted = "tier/";
        await UntilAsync(west, async () =>
            (await west.Api.BackupJobs.Monitor.GetStatusAsync(default)).Problems.Any(static one =>
                one.Contains("lag is", StringComparison.Ordinal)
            )
        );
        Task<Result<BackupReport>> hanging = west.Api.BackupJobs.RunAsync(Promote, default).AsTask();

        Assert.Contains("has the data up to", (await RunAsync(west, Force)).Require().Warnings[0], StringComparison.Ordinal);
        Assert.False(await hanging is { IsOk: true, Value.IsFinished: true });
        Assert.Equal(4, (await west.ReadAllAsync(orders)).Count);

        site.Reconnect();
        await UntilAsync(west, () => site.Keys("tier/generations/").Length == 2);
        await PassAsync(west, TimeSpan.FromSeconds(20));
        Assert.Contains(
            "fenced",
            Assert.Single((await west.Api.BackupJobs.Monitor.GetStatusAsync(default)).Warnings),
            StringComparison.Ordinal
        );
        await UntilAsync(east, () => site.Keys("tier/cuts/")[^1].EndsWith("-pinned", StringComparison.Ordinal));
        await UntilAsync(west, async () => (await west.Api.BackupJobs.Monitor.GetStatusAsync(default)).Warnings.Count == 0);
        Assert.Contains("has been promoted", (await east.PublishAsync(orders, Batches.Of("lost"))).Error.Detail, StringComparison.Ordinal);
        Assert.Single((await west.Api.BackupJobs.ListAsync(Tier, default)).Require().Backups, static backup => backup.IsPinned);
        (await RunAsync(west, new BackupJobRequest(BackupJobKind.Restore, Tier) { Topic = "orders", NewName = "tail" })).Require();
        Assert.Equal("4=late", (await west.ReadAllAsync(west.PartitionsOf("tail")[0]))[^1]);

        (await RunAsync(east, Undo with { TakesOver = true })).Require();
        Assert.True((await east.PublishAsync(orders, Batches.Of("resumed"))).IsOk);
        Assert.StartsWith("3-", (await BackUpAsync(east)).Backup, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_promotion_warns_if_the_frozen_primary_has_become_silent()
    {
        await using TestBroker west = site.Open("saved/west");
        await using (TestBroker east = site.Open(options: new BackupOptions { Interval = TimeSpan.FromSeconds(5) }))
        {
            await StartAsync(east, west);
            (await RunAsync(east, Freeze)).Require();
        }

        west.Time.Advance(TimeSpan.FromMinutes(1));

        Assert.Contains("can be missing", Assert.Single((await RunAsync(west, Promote)).Require().Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_standby_keeps_its_data_if_an_empty_cluster_replaces_the_primary()
    {
        await using TestBroker west = site.Open("saved/west");
        TopicPartition orders;
        await using (TestBroker east = site.Open())
        {
            orders = await StartAsync(east, west);
        }

        await using TestBroker empty = site.Open();
        (await RunAsync(empty, new BackupJobRequest(BackupJobKind.Create, string.Empty) { TakesOver = true })).Require();

        await FailsAsync(west, Promote, "without the primary's topics");
        (await RunAsync(west, Force)).Require();
        Assert.Equal(4, (await west.ReadAllAsync(orders)).Count);
    }

    [Theory]
    [Trait("Speed", "Slow")]
    [InlineData("promote-")]
    [InlineData("resume-")]
    public async Task Only_one_of_a_concurrent_undo_and_promotion_succeeds(string slowVote)
    {
        await using TestBroker east = site.Open();
        await using TestBroker west = site.Open("saved/west");
        await StartAsync(east, west);
        (await RunAsync(east, Freeze)).Require();
        bool isUndoFirst = slowVote == "promote-";
        site.Intercept = async key =>
            key.Contains(slowVote, StringComparison.Ordinal) && await RunOneAsync(isUndoFirst) is { IsOk: false } failed
                ? failed.Error
                : null;

        Assert.Equal(ErrorCode.PreconditionFailed, (await RunOneAsync(!isUndoFirst)).Error.Code);
        Assert.Equal(
            (isUndoFirst, !isUndoFirst),
            (east.Metadata.Image.Role.Mode == ClusterMode.Active, west.Metadata.Image.Role.Mode == ClusterMode.Active)
        );
        Assert.Equal(isUndoFirst ? 1 : 2, site.Keys("tier/switches/").Length); // the standby withdraws a vote that has lost

        Task<Result<BackupReport>> RunOneAsync(bool isUndo) => isUndo ? RunAsync(east, Undo) : RunAsync(west, Promote);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Commands_for_the_wrong_cluster_or_location_change_nothing()
    {
        await using TestBroker east = site.Open();
        await using TestBroker west = site.Open("saved/west");
        await using TestBroker twin = site.Open();
        await using TestBroker other = site.Open("saved/monday");
        await StartAsync(east, west);
        await BackUpAsync(east, OneOff);
        string[] keys = Keys();

        await FailsAsync(east, Force, "not a standby");
        await FailsAsync(east, Follow with { Url = West }, "needs a new cluster");
        await FailsAsync(east, new(BackupJobKind.Delete, West) { Backup = "0-*" }, "belongs to a standby");
        await FailsAsync(west, Freeze, "is a standby");
        await FailsAsync(west, new(BackupJobKind.Restore, Tier), "is a standby");
        await FailsAsync(west, new(BackupJobKind.Restore, Tier) { Topic = "orders" }, "is a standby");
        await FailsAsync(west, new(BackupJobKind.Create, Tier) { TakesOver = true }, "is a standby");
        await FailsAsync(west, Follow with { Url = Tier + "/typo" }, "has no backups");
        await FailsAsync(twin, Follow, "its own tiering.url");
        await FailsAsync(twin, Follow with { Url = West }, "belongs to a standby");
        await FailsAsync(other, Follow, "holds other backups");
        (await RunAsync(west, Follow)).Require();
        (await RunAsync(west, Force with { IsPreview = true })).Require();
        (await RunAsync(east, Undo)).Require();

        Assert.Equal(keys, Keys());
        Assert.Equal(
            (0L, 1L, 0L),
            (east.Metadata.Image.Role.Revision, west.Metadata.Image.Role.Revision, twin.Metadata.Image.Role.Revision)
        );

        string[] Keys() => Array.FindAll(site.Keys(string.Empty), static key => !key.Contains("/heartbeats/", StringComparison.Ordinal));
    }

    [Theory]
    [Trait("Speed", "Slow")]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_standby_copies_a_damaged_object_again(bool isTiered)
    {
        await using TestBroker east = site.Open();
        await using TestBroker west = site.Open("saved/west");
        await StartAsync(east, west, new TopicSettingsPatch { Tiered = isTiered });
        await site.CorruptAsync("saved/west/", "history");
        await FailsAsync(west, Force with { IsPreview = true }, "cannot restore these topics in full");

        Assert.NotEmpty((await RunAsync(west, BackupJobKind.Verify, string.Empty)).Require().Damage);
        await FailsAsync(west, Force, "cannot restore these topics in full");
        await SyncAsync(east, west);

        Assert.Empty((await RunAsync(west, BackupJobKind.Verify, string.Empty)).Require().Damage);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Retention_in_the_store_of_a_standby_deletes_only_expired_objects()
    {
        await using TestBroker east = site.Open();
        await using TestBroker west = site.Open("saved/west", options: new BackupOptions { Retention = BackupRetention.Parse("1m:1m")! });
        TopicPartition orders = await StartAsync(east, west, new TopicSettingsPatch { Tiered = true });
        string[] expired = site.Keys("saved/west/data/");
        (await east.Partitions.DeleteMessagesAsync(orders, (await east.OffsetsAsync(orders)).HighWatermark, default)).Require();
        await east.PublishAsync(orders, Batches.Of("retained".PadRight(600_000)));
        for (int i = 0; i < 4; i++)
        {
            east.Time.Advance(TimeSpan.FromMinutes(2));
            await SyncAsync(east, west);
        }

        await UntilAsync(west, () => !site.Keys("saved/west/data/").Intersect(expired).Any());
        (await RunAsync(west, Force)).Require();

        Assert.NotEmpty(expired);
        Assert.Contains("retained", Assert.Single(await ReadRetainedAsync(west, orders)), StringComparison.Ordinal);
    }

    private static Task UntilStagedAsync(TestBroker standby, TopicPartition partition) =>
        UntilAsync(standby, () =>
            StagedFilesOf(standby, partition) is var files
            && files.Sum(static file => file.Length) > 2_400_000
            && files.Any(static file => file.Name == "clean")
        );

    private static IReadOnlyList<LogDirectoryEntry> StagedFilesOf(TestBroker standby, TopicPartition partition) =>
        standby.Disk.Root.Subdirectory("partitions") is var all && all.Exists($"{partition}.standby")
            ? all.Subdirectory($"{partition}.standby").List()
            : [];
}
