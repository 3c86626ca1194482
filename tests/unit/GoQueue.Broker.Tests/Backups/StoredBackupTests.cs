using GoQueue.Broker.Backups.Cuts;
using GoQueue.Broker.Delayed;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Topics;
using GoQueue.Metadata.Transactions;
using GoQueue.Storage.Directories;
using GoQueue.Testing;
using static GoQueue.Broker.Tests.Backups.BackupSite;

namespace GoQueue.Broker.Tests.Backups;

public sealed class StoredBackupTests
{
    private static readonly TopicSettingsPatch Tiered = new() { Tiered = true };

    private readonly BackupSite site = new();

    [Fact]
    public async Task A_restore_in_place_downloads_no_range_and_can_be_backed_up_and_restored_again()
    {
        await using TestBroker first = site.Open(options: new BackupOptions { Interval = TimeSpan.Zero, IncludesAllTopics = false });
        TopicPartition orders = await FillAsync(first);
        await first.PublishAsync(await first.CreateAsync("local"), Batches.Of("not tiered"));
        await BackUpAsync(first);

        await using TestBroker second = site.Open();
        BackupReport report = await RestoreAsync(second);
        Assert.InRange(report.LocalBytes, 1, 10_000);
        Assert.Contains("leaves them empty: local", Assert.Single(report.Warnings), StringComparison.Ordinal);
        Assert.Empty(await second.ReadAllAsync(second.PartitionsOf("local")[0]));
        (PartitionOffsets before, PartitionOffsets after) = (await first.OffsetsAsync(orders), await second.OffsetsAsync(orders));
        Assert.Equal((before.LogStart, before.LastStable, before.HighWatermark), (after.LogStart, after.LastStable, after.HighWatermark));
        Assert.Equal(await first.ReadAllAsync(orders), await second.ReadAllAsync(orders));

        await second.PublishAsync(orders, Batches.Of(new string('y', 200_000)));
        Assert.Equal("1-1", (await BackUpAsync(second)).Backup);
        await using TestBroker third = site.Open();
        await RestoreAsync(third);
        Assert.Equal(await second.ReadAllAsync(orders), await third.ReadAllAsync(orders));
        Assert.Contains("already been restored", (await RestoreAsync(third)).Warnings[^1], StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_repeated_restore_fails_if_a_topic_is_absent_or_the_source_has_a_newer_backup()
    {
        await using TestBroker source = site.Open(tier: null);
        TopicPartition orders = await source.CreateAsync("orders");
        await BackUpAsync(source, OneOff);
        await using TestBroker drill = site.Open(tier: null);
        string restored = (await RestoreAsync(drill, OneOff)).Backup;

        await source.PublishAsync(orders, Batches.Of("later"));
        string newer = (await BackUpAsync(source, OneOff)).Backup;
        Result<BackupReport> outdated = await RunAsync(drill, BackupJobKind.Restore, OneOff);
        Assert.Contains($"the newer backup {newer}", outdated.Error.Detail, StringComparison.Ordinal);
        Assert.True((await RunAsync(drill, BackupJobKind.Restore, OneOff, restored)).IsOk);

        await drill.Api.Topics.DeleteAsync("orders", default);
        Result<BackupReport> incomplete = await RunAsync(drill, BackupJobKind.Restore, OneOff, restored);
        Assert.Contains("absent: orders", incomplete.Error.Detail, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_backup_completes_while_other_topics_are_deleted_one_after_another()
    {
        await using TestBroker source = site.Open(tier: null, options: new() { Interval = TimeSpan.Zero, MaxConcurrency = 1 });
        TopicPartition orders = await source.CreateAsync("orders");
        Queue<TopicPartition> temporary = [];
        for (int i = 0; i < 40; i++)
        {
            temporary.Enqueue(await source.CreateAsync($"temporary-{99 - i}"));
        }

        // Each step of each attempt uploads a new part of the first topic. Meanwhile, the last topic disappears.
        await source.PublishAsync(orders, Batches.Of(new string('x', 600_000)));
        site.Intercept = async key =>
        {
            if (key.Contains(BackupPart.Root, StringComparison.Ordinal) && temporary.TryDequeue(out TopicPartition last))
            {
                (await source.Metadata.ProposeAsync(new DeleteTopicCommand(last.Topic), default)).Require();
                await source.PublishAsync(orders, Batches.Of(new string('x', 600_000)));
            }

            return null;
        };
        await BackUpAsync(source, OneOff);
        Assert.InRange(temporary.Count, 1, 38);
        temporary.Clear();

        await using TestBroker target = site.Open(tier: null);
        await RestoreAsync(target, OneOff);
        Assert.NotEmpty(await target.ReadAllAsync(orders));
    }

    [Fact]
    public async Task A_one_off_backup_does_not_depend_on_the_tiering_store()
    {
        await using TestBroker source = site.Open();
        TopicPartition orders = await FillAsync(source);
        await BackUpAsync(source, OneOff);
        List<string> expected = await source.ReadAllAsync(orders);
        await DeleteAsync("tier/");

        await using TestBroker withoutStore = site.Open(tier: null);
        await FailsAsync(withoutStore, BackupJobKind.Restore, OneOff, "set tiering.url");
        await using TestBroker target = site.Open("other");
        await RestoreAsync(target, OneOff);
        await DeleteAsync("saved/");
        Assert.Equal(expected, await target.ReadAllAsync(orders));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Only_one_cluster_writes_to_a_prefix()
    {
        await using TestBroker owner = site.Open();
        await FillAsync(owner);
        await BackUpAsync(owner);
        string[] keys = site.Bucket.Keys();

        await using TestBroker stranger = site.Open();
        await FillAsync(stranger);
        await FailsAsync(stranger, BackupJobKind.Create, string.Empty, "belongs to another cluster");
        await BackUpAsync(stranger, OneOff); // tries to upload a range first
        await DeleteAsync("saved/");
        await FailsAsync(stranger, BackupJobKind.Restore, Tier, "needs a new cluster");
        await using TestBroker successor = site.Open();
        (await RunAsync(successor, BackupJobKind.DryRun, Tier)).Require();
        Assert.Null(successor.Metadata.Image.Backup);
        Assert.Equal(keys, site.Bucket.Keys());

        await RestoreAsync(successor);
        await FailsAsync(owner, BackupJobKind.Create, string.Empty, "taken over");
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Transactions_after_the_mark_are_whole_and_plain_acknowledgements_are_omitted()
    {
        await using TestBroker source = site.Open();
        TopicPartition orders = await source.CreateAsync("orders");
        await source.PublishAsync(orders, Batches.Of(new string('e', PackSlot.MaxPartBytes), "late", "rejected"));
        Worker worker = new(source.Groups, "billing", "orders");
        IReadOnlyList<Delivered> leased = await worker.PollAsync(visibility: TimeSpan.FromHours(1));
        await worker.AckAsync(leased[0]);
        int puts = 0;
        site.Intercept = async key =>
        {
            // The first part is the log up to the mark, which is too large for a pack.
            if (key.StartsWith("tier/parts/", StringComparison.Ordinal) && Interlocked.Increment(ref puts) == 1)
            {
                await worker.AckAsync(leased[1]);
                await worker.SettleAsync(Settlement.Reject, [leased[2]]);
                TransactionId open = (await source.Transactions.BeginAsync(new BeginRequest("open", null, string.Empty), default))
                    .Require()
                    .Current;
                await source.PublishAsync(orders, Batches.Within(new ProducerIdentity(open.Producer, open.Epoch), 0, "never committed"));
                await source.PublishAsync(orders, Batches.Of("last"));
            }

            return null;
        };
        await BackUpAsync(source);

        await using TestBroker target = site.Open();
        await RestoreAsync(target);
        Assert.Equal(["late", "last"], await new Worker(target.Groups, "billing", "orders").ValuesAsync());
        Assert.EndsWith(
            "rejected",
            Assert.Single(await target.ReadAllAsync(target.PartitionsOf("orders.dlq")[0])),
            StringComparison.Ordinal
        );
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Delayed_messages_in_pending_files_are_restored_and_uploaded_once()
    {
        await using TestBroker source = site.Open();
        TopicPartition orders = await source.CreateAsync("orders", Tiered);
        using SharedBuffer batch = Batches.Of(new string('d', 500_000));
        UnixMillis due = new(UnixMillis.From(source.Time).Value + 86_400_000);
        for (int i = 0; i < 6; i++)
        {
            Assert.True((await source.Delayed.ScheduleAsync(orders, [new DelayedMessage(due, batch.Span.ToArray())])).IsOk);
        }

        await BackUpAsync(source);
        string[] parts = site.Keys("tier/parts/");
        await BackUpAsync(source);
        Assert.Equal(parts, site.Keys("tier/parts/"));

        await using TestBroker target = site.Open();
        await RestoreAsync(target);
        Assert.NotEqual(0, target.LoopOf(orders).ScheduleFiles.Count);
        Assert.Equal(6, target.LoopOf(orders).ScheduledCount);
    }

    [Fact]
    public async Task An_interrupted_restore_resumes_with_the_same_backup_after_a_crash()
    {
        await using TestBroker source = site.Open(tier: null);
        await source.CreateAsync("orders", partitions: 4);
        TopicPartition[] partitions = source.PartitionsOf("orders");
        await Task.WhenAll(partitions.Select(partition => source.PublishAsync(partition, Batches.Of($"{partition}"))));
        await BackUpAsync(source, OneOff);

        VirtualDisk disk = new();
        string denied = Assert.Single(site.Keys("saved/monday/parts/"));
        int reads = 0; // one for each partition
        site.Intercept = key =>
            Task.FromResult<Error?>(
                key == denied && Interlocked.Increment(ref reads) > 3 ? new Error(ErrorCode.Internal, "interrupted") : null
            );
        await using (TestBroker interrupted = site.Open(tier: null, disk))
        {
            await FailsAsync(interrupted, BackupJobKind.Restore, OneOff, "interrupted");
            await FailsAsync(interrupted, BackupJobKind.Create, OneOff + "2", "unfinished");
            Assert.Equal(0, interrupted.Metadata.Image.TopicCount);
        }

        disk.Crash(CrashMode.DropUnflushed);
        denied = string.Empty;
        await source.PublishAsync(partitions[0], Batches.Of("newer"));
        await BackUpAsync(source, OneOff);
        await using TestBroker target = site.Open(tier: null, disk);
        Assert.Equal("0-1", (await RestoreAsync(target, OneOff)).Backup);
        await Assert.AllAsync(partitions, async partition => Assert.Equal([$"0={partition}"], await target.ReadAllAsync(partition)));
    }

    [Theory]
    [InlineData("parts/", false, "is missing")]
    [InlineData("parts/", true, "wrong checksum")]
    [InlineData("cuts/", true, "wrong checksum")]
    [Trait("Speed", "Slow")]
    public async Task A_missing_or_corrupt_object_fails_the_restore_and_an_older_backup_works(string prefix, bool isCorrupt, string problem)
    {
        await using TestBroker source = site.Open();
        TopicPartition orders = await source.CreateAsync("orders", Tiered);
        foreach (string value in (string[])["first", "second"])
        {
            await source.PublishAsync(orders, Batches.Of(value));
            await BackUpAsync(source);
        }

        string key = site.Keys($"tier/{prefix}")[^1];
        byte[] zeros = new byte[(await site.GetAsync(key, int.MaxValue, default)).Value.Length];
        await (isCorrupt ? site.PutAsync(key, [zeros], default) : site.DeleteAsync(key, default));
        await using TestBroker target = site.Open();
        await FailsAsync(target, BackupJobKind.Restore, Tier, problem);
        (await RunAsync(target, BackupJobKind.Restore, Tier, "0-1")).Require();
        Assert.Equal(["0=first"], await target.ReadAllAsync(orders));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Continuous_backups_run_on_their_own_and_old_ones_are_deleted()
    {
        await using TestBroker source = site.Open(options: new BackupOptions { IncludesAllTopics = true });
        TopicPartition idle = await source.CreateAsync("idle");
        TopicPartition busy = await source.CreateAsync("busy");
        await source.PublishAsync(idle, Batches.Of("kept"));
        await source.WhileTimePassesAsync(() => Eventually.TrueAsync(() => site.Keys("tier/cuts/").Length > 0, "a backup exists"));
        for (int i = 0; i < 100; i++)
        {
            await source.PublishAsync(busy, Batches.Of($"{i}"));
            await BackUpAsync(source);
        }

        Assert.InRange(site.Keys("tier/cuts/").Length, 60, 80);
        Assert.InRange(site.Keys("tier/parts/").Length, 60, 85);
        await using TestBroker target = site.Open();
        string oldest = (await target.Api.BackupJobs.ListAsync(Tier, default)).Require().Backups[^1].Id;
        (await RunAsync(target, BackupJobKind.Restore, Tier, oldest)).Require();
        Assert.Equal(["0=kept"], await target.ReadAllAsync(idle));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Deleted_ranges_are_kept_until_their_backups_have_expired()
    {
        await using TestBroker source = site.Open(options: new BackupOptions { Retention = BackupRetention.Parse("1m:1m")! });
        TopicPartition orders = await FillAsync(source);
        await BackUpAsync(source);
        string range = site.Keys("tier/data/")[0];
        string failing = "/cuts/";
        site.Intercept = key =>
            Task.FromResult<Error?>(key.Contains(failing, StringComparison.Ordinal) ? new Error(ErrorCode.Internal, "denied") : null);
        (await source.Partitions.DeleteMessagesAsync(orders, (await source.OffsetsAsync(orders)).HighWatermark, default)).Require();
        for (int i = 0; i < 15; i++)
        {
            source.Time.Advance(TimeSpan.FromMinutes(10));
            await FailsAsync(source, BackupJobKind.Create, string.Empty, "denied");
        }

        Assert.Equal("denied", (await source.Api.BackupJobs.ListAsync(Tier, default)).Require().Failure);
        Assert.NotEmpty(site.Keys(range));
        failing = "nothing";
        await Eventually.TrueAsync(
            () =>
            {
                source.Time.Advance(TimeSpan.FromMinutes(5));
                return site.Keys(range).Length == 0;
            },
            "the range is deleted"
        );
    }

    [Theory]
    [InlineData("memory://other/saved")]
    [InlineData("memory://store/saved-not")]
    [InlineData("memory://store/saved/../tier")]
    [InlineData("memory://store/saved/%2e%2e/tier")]
    [InlineData("memory://store/saved/a\\..\\b")]
    [InlineData("memory://store/saved/monday/parts")]
    [InlineData("memory://store/saved?endpoint=x")]
    [InlineData("memory://store/tier/data")]
    [InlineData(" ")]
    [InlineData(Tier)]
    [Trait("Speed", "Slow")]
    public async Task A_backup_is_written_only_below_a_configured_location(string url)
    {
        await using TestBroker broker = site.Open();
        Assert.Equal(ErrorCode.InvalidArgument, (await RunAsync(broker, BackupJobKind.Create, url)).Error.Code);
        Assert.Empty(site.Bucket.Keys());
        Assert.Equal($"{Tier}/backups/a", (await BackUpAsync(broker, " MEMORY://store/tier/backups/a/\r\n")).Url);
    }

    /// <summary>Creates a tiered topic with a tail that is long enough to be tiered by the next backup.</summary>
    private static async Task<TopicPartition> FillAsync(TestBroker broker)
    {
        TopicPartition partition = await broker.CreateAsync("orders", Tiered);
        Assert.True((await broker.PublishAsync(partition, Batches.Of("small", new string('x', 300_000)))).IsOk);
        return partition;
    }

    private static async Task FailsAsync(TestBroker broker, BackupJobKind kind, string url, string problem) =>
        Assert.Contains(problem, (await RunAsync(broker, kind, url)).Error.Detail, StringComparison.Ordinal);

    private Task<Error?[]> DeleteAsync(string prefix) =>
        Task.WhenAll(site.Keys(prefix).Select(key => site.DeleteAsync(key, default).AsTask()));
}
