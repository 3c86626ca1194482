using GoQueue.Broker.Backups.Cuts;
using GoQueue.Broker.Delayed;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Broker.Topics;
using GoQueue.Core;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using static GoQueue.Broker.Tests.Backups.BackupSite;

namespace GoQueue.Broker.Tests.Backups;

/// <summary>Restores to a point in time, of one topic and of a cluster.</summary>
public sealed class TopicRestoreTests
{
    private static readonly BackupJobRequest Copy = new(BackupJobKind.Restore, string.Empty) { Topic = "orders", NewName = "copy" };

    private readonly BackupSite site = new();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_purge_is_undone_with_the_state_of_the_groups(bool isTiered)
    {
        await using TestBroker broker = site.Open();
        TopicPartition orders = await BackupSafetyTests.FillAsync(broker, "orders", new TopicSettingsPatch { Tiered = isTiered });
        await BackUpAsync(broker);
        await broker.PublishAsync(orders, Batches.Of("settled", "waiting"));
        Worker worker = new(broker.Groups, "billing", "orders");
        IReadOnlyList<Delivered> leased = await worker.PollAsync(visibility: TimeSpan.FromHours(1));
        await worker.AckAsync(leased[1]);
        await worker.AckAsync(leased[2]);
        List<string> expected = await broker.ReadAllAsync(orders);
        UnixMillis before = (await BackUpAsync(broker)).Time;

        broker.Time.Advance(TimeSpan.FromSeconds(1));
        (await broker.Partitions.DeleteMessagesAsync(orders, (await broker.OffsetsAsync(orders)).HighWatermark, default)).Require();
        await BackUpAsync(broker);
        await PassAsync(broker, TimeSpan.FromMinutes(2));

        Assert.Equal(1, (await RunAsync(broker, Copy with { At = before })).Require().Groups);
        Assert.Equal(expected, await broker.ReadAllAsync(broker.PartitionsOf("copy")[0]));
        Assert.Equal(["orders-secret", "waiting"], await new Worker(broker.Groups, "billing", "copy").ValuesAsync());
        Assert.Empty(await ReadRetainedAsync(broker, orders));
        Assert.Contains(
            "already been restored",
            (await RunAsync(broker, Copy with { At = before })).Require().Warnings[0],
            StringComparison.Ordinal
        );
        Assert.Equal(ErrorCode.TopicAlreadyExists, (await RunAsync(broker, Copy with { NewName = string.Empty })).Error.Code);
        Assert.Contains(
            "the oldest is",
            (await RunAsync(broker, Copy with { At = new UnixMillis(1) })).Error.Detail,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task The_copy_of_an_SQS_queue_is_a_queue_with_the_same_backlog()
    {
        await using TestBroker broker = site.Open();
        await BackupSafetyTests.FillAsync(broker, "orders", new TopicSettingsPatch());
        GroupSettings queue = new()
        {
            Topics = ["orders"],
            Queue = new QueueSettings(0, "{}"),
            DurableLeases = true,
        };
        (await broker.GroupAdmin.DeclareAsync(new DeclareGroupRequest("orders.sqs", DeclareMode.Create, _ => queue), default)).Require();
        await BackUpAsync(broker);

        Assert.Equal(ErrorCode.InvalidArgument, (await RunAsync(broker, Copy with { NewName = "copy.fifo" })).Error.Code);
        Assert.Empty((await RunAsync(broker, Copy)).Require().Warnings);

        Assert.Equal(queue with { Topics = ["copy"] }, QueueSettings.FindGroup(broker.Metadata.Image, "copy")?.Settings);
        List<string> backlog = [.. await new Worker(broker.Groups, "orders.sqs", "orders").ValuesAsync()];
        Assert.Contains("orders-secret", backlog);
        Assert.Equal(backlog, await new Worker(broker.Groups, "copy.sqs", "copy").ValuesAsync());
    }

    [Fact]
    public async Task A_restore_under_a_new_name_warns_only_about_schedules_that_exist()
    {
        await using TestBroker broker = site.Open();
        await broker.CreateAsync("orders");
        await BackUpAsync(broker);
        Assert.Empty((await RunAsync(broker, Copy)).Require().Warnings);

        using SharedBuffer batch = Batches.Of("tick");
        TopicImage orders = broker.Topics.Describe("orders").Require();
        ScheduleRule daily = new() { EveryMillis = 86_400_000 };
        (await broker.Schedules.CreateAsync(orders, "daily", daily, null, batch.Span.ToArray(), default)).Require();
        await BackUpAsync(broker);

        BackupReport report = (await RunAsync(broker, Copy with { NewName = "second" })).Require();
        Assert.StartsWith("recurring schedules", Assert.Single(report.Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_deleted_topic_comes_back_from_the_last_backup_that_has_it_and_another_cluster_gets_its_groups()
    {
        await using TestBroker broker = site.Open();
        TopicPartition orders = await broker.CreateAsync("orders");
        await broker.PublishAsync(orders, Batches.Of("settled", "waiting"));
        Worker worker = new(broker.Groups, "billing", "orders");
        await worker.AckAsync((await worker.PollAsync())[0]);
        await BackUpAsync(broker);
        (await broker.Metadata.ProposeAsync(new DeleteTopicCommand(orders.Topic), default)).Require();
        await BackUpAsync(broker);

        await using TestBroker other = site.Open("other");
        foreach (TestBroker target in (TestBroker[])[broker, other])
        {
            Assert.Equal("0-1", (await RunAsync(target, Copy with { Url = Tier, NewName = string.Empty })).Require().Backup);
            Assert.Equal(["waiting"], await new Worker(target.Groups, "billing", "orders").ValuesAsync());
        }
    }

    [Fact]
    public async Task A_restore_gives_no_user_access_to_a_topic_that_is_denied_to_that_user()
    {
        await using TestBroker broker = site.Open();
        await broker.CreateAsync("orders");
        await BackUpAsync(broker);
        await AddAsync(broker, Reading("eve", "ord") with { IsPrefix = true, IsDenied = true });
        await AddAsync(broker, Reading("bob", "public") with { IsPrefix = true });
        await BackUpAsync(broker);

        Assert.Contains(
            "would expose",
            (await RunAsync(broker, Copy with { NewName = "public.orders" })).Error.Detail,
            StringComparison.Ordinal
        );
        Assert.False((await RunAsync(broker, Copy with { NewName = "acme/orders" })).IsOk);
        (await RunAsync(broker, Copy with { Backup = "0-1" })).Require();
        await using TestBroker earlier = site.Open("other");
        (await RunAsync(earlier, BackupJobKind.Restore, Tier, "0-1")).Require();
        foreach ((TestBroker target, string topic) in ((TestBroker, string)[])[(broker, "copy"), (earlier, "orders")])
        {
            AccessPolicy policy = AccessPolicy.Of(target.Metadata.Image);
            Assert.False(
                policy.Decide("eve", [AccessRoles.Consumer], "default", AccessActions.Consume, ResourceKind.Topic, topic).IsAllowed
            );
            Assert.True(
                policy.Decide("ann", [AccessRoles.Consumer], "default", AccessActions.Consume, ResourceKind.Topic, topic).IsAllowed
            );
        }
    }

    [Fact]
    public async Task A_restored_dead_letter_topic_stays_unreadable_without_access_to_its_sources()
    {
        await using TestBroker broker = site.Open();
        TopicPartition shared = await broker.CreateAsync("shared.dlq");
        (await broker.Metadata.ProposeAsync(new AddDeadLetterSourceCommand(shared.Topic, "salaries"), default)).Require();
        await AddAsync(broker, Reading("bob", "shared") with { IsPrefix = true });
        await BackUpAsync(broker);
        (await broker.Metadata.ProposeAsync(new DeleteTopicCommand(shared.Topic), default)).Require();

        BackupJobRequest renamed = Copy with { Topic = "shared.dlq", NewName = "shared-copy" };
        Assert.Contains("would expose", (await RunAsync(broker, renamed)).Error.Detail, StringComparison.Ordinal);
        (await RunAsync(broker, renamed with { NewName = string.Empty })).Require();
        await using TestBroker other = site.Open("other");
        (await RunAsync(other, BackupJobKind.Restore, Tier, "0-1")).Require();
        foreach (TestBroker target in (TestBroker[])[broker, other])
        {
            AccessPolicy policy = AccessPolicy.Of(target.Metadata.Image);
            Assert.Equal(["salaries"], policy.Sources.Of("shared.dlq"));
            Assert.False(policy.Decide("bob", [], "default", AccessActions.Consume, ResourceKind.Topic, "shared.dlq").IsAllowed);
        }

        await AddAsync(broker, Reading("bob", "salaries"));
        (await RunAsync(broker, renamed)).Require();
    }

    [Fact]
    public async Task A_dead_letter_topic_keeps_its_sources_under_a_new_name()
    {
        await using TestBroker broker = site.Open();
        TopicPartition shared = await broker.CreateAsync("shared.dlq");
        (await broker.Metadata.ProposeAsync(new AddDeadLetterSourceCommand(shared.Topic, "salaries"), default)).Require();
        await BackUpAsync(broker);
        (await broker.Topics.DeleteAsync("shared.dlq", default)).Require();

        (await broker.DeletedTopics.RestoreAsync(new RestoreTopic("shared.dlq", NewName: "renamed.dlq"), default)).Require();
        (await RunAsync(broker, Copy with { Topic = "shared.dlq", NewName = "copy.dlq" })).Require();
        await AddAsync(broker, Reading("bob", "salaries") with { IsDenied = true });

        AccessPolicy policy = AccessPolicy.Of(broker.Metadata.Image);
        foreach (string topic in (string[])["renamed.dlq", "copy.dlq"])
        {
            Assert.Equal(["salaries"], policy.Sources.Of(topic));
            Assert.False(
                policy.Decide("bob", [AccessRoles.Consumer], "default", AccessActions.Consume, ResourceKind.Topic, topic).IsAllowed
            );
        }
    }

    [Fact]
    public async Task A_copy_of_a_deleted_dead_letter_topic_gets_the_deny_ACLs_added_after_the_backup()
    {
        await using TestBroker broker = site.Open();
        TopicPartition shared = await broker.CreateAsync("shared.dlq");
        (await broker.Metadata.ProposeAsync(new AddDeadLetterSourceCommand(shared.Topic, "salaries"), default)).Require();
        await BackUpAsync(broker);
        await AddAsync(broker, Reading("bob", "salaries") with { IsDenied = true });
        (await broker.Metadata.ProposeAsync(new DeleteTopicCommand(shared.Topic), default)).Require();

        (await RunAsync(broker, Copy with { Topic = "shared.dlq" })).Require();

        Assert.Contains(broker.Metadata.Image.Access.Rules, static rule => rule is { IsDenied: true, Name: "copy" });
    }

    [Theory]
    [InlineData("")]
    [InlineData("old-")]
    [Trait("Speed", "Slow")]
    public async Task A_dead_letter_topic_from_a_snapshot_is_denied_like_its_former_sources(string prefix)
    {
        await using TestBroker broker = site.Open();
        TopicPartition shared = await broker.CreateAsync("shared.dlq");
        (await broker.Metadata.ProposeAsync(new AddDeadLetterSourceCommand(shared.Topic, "salaries"), default)).Require();
        TestBackup snapshot = await TestBackup.CreateAsync(broker.Api);
        await using TestBroker other = site.Open("other");
        await AddAsync(other, Reading("bob", "salaries") with { IsDenied = true });

        Assert.True(TestBackup.Ok(await snapshot.RestoreAsync(other.Api, prefix: prefix)));

        AccessPolicy policy = AccessPolicy.Of(other.Metadata.Image);
        Assert.Equal((true, false), (MayRead("ann"), MayRead("bob")));

        bool MayRead(string user) =>
            policy
                .Decide(user, [AccessRoles.Consumer], "default", AccessActions.Consume, ResourceKind.Topic, prefix + "shared.dlq")
                .IsAllowed;
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Retention_restarts_for_the_tiered_ranges_of_an_old_backup()
    {
        await using TestBroker source = site.Open();
        TopicSettingsPatch settings = new() { Tiered = true, RetentionMillis = 3_600_000 };
        TopicPartition orders = await BackupSafetyTests.FillAsync(source, "orders", settings);
        await BackUpAsync(source);

        await using TestBroker target = site.Open("other", now: source.Time.GetUtcNow().AddDays(30));
        await RestoreAsync(target);
        await PassAsync(target, TimeSpan.FromMinutes(50));
        Assert.Equal(2, (await target.ReadAllAsync(orders)).Count);
        await PassAsync(target, TimeSpan.FromMinutes(30));
        Assert.Empty(await ReadRetainedAsync(target, orders));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Retention_also_restarts_in_the_backup_of_a_restored_cluster()
    {
        await using TestBroker source = site.Open();
        TopicSettingsPatch settings = new() { Tiered = true, RetentionMillis = 3_600_000 };
        TopicPartition orders = await BackupSafetyTests.FillAsync(source, "orders", settings);
        await BackUpAsync(source);
        await using TestBroker first = site.Open(now: source.Time.GetUtcNow().AddDays(30));
        await RestoreAsync(first);
        await BackUpAsync(first);

        await using TestBroker second = site.Open("other", now: first.Time.GetUtcNow().AddMinutes(5));
        await RestoreAsync(second);
        await PassAsync(second, TimeSpan.FromMinutes(50));
        Assert.Equal(2, (await second.ReadAllAsync(orders)).Count);
    }

    private static AccessRule Reading(string user, string topic) =>
        new()
        {
            Subject = AccessSubject.User(user),
            Actions = AccessActions.Consume,
            Resource = ResourceKind.Topic,
            Name = topic,
        };

    private static async Task AddAsync(TestBroker broker, AccessRule rule) =>
        (
            await broker.Metadata.ProposeAsync(new AlterAccessCommand([new AccessChange.AddRule(rule)], MayLeaveNoAdmin: true), default)
        ).Require();
}
