using GoQueue.Broker.Backups.Cuts;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Storage.Directories;
using static GoQueue.Broker.Tests.Backups.BackupSite;

namespace GoQueue.Broker.Tests.Backups;

public sealed class StoreWorkTests
{
    private const int Backups = 100;

    private static readonly BackupOptions EverySecond = new() { Interval = TimeSpan.FromSeconds(1) };

    private readonly BackupSite site = new();

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_backup_of_an_idle_cluster_needs_at_most_three_puts_and_listings()
    {
        await using TestBroker broker = site.Open(options: EverySecond);
        await broker.PublishAsync(await broker.CreateAsync("orders"), Batches.Of("once"));
        await AwaitBackupsAsync(broker, 3);

        site.Counts.Clear();
        await AwaitBackupsAsync(broker, Backups);

        Assert.InRange(site.Counts["requests"], Backups, 3 * Backups);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Routine_listings_skip_the_delete_markers_of_a_long_history()
    {
        const int History = 20_000;
        VirtualDisk disk = new();
        TopicPartition orders;
        await using (TestBroker young = site.Open(disk: disk))
        {
            orders = await young.CreateAsync("orders", new() { Tiered = true });
            await young.PublishAsync(orders, Batches.Of("old"));
            await BackUpAsync(young);
        }

        await AgeAsync(History);
        await using TestBroker east = site.Open(disk: disk, options: EverySecond with { Retention = BackupRetention.Parse("1s:5s")! });
        await using TestBroker west = site.Open("saved/west");
        await east.PublishAsync(orders, Batches.Of("tiered".PadRight(600_000)));
        await AwaitBackupsAsync(east, 40); // the first passes list everything
        await UntilAsync(east, () => site.Keys("tier/bookmarks/").Length > 0);
        await UntilAsync(east, async () => (await east.Api.BackupJobs.Monitor.GetStatusAsync(default)).VerifiedAt.Value > 0);
        await UntilAsync(east, () => !site.Keys("tier/cuts/")[0].Contains($"/{History + 220:D12}", StringComparison.Ordinal));
        await AwaitBackupsAsync(east, 10);

        site.Counts.Clear();
        (await RunAsync(west, new BackupJobRequest(BackupJobKind.Follow, Tier))).Require();
        for (int i = 0; i < 40; i++)
        {
            await east.PublishAsync(orders, Batches.Of("new".PadRight(i == 0 ? 600_000 : 10)));
            await AwaitBackupsAsync(east, 1);
        }

        await SyncAsync(east, west);
        int kept = site.Keys("tier/cuts/").Length;
        (await RunAsync(west, new BackupJobRequest(BackupJobKind.Promote, string.Empty) { TakesOver = true })).Require();

        Assert.InRange(site.Counts["markers"], 0, History / 4);
        Assert.InRange(kept, 2, 30);
        Assert.Equal(42, (await west.ReadAllAsync(orders)).Count);
        Assert.Empty((await RunAsync(west, BackupJobKind.Verify, Tier)).Require().Damage);
    }

    /// <summary>Renumbers the only backup, as if the earlier ones had expired. The next bookmark is due after four backups.</summary>
    private async Task AgeAsync(int history)
    {
        string key = Assert.Single(site.Keys("tier/cuts/"));
        CutName first = CutName.FromKey(key["tier/".Length..])!;
        await site.PutAsync(
            $"tier/{(first with { Number = history + 220 }).Key}",
            [(await site.GetAsync(key, int.MaxValue, default)).Value],
            default
        );
        await site.DeleteAsync(key, default);
        for (int number = 2; number < history; number++)
        {
            site.Markers[$"tier/{(first with { Number = number }).Key}"] = true;
            site.Markers[$"tier/{BackupPart.PrefixOf(first.Generation, number)}0"] = true;
        }
    }

    private async Task AwaitBackupsAsync(TestBroker broker, int count)
    {
        for (int i = 0; i < count; i++)
        {
            string? before = site.Keys("tier/cuts/").LastOrDefault();
            await UntilAsync(broker, () => site.Keys("tier/cuts/").LastOrDefault() != before);
        }
    }
}
