using GoQueue.Broker.Backups.Cuts;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Metadata.Topics;
using GoQueue.Testing;
using static GoQueue.Broker.Tests.Backups.BackupSite;

namespace GoQueue.Broker.Tests.Backups;

/// <summary>Copies, checks and health of a store that has lost a range or does not respond.</summary>
[Trait("Speed", "Slow")]
public sealed class LostRangeTests
{
    private static readonly string[] Values = ["first-value", "second-value", "third-value"];
    private static readonly BackupJobRequest OffSite = new(BackupJobKind.Create, OneOff);

    private readonly BackupSite site = new();

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public async Task A_partial_copy_lacks_only_the_lost_range_and_the_next_copy_is_complete_again(int lost)
    {
        await using TestBroker source = site.Open();
        TopicPartition orders = await FillAsync(source, evicts: true);
        await source.PublishAsync(orders, Batches.Of("tail"));
        List<string> expected = await source.ReadAllAsync(orders);
        expected.RemoveAt(lost);
        (string key, byte[] bytes) = await LoseAsync(Values[lost]);

        Assert.EndsWith(
            $"{key[5..]} is missing; copy the rest with --allow-partial",
            (await RunAsync(source, OffSite)).Error.Detail,
            StringComparison.Ordinal
        );
        BackupReport report = (await RunAsync(source, OffSite with { AllowsPartial = true })).Require();

        Assert.Contains(key[5..], Assert.Single(report.Damage), StringComparison.Ordinal);
        await using TestBroker target = site.Open("other");
        BackupJobRequest restore = new(BackupJobKind.Restore, OneOff) { Topic = "orders" };
        Assert.False((await RunAsync(target, restore)).IsOk);
        Assert.NotEmpty((await RunAsync(target, restore with { AllowsPartial = true })).Require().Damage);
        Assert.Equal(expected, await ReadRetainedAsync(target, target.PartitionsOf("orders")[0]));

        await site.Bucket.PutAsync(key, [bytes], default);
        Assert.Empty((await BackUpAsync(source, OneOff)).Damage);
        Assert.Equal(
            [false, true],
            (await source.Api.BackupJobs.ListAsync(OneOff, default)).Require().Backups.Select(static one => one.IsIncomplete)
        );
    }

    [Fact]
    public async Task A_copy_repairs_a_range_that_the_leader_still_has()
    {
        await using TestBroker source = site.Open();
        await FillAsync(source, evicts: false);
        await LoseAsync(Values[1]);

        Assert.Empty((await BackUpAsync(source, OneOff)).Damage);
        Assert.Single(await site.FindAsync("saved/monday/data/", Values[1]));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public async Task The_store_check_finds_a_missing_range(int lost)
    {
        await using TestBroker broker = site.Open();
        await FillAsync(broker, evicts: true);
        Assert.Null(await broker.Api.BackupJobs.Monitor.CheckRangesAsync(default));
        (string key, _) = await LoseAsync(Values[lost]);

        Assert.Equal(
            $"topic orders partition 0: object {key[5..]} is missing from the object store",
            await broker.Api.BackupJobs.Monitor.CheckRangesAsync(default)
        );
    }

    [Fact]
    public async Task A_failed_read_is_a_problem_until_the_object_is_back()
    {
        await using TestBroker broker = site.Open();
        TopicPartition orders = await FillAsync(broker, evicts: true);
        (string key, byte[] bytes) = await LoseAsync(Values[0]);
        FetchRequest fetch = new(orders, Offset.Zero, 1 << 20, TimeSpan.Zero);
        await broker.WhileTimePassesAsync(async () => await broker.Partitions.FetchAsync(fetch, default));

        await UntilAsync(broker, static status =>
            status.Problems.Any(static one => one.StartsWith("node n1 cannot read topic orders", StringComparison.Ordinal))
        );
        await site.Bucket.PutAsync(key, [bytes], default);
        await UntilAsync(broker, static status => status.Problems.Count == 0);
    }

    [Fact]
    public async Task A_store_that_does_not_respond_is_a_problem_before_its_requests_fail()
    {
        await using TestBroker broker = site.Open();
        await FillAsync(broker, evicts: false);
        TaskCompletionSource<Error?> frozen = new(TaskCreationOptions.RunContinuationsAsynchronously);
        site.Intercept = _ => frozen.Task;
        try
        {
            await UntilAsync(broker, static status =>
                status.Problems.Any(static one => one.Contains("has not responded", StringComparison.Ordinal))
            );
        }
        finally
        {
            frozen.SetResult(null);
        }

        await UntilAsync(broker, static status => status.Problems.Count == 0);
    }

    [Fact]
    public async Task A_damaged_backup_is_not_the_last_complete_one()
    {
        await using TestBroker broker = site.Open();
        TopicPartition orders = await broker.CreateAsync("orders");
        UnixMillis intact = (await BackUpAsync(broker)).Time;
        broker.Time.Advance(TimeSpan.FromSeconds(1));
        await broker.PublishAsync(orders, Batches.Of("damaged"));
        UnixMillis newest = (await BackUpAsync(broker)).Time;
        Assert.Equal(newest, (await broker.Api.BackupJobs.Monitor.GetStatusAsync(default)).CompleteAt);

        Assert.Equal(1, await site.CorruptAsync("tier/parts/", "damaged"));
        (await RunAsync(broker, BackupJobKind.Verify, string.Empty)).Require();

        Assert.Equal(intact, (await broker.Api.BackupJobs.Monitor.GetStatusAsync(default)).CompleteAt);
    }

    [Fact]
    public async Task The_heartbeat_shows_the_other_nodes_that_the_controller_takes_no_backups()
    {
        await using TestBroker broker = site.Open();
        await FillAsync(broker, evicts: false);

        await Eventually.TrueAsync(
            async () =>
            {
                broker.Time.Advance(TimeSpan.FromSeconds(1));
                return await site.Heartbeats().ReadAsync() is { AreBackupsOff: true };
            },
            "the heartbeat has the flag"
        );
    }

    private static Task UntilAsync(TestBroker broker, Func<BackupStatus, bool> condition) =>
        Eventually.TrueAsync(
            async () =>
            {
                broker.Time.Advance(TimeSpan.FromSeconds(1));
                return condition(await broker.Api.BackupJobs.Monitor.GetStatusAsync(default));
            },
            "the status has changed"
        );

    /// <summary>Each message gets its own range.</summary>
    private static async Task<TopicPartition> FillAsync(TestBroker broker, bool evicts)
    {
        TopicPartition orders = await broker.CreateAsync(
            "orders",
            new TopicSettingsPatch { Tiered = true, LocalRetentionMillis = evicts ? 0 : -1 }
        );
        Offset last = default;
        foreach (string value in Values)
        {
            last = (await broker.PublishAsync(orders, Batches.Of(value.PadRight(300_000, '.')))).BaseOffset;
            await BackUpAsync(broker);
        }

        broker.FreeBytes = evicts ? 900 << 10 : null;
        broker.Space.Refresh();
        await UntilAsync(broker, _ => !evicts || broker.LoopOf(orders).FirstKept > last);
        broker.FreeBytes = null;
        broker.Space.Refresh();
        return orders;
    }

    private async Task<(string Key, byte[] Bytes)> LoseAsync(string value)
    {
        string key = Assert.Single(await site.FindAsync("tier/data/", value));
        byte[] bytes = (await site.Bucket.GetAsync(key, int.MaxValue, default)).Value;
        await site.Bucket.DeleteAsync(key, default);
        return (key, bytes);
    }
}
