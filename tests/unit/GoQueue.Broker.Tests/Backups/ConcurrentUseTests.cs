using System.Globalization;
using GoQueue.Broker.Backups.Cuts;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Schemas;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Backups;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using static GoQueue.Broker.Tests.Backups.BackupSite;

namespace GoQueue.Broker.Tests.Backups;

/// <summary>Backups and restores while applications, operators and uploads continue their work.</summary>
public sealed class ConcurrentUseTests
{
    private static readonly BackupJobRequest Copy = new(BackupJobKind.Restore, string.Empty) { Topic = "orders", NewName = "orders-copy" };

    private readonly BackupSite site = new();

    [Fact]
    public async Task A_restore_to_a_time_skips_the_backup_that_was_running_then()
    {
        await using TestBroker broker = site.Open();
        TopicPartition orders = await FillAsync(broker);
        await broker.PublishAsync(orders, Batches.Of(new string('x', 500_000)));
        UnixMillis? during = null;
        site.Intercept = async key =>
        {
            if (during is null && key.Contains("/000000000002-", StringComparison.Ordinal))
            {
                broker.Time.Advance(TimeSpan.FromSeconds(1));
                during = UnixMillis.From(broker.Time);
                broker.Time.Advance(TimeSpan.FromSeconds(1));
                await broker.PublishAsync(orders, Batches.Of("later"));
            }

            return null;
        };
        UnixMillis exact = (await BackUpAsync(broker)).Time;

        Assert.Equal("0-2", (await RunAsync(broker, Copy with { At = exact, NewName = "exact" })).Require().Backup);
        Assert.Equal("0-1", (await RunAsync(broker, Copy with { At = during })).Require().Backup);
    }

    [Fact]
    public async Task A_restore_rejects_client_changes_and_downloads_each_object_once()
    {
        await using TestBroker lost = site.Open();
        await FillAsync(lost);
        await using TestBroker target = site.Open();
        List<ErrorCode> responses = [];
        site.Intercept = async key =>
        {
            if (key.StartsWith("tier/parts/", StringComparison.Ordinal))
            {
                responses.Add((await RegisterAsync(target, "int")).Error.Code);
            }

            return null;
        };

        await RestoreAsync(target);

        Assert.Equal([ErrorCode.MetadataUnavailable], responses);
        Assert.True((await RegisterAsync(target, "int")).IsOk);
    }

    [Fact]
    public async Task Two_restores_of_one_backup_issue_no_id_twice()
    {
        await using TestBroker first = site.Open();
        TopicPartition orders = await FillAsync(first);
        long[] earlier = await IssueAsync(first);
        for (int restores = 0; restores < 2; restores++)
        {
            await using TestBroker next = site.Open();
            await RestoreAsync(next);
            long[] ids = await IssueAsync(next);
            Assert.All(earlier.Zip(ids), static pair => Assert.True(pair.First < pair.Second, $"{pair}"));
            Assert.True(BackupEntries.Decode(BackupEntries.Encode(next.Metadata.Image).Span).IsOk);
            earlier = ids;
        }

        async Task<long[]> IssueAsync(TestBroker broker)
        {
            AccessRule rule = new()
            {
                Subject = AccessSubject.Everyone,
                Actions = AccessActions.Publish,
                Resource = ResourceKind.Topic,
                Name = "orders",
            };
            (await broker.Metadata.ProposeAsync(new AlterAccessCommand([new AccessChange.AddRule(rule)], true), default)).Require();
            (await broker.Metadata.ProposeAsync(new AlterJobCommand(0, 0, false, "{}"), default)).Require();
            int schema = (await RegisterAsync(broker, "long")).Require();
            MetadataImage image = broker.Metadata.Image;
            return
            [
                schema,
                image.Access.Rules.Single().Id,
                image.Jobs.Keys.Single(),
                image.NextProducerId.Value,
                broker.LoopOf(orders).LeadingEpoch.Value,
            ];
        }
    }

    [Theory]
    [InlineData("")]
    [InlineData("orders")]
    public async Task A_restored_queue_delivers_messages_that_are_older_than_its_retention(string topic)
    {
        await using TestBroker lost = site.Open();
        await FillAsync(lost, new TopicSettingsPatch { TimestampType = TimestampType.Append, RetentionMillis = 86_400_000 });
        await DeclareAsync(
            lost,
            "orders.sqs",
            new GroupSettings
            {
                Topics = ["orders"],
                Queue = new QueueSettings(0, "{}"),
                DurableLeases = true,
            }
        );
        await BackUpAsync(lost);
        await using TestBroker target = site.Open("other", now: lost.Time.GetUtcNow().AddDays(5));

        (await RunAsync(target, new BackupJobRequest(BackupJobKind.Restore, Tier) { Topic = topic })).Require();

        Assert.Equal(["first"], await new Worker(target.Groups, "orders.sqs", "orders").ValuesAsync());
    }

    [Fact]
    public async Task A_copy_cannot_get_a_name_that_a_live_pattern_matches()
    {
        await using TestBroker broker = site.Open();
        await FillAsync(broker);
        await DeclareAsync(broker, "billing", new GroupSettings { Topics = ["orders*"] });

        Assert.StartsWith("group billing has a pattern", (await RunAsync(broker, Copy)).Error.Detail, StringComparison.Ordinal);
        Assert.True((await RunAsync(broker, Copy with { NewName = "old-orders" })).IsOk);
    }

    [Fact]
    public async Task A_running_verification_blocks_neither_a_restore_nor_a_backup()
    {
        await using TestBroker broker = site.Open();
        await FillAsync(broker);
        await BackUpAsync(broker, OneOff);
        TaskCompletionSource<Error?> slow = new(TaskCreationOptions.RunContinuationsAsynchronously);
        site.Intercept = key => key.StartsWith("saved/", StringComparison.Ordinal) ? slow.Task : Task.FromResult<Error?>(null);
        Task<Result<BackupReport>> verifying = broker
            .Api.BackupJobs.RunAsync(new BackupJobRequest(BackupJobKind.Verify, OneOff), default)
            .AsTask();

        Result<BackupReport>[] results = [await RunAsync(broker, Copy), await RunAsync(broker, BackupJobKind.Create, string.Empty)];
        slow.SetResult(null);

        Assert.All([.. results, await verifying], static result => result.Require());
    }

    [Fact]
    public async Task A_backup_does_not_wait_for_throttled_uploads()
    {
        await using TestBroker broker = site.Open(uploadRate: 1);
        TopicPartition orders = await FillAsync(broker, new TopicSettingsPatch { Tiered = true });
        for (int i = 0; i < 2; i++)
        {
            await broker.PublishAsync(orders, Batches.Of(new string('x', 600_000)));
            await BackUpAsync(broker);
        }

        await using TestBroker target = site.Open("other");
        await RestoreAsync(target);
        Assert.Equal(await broker.ReadAllAsync(orders), await target.ReadAllAsync(orders));
    }

    [Fact]
    public async Task Heartbeats_rewrite_no_key_and_leave_few_objects()
    {
        await using TestBroker broker = site.Open();
        await FillAsync(broker);
        long puts = site.Bucket.Puts;

        await UntilAsync(broker, () =>
        {
            broker.Time.Advance(TimeSpan.FromSeconds(5));
            return site.Bucket.Puts > puts + 10;
        });

        string[] keys = site.Keys("tier/heartbeats/");
        Assert.InRange(keys.Length, 2, 3);
        Assert.InRange(long.Parse(keys[0].Split('/')[^1], CultureInfo.InvariantCulture), 0, CutName.MaxNumber - 10);
    }

    [Fact]
    public async Task A_wildcard_spares_a_backup_that_was_pinned_later_and_a_dry_run_deletes_nothing()
    {
        await using TestBroker broker = site.Open();
        await FillAsync(broker);
        await BackUpAsync(broker, OneOff);
        await BackUpAsync(broker, OneOff);
        (await RunAsync(broker, BackupJobKind.Pin, OneOff, "0-1")).Require();
        BackupJobRequest all = new(BackupJobKind.Delete, OneOff) { Backup = "0-*" };
        string[] keys = site.Keys("saved/");

        Assert.EndsWith(
            "would be deleted: 0-2",
            (await RunAsync(broker, all with { IsPreview = true })).Require().Warnings[0],
            StringComparison.Ordinal
        );
        Assert.Equal(keys, site.Keys("saved/"));
        (await RunAsync(broker, all)).Require();
        Assert.Equal("0-1", (await RunAsync(broker, Copy with { Url = OneOff })).Require().Backup);
        (await RunAsync(broker, all with { Backup = "0-1" })).Require();
        Assert.Empty(site.Keys("saved/monday/cuts/"));
    }

    private static async Task<TopicPartition> FillAsync(TestBroker broker, TopicSettingsPatch? settings = null)
    {
        TopicPartition orders = await broker.CreateAsync("orders", settings);
        await broker.PublishAsync(orders, Batches.Of("first"));
        await BackUpAsync(broker);
        return orders;
    }

    private static async Task DeclareAsync(TestBroker broker, string group, GroupSettings settings) =>
        (await broker.GroupAdmin.DeclareAsync(new DeclareGroupRequest(group, DeclareMode.Create, _ => settings), default)).Require();

    private static async Task<Result<int>> RegisterAsync(TestBroker broker, string type) =>
        await broker.Schemas.RegisterAsync(type, new SchemaDraft(SchemaType.Avro, $"\"{type}\"", []), default) is { IsOk: false } failed
            ? failed.Error
            : broker.Metadata.Image.Schemas.NextId - 1;
}
