using GoQueue.Broker.Backups.Cuts;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Broker.Topics;
using GoQueue.Core;
using GoQueue.Metadata.Backups;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Topics;
using static GoQueue.Broker.Tests.Backups.BackupSite;
using static GoQueue.Broker.Tests.Backups.StandbyCalls;

namespace GoQueue.Broker.Tests.Backups;

public sealed class RegionSwitchTests
{
    private static readonly Error Denied = new(ErrorCode.PreconditionFailed, "access denied");

    private readonly BackupSite site = new();

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_forced_promotion_finishes_a_slow_copy_and_reports_its_progress()
    {
        await using TestBroker west = site.Open("saved/west");
        TopicPartition orders = await FallBehindAsync(west);
        TaskCompletionSource arrives = new(TaskCreationOptions.RunContinuationsAsynchronously);
        site.Intercept = async key =>
        {
            await (key.StartsWith("tier/parts/", StringComparison.Ordinal) ? arrives.Task : Task.CompletedTask);
            return null;
        };

        BackupReport running = new();
        await west.WhileTimePassesAsync(async () => running = (await west.Api.BackupJobs.RunAsync(Force, default)).Require());
        arrives.SetResult();
        BackupReport done = (await RunAsync(west, Force)).Require();

        Assert.Equal((false, Tier, "0-3"), (running.IsFinished, running.Url, running.Backup));
        Assert.Equal(5, (await west.ReadAllAsync(orders)).Count);
        Assert.Equal("0-3", done.Backup);
    }

    [Fact]
    public async Task A_forced_promotion_leaves_a_newer_backup_behind_only_by_choice()
    {
        await using TestBroker west = site.Open("saved/west");
        TopicPartition orders = await FallBehindAsync(west);
        Deny("tier/parts/");

        await FailsAsync(west, Force, "newer backup 0-3");
        BackupReport chosen = (await RunAsync(west, Force with { Backup = "0-2" })).Require();

        Assert.Contains(chosen.Warnings, static warning => warning.Contains("fenced", StringComparison.Ordinal));
        Assert.Equal(4, (await west.ReadAllAsync(orders)).Count);
    }

    [Theory]
    [Trait("Speed", "Slow")]
    [InlineData("saved/west/checks/")]
    [InlineData("tier/checks/")]
    public async Task A_drill_needs_write_access_to_both_stores(string denied)
    {
        await using TestBroker east = site.Open();
        await using TestBroker west = site.Open("saved/west");
        await StartAsync(east, west);
        Deny(denied);

        await FailsAsync(west, Force with { IsPreview = true }, "cannot write");
    }

    [Fact]
    public async Task A_promotion_without_an_option_of_the_primary_is_refused_and_the_freeze_can_be_undone()
    {
        await using TestBroker east = site.Open(
            options: new BackupOptions { Interval = TimeSpan.Zero, SharedOptions = () => ["sqs-port"] }
        );
        await using TestBroker west = site.Open("saved/west");
        await StartAsync(east, west);

        await FailsAsync(west, Force with { IsPreview = true }, "sqs-port");
        (await RunAsync(east, Freeze)).Require();
        await FailsAsync(west, Promote, "sqs-port");
        (await RunAsync(east, Undo)).Require();

        Assert.Contains((await RunAsync(west, Force)).Require().Warnings, static one => one.Contains("sqs-port", StringComparison.Ordinal));
    }

    [Theory]
    [Trait("Speed", "Slow")]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_emptied_primary_rejects_its_first_change(bool isRecorded)
    {
        await using TestBroker west = site.Open("saved/west");
        await using (TestBroker east = site.Open())
        {
            await StartAsync(east, west);
            (await RunAsync(east, Freeze)).Require();
        }

        Deny(isRecorded ? "nothing" : "tier/generations/");
        (await RunAsync(west, Promote)).Require();
        await UntilAsync(west, () => !isRecorded || !west.Metadata.Image.Role.MustFence);
        await using TestBroker emptied = site.Open();

        Error rejection = (await emptied.Api.Topics.CreateAsync(new CreateTopic("orders", 1, new TopicSettingsPatch()), default)).Error;

        Assert.Equal((ErrorCode.MetadataUnavailable, ClusterMode.Passive), (rejection.Code, emptied.Metadata.Image.Role.Mode));
        Assert.NotNull(emptied.Api.BackupJobs.Monitor.InactiveReason);
        Deny("nothing");
        (await RunAsync(emptied, new BackupJobRequest(BackupJobKind.Create, string.Empty) { TakesOver = true })).Require();
        await emptied.CreateAsync("orders");
        Assert.Null(emptied.Api.BackupJobs.Monitor.InactiveReason);
    }

    [Theory]
    [Trait("Speed", "Slow")]
    [InlineData(1, ClusterMode.Passive)]
    [InlineData(int.MaxValue, ClusterMode.Active)]
    public async Task An_emptied_primary_is_active_only_if_its_store_stays_unreachable(int failedReads, ClusterMode mode)
    {
        await using TestBroker west = site.Open("saved/west");
        await using (TestBroker east = site.Open())
        {
            await StartAsync(east, west);
            (await RunAsync(east, Freeze)).Require();
        }

        (await RunAsync(west, Promote)).Require();
        await UntilAsync(west, () => !west.Metadata.Image.Role.MustFence);
        int reads = 0;
        site.FailsListing = prefix => prefix == "tier/generations/" && Interlocked.Increment(ref reads) <= failedReads;
        await using TestBroker emptied = site.Open();

        await UntilAsync(emptied, () =>
            emptied.Api.BackupJobs.Monitor.InactiveReason is null || emptied.Metadata.Image.Role.Mode == ClusterMode.Passive
        );

        Assert.Equal(mode, emptied.Metadata.Image.Role.Mode);
    }

    [Theory]
    [Trait("Speed", "Slow")]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public async Task An_erased_topic_leaves_the_store_of_the_standby_and_its_pinned_backups(bool isTiered, bool isRequested)
    {
        await using TestBroker east = site.Open();
        await using TestBroker west = site.Open("saved/west");
        TopicPartition orders = await StartAsync(east, west, new TopicSettingsPatch { Tiered = isTiered });
        TopicPartition other = await east.CreateAsync("other");
        await east.PublishAsync(other, Batches.Of("kept"));
        await east.PublishAsync(orders, Batches.Of("history"));
        await SyncAsync(east, west);
        (await RunAsync(west, BackupJobKind.Pin, string.Empty, "0-2")).Require();
        (await east.Metadata.ProposeAsync(new DeleteTopicCommand(orders.Topic), default)).Require();
        BackupJobRequest erase = new(BackupJobKind.Delete, string.Empty) { Topic = "orders" };

        (await RunAsync(east, erase)).Require();
        if (isRequested)
        {
            (await RunAsync(west, erase)).Require();
        }

        await UntilAsync(west, () => site.Keys("saved/west/erasures/").Length == 1);
        Assert.Empty(await site.FindAsync(string.Empty, "history"));
        await SyncAsync(east, west);
        (await RunAsync(west, Force)).Require();
        Assert.Equal(["0=kept"], await west.ReadAllAsync(other));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_primary_that_was_emptied_before_the_promotion_freezes()
    {
        await using TestBroker west = site.Open("saved/west");
        await FallBehindAsync(west);
        await using TestBroker emptied = site.Open(options: new BackupOptions { Interval = TimeSpan.FromSeconds(5) });
        TopicPartition orders = await emptied.CreateAsync("orders");

        (await RunAsync(west, Force)).Require();
        await UntilAsync(west, () => site.Keys("tier/generations/").Length == 2);

        await UntilAsync(emptied, () => emptied.Metadata.Image.Role.Mode == ClusterMode.Superseded);
        Assert.False((await emptied.PublishAsync(orders, Batches.Of("lost"))).IsOk);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_forced_promotion_does_not_take_a_store_that_responds_for_lost()
    {
        await using TestBroker west = site.Open("saved/west");
        await FallBehindAsync(west);
        site.Unlisted = "tier/cuts/";

        await FailsAsync(west, Force, "cannot be listed");
    }

    [Theory]
    [Trait("Speed", "Slow")]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_promotion_repeats_a_recent_erasure(bool isForced)
    {
        await using TestBroker east = site.Open();
        await using TestBroker west = site.Open("saved/west");
        TopicPartition orders = await StartAsync(east, west);
        (await east.Metadata.ProposeAsync(new DeleteTopicCommand(orders.Topic), default)).Require();
        (await RunAsync(east, new BackupJobRequest(BackupJobKind.Delete, string.Empty) { Topic = "orders" })).Require();

        await (isForced ? Task.CompletedTask : RunAsync(east, Freeze));
        (await RunAsync(west, isForced ? Force : Promote)).Require();

        Assert.Empty(await site.FindAsync(string.Empty, "history"));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Retention_continues_through_a_promotion()
    {
        await using TestBroker east = site.Open();
        await using TestBroker west = site.Open("saved/west");
        TopicPartition orders = await StartAsync(east, west);
        (await RunAsync(east, Freeze)).Require();
        UnixMillis frozenAt = UnixMillis.From(east.Time);
        west.Time.Advance(TimeSpan.FromHours(1));

        (await RunAsync(west, Promote)).Require();

        RetentionPause pause = west.Metadata.Image.DeletedTopics.PauseOf(orders.Topic);
        Assert.InRange(pause.TimeFor(pause.Until, 60_000).Value, frozenAt.Value - 60_000, frozenAt.Value);
    }

    private void Deny(string prefix) =>
        site.Intercept = key => Task.FromResult<Error?>(key.StartsWith(prefix, StringComparison.Ordinal) ? Denied : null);

    /// <summary>The primary takes one more backup and is lost, while the standby's clock stands still.</summary>
    private async Task<TopicPartition> FallBehindAsync(TestBroker standby)
    {
        await using TestBroker east = site.Open();
        TopicPartition orders = await StartAsync(east, standby);
        await east.PublishAsync(orders, Batches.Of("late"));
        await BackUpAsync(east);
        return orders;
    }
}
