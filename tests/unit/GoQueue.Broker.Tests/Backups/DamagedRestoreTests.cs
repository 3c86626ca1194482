using GoQueue.Broker.Backups;
using GoQueue.Broker.Backups.Cuts;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Topics;
using GoQueue.Partitions;
using GoQueue.Storage.Directories;
using static GoQueue.Broker.Tests.Backups.BackupSite;

namespace GoQueue.Broker.Tests.Backups;

/// <summary>Restores of backups that have damaged objects.</summary>
[Trait("Speed", "Slow")]
public sealed class DamagedRestoreTests
{
    private static readonly BackupJobRequest Copy = new(BackupJobKind.Restore, string.Empty) { Topic = "orders", NewName = "copy" };
    private static readonly string[] Values = ["first-value", "second-value", "third-value"];

    private readonly BackupSite site = new();

    [Fact]
    public async Task A_quick_restore_finds_the_damage_that_the_stopped_owner_reported()
    {
        TestBroker lost = site.Open();
        await using (lost)
        {
            await BackupSafetyTests.FillAsync(lost, "orders", new TopicSettingsPatch { Tiered = true });
            await BackUpAsync(lost);
            await BackUpAsync(lost);
        }

        Assert.Equal(1, await site.CorruptAsync("tier/data/", "orders-secret"));
        Heartbeat last = new(UnixMillis.From(lost.Time), Heartbeat.LongestPeriod, default) { Damaged = ["0-1"] };
        await site.Heartbeats().WriteAsync(last.Encode("test"));
        await using TestBroker successor = site.Open(now: lost.Time.GetUtcNow().AddHours(1));
        BackupJobRequest quick = new(BackupJobKind.Restore, Tier) { IsQuick = true };

        Assert.Contains("offsets 0 to 1", (await RunAsync(successor, quick)).Error.Detail, StringComparison.Ordinal);
        Assert.Single((await RunAsync(successor, quick with { AllowsPartial = true })).Require().Damage);
        Assert.Single((await RunAsync(successor, quick with { AllowsPartial = true })).Require().Damage);
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(true, 1)]
    [InlineData(true, 2)]
    [InlineData(false, 0)]
    [InlineData(false, 1)]
    [InlineData(false, 2)]
    public async Task The_intact_messages_of_a_damaged_topic_are_restored_on_request(bool isTiered, int damaged)
    {
        await using TestBroker broker = site.Open();
        TopicPartition orders = await FillAsync(broker, isTiered);
        List<string> expected = await broker.ReadAllAsync(orders);
        expected.RemoveAt(damaged);
        Assert.Equal(1, await site.CorruptAsync("tier/", Values[damaged]));

        Assert.EndsWith("--allow-partial", (await RunAsync(broker, Copy)).Error.Detail, StringComparison.Ordinal);
        BackupJobRequest partial = Copy with { AllowsPartial = true, IsQuick = true };
        BackupReport report = (await RunAsync(broker, partial)).Require();

        Assert.StartsWith("topic orders partition 0 is restored without offsets", report.Damage[0], StringComparison.Ordinal);
        TopicPartition copy = broker.PartitionsOf("copy")[0];
        Assert.Equal(expected, await ReadRetainedAsync(broker, copy));
        Assert.Equal(2, (await new Worker(broker.Groups, "billing", "copy").ValuesAsync()).Length);
        Assert.Equal(report.Damage, (await RunAsync(broker, partial)).Require().Damage);
        Assert.Equal(ErrorCode.TopicAlreadyExists, (await RunAsync(broker, Copy)).Error.Code);

        // The gap does not stop later backups, or the upload of a tiered topic.
        await BackUpAsync(broker);
        (await RunAsync(broker, Copy with { Topic = "copy", NewName = "again" })).Require();
        Assert.Equal(expected, await ReadRetainedAsync(broker, broker.PartitionsOf("again")[0]));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_topic_without_its_state_snapshot_keeps_its_messages(int lostRanges)
    {
        await using TestBroker broker = site.Open();
        TopicPartition orders = await FillAsync(broker, isTiered: true);
        List<string> expected = await broker.ReadAllAsync(orders);
        foreach (string key in site.Keys("tier/parts/").Concat(site.Keys("tier/data/").Take(lostRanges)))
        {
            await site.Bucket.DeleteAsync(key, default);
        }

        BackupReport report = (await RunAsync(broker, Copy with { AllowsPartial = true })).Require();

        Assert.Contains(report.Damage, static problem => problem.Contains("without its state snapshot", StringComparison.Ordinal));
        Assert.Equal(expected.Skip(lostRanges), await ReadRetainedAsync(broker, broker.PartitionsOf("copy")[0]));
    }

    [Fact]
    public async Task A_verification_reports_only_the_missing_range_even_if_it_is_the_last_of_a_backup()
    {
        await using TestBroker owner = site.Open();
        await FillAsync(owner, isTiered: true);
        await site.Bucket.DeleteAsync(site.Keys("tier/data/").ElementAt(1), default);
        await using TestBroker drill = site.Open("drill");

        IReadOnlyList<string> damage = (await RunAsync(drill, BackupJobKind.Verify, Tier)).Require().Damage;

        Assert.DoesNotContain("offsets 0 to", Assert.Single(damage), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("tier/")]
    [InlineData("tier/data/")]
    public async Task The_next_backup_uploads_the_ranges_that_an_outdated_copy_of_the_store_lacks(string outdated)
    {
        VirtualDisk disk = new();
        string[] copied;
        TestBroker before = site.Open(disk: disk);
        await using (before)
        {
            TopicPartition orders = await FillAsync(before, isTiered: true);
            copied = site.Keys("tier/");
            await before.PublishAsync(orders, Batches.Of("late".PadRight(300_000, '.')));
            await BackUpAsync(before);
        }

        string[] missing = [.. site.Keys(outdated).Except(copied)];
        foreach (string key in missing)
        {
            await site.Bucket.DeleteAsync(key, default);
        }

        await using TestBroker after = site.Open(disk: disk, now: before.Time.GetUtcNow());
        BackupReport report = await BackUpAsync(after);

        string range = Assert.Single(missing, static key => key.StartsWith("tier/data/", StringComparison.Ordinal));
        Assert.Empty(report.Damage);
        Assert.Contains(range, site.Keys("tier/data/"), StringComparer.Ordinal);
    }

    [Fact]
    public async Task A_node_with_tiered_topics_and_no_store_is_unhealthy()
    {
        VirtualDisk disk = new();
        await using (TestBroker before = site.Open(disk: disk))
        {
            await FillAsync(before, isTiered: true);
        }

        await using TestBroker after = site.Open(tier: null, disk: disk);

        BackupStatus status = await after.Api.BackupJobs.Monitor.GetStatusAsync(default);
        Assert.Contains("tiering.url is not set", Assert.Single(status.Problems), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_restore_that_does_not_fit_leaves_space_for_publishes()
    {
        await using TestBroker broker = site.Open();
        TopicPartition orders = await FillAsync(broker, isTiered: true);
        broker.FreeBytes = 2 << 20; // twice the reserve

        Assert.Contains("too little free space", (await RunAsync(broker, Copy)).Error.Detail, StringComparison.Ordinal);
        Assert.True((await broker.PublishAsync(orders, Batches.Of("next"))).IsOk);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_dry_run_of_a_topic_restore_fails_if_the_retained_messages_do_not_fit(bool isTiered)
    {
        await using TestBroker broker = site.Open();
        TopicPartition orders = await FillAsync(broker, isTiered);
        BackupJobRequest dryRun = Copy with { Kind = BackupJobKind.DryRun };
        broker.FreeBytes = (2 << 20) + (512 << 10);

        Assert.EndsWith("node n1 needs 0.9 MiB and has 0.5 MiB", (await RunAsync(broker, dryRun)).Error.Detail, StringComparison.Ordinal);

        broker.FreeBytes = 3 << 20;
        Assert.Empty((await RunAsync(broker, dryRun)).Require().Warnings);
        Assert.Equal(orders.Topic, Assert.Single(broker.Metadata.Image.Topics).Id);
    }

    [Fact]
    public async Task The_dry_run_of_a_cluster_restore_fails_if_the_replicas_do_not_fit()
    {
        await using TestBroker source = site.Open();
        await FillAsync(source, isTiered: false);
        await using TestBroker target = site.Open("other");
        target.FreeBytes = (2 << 20) + (512 << 10);

        Assert.Contains("does not fit", (await RunAsync(target, BackupJobKind.DryRun, Tier)).Error.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public void A_transaction_that_is_open_at_a_gap_is_aborted()
    {
        ExportHead head = PartitionCopy.Empty(default).Head;
        GapMarkers markers = new(head, [new OffsetRange(new Offset(1), new Offset(5))]);
        using SharedBuffer batch = Batches.Within(new ProducerIdentity(new ProducerId(7), 0), 0, "undecided");
        RecordBatchHeader.Stamp(batch.Span, Offset.Zero, LeaderEpoch.Zero);
        markers.Track(batch.Span);
        PartitionState state = new();
        state.Apply(batch.Span);

        Assert.True(markers.Below(new Offset(1)).IsEmpty);
        state.Apply(markers.Below(new Offset(5)).Span);

        Assert.Equal(0, state.Transactions.OpenCount);
        Assert.Equal(new Offset(4), Assert.Single(state.Transactions.Aborted).Marker);
    }

    /// <summary>Each message gets its own range or part.</summary>
    private static async Task<TopicPartition> FillAsync(TestBroker broker, bool isTiered)
    {
        TopicPartition orders = await broker.CreateAsync("orders", new TopicSettingsPatch { Tiered = isTiered });
        foreach (string value in Values)
        {
            await broker.PublishAsync(orders, Batches.Of(value.PadRight(300_000, '.')));
            await BackUpAsync(broker);
        }

        return orders;
    }
}
