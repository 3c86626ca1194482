using GoQueue.Broker.Backups.Cuts;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Metadata.Topics;
using static GoQueue.Broker.Tests.Backups.BackupSite;

namespace GoQueue.Broker.Tests.Backups;

internal static class StandbyCalls
{
    public const string West = "memory://store/saved/west";

    public static readonly BackupJobRequest Follow = new(BackupJobKind.Follow, Tier);
    public static readonly BackupJobRequest Freeze = new(BackupJobKind.Freeze, string.Empty);
    public static readonly BackupJobRequest Undo = new(BackupJobKind.Unfreeze, string.Empty);
    public static readonly BackupJobRequest Promote = new(BackupJobKind.Promote, string.Empty);
    public static readonly BackupJobRequest Force = Promote with { TakesOver = true };

    /// <summary>Publishes four large messages, and waits until the standby has copied them.</summary>
    public static async Task<TopicPartition> StartAsync(TestBroker primary, TestBroker standby, TopicSettingsPatch? settings = null)
    {
        TopicPartition orders = await primary.CreateAsync("orders", settings);
        for (int i = 0; i < 4; i++)
        {
            await primary.PublishAsync(orders, Batches.Of("history".PadRight(600_000)));
        }

        await BackUpAsync(primary);
        (await RunAsync(standby, Follow)).Require();
        await SyncAsync(primary, standby);
        return orders;
    }

    public static async Task FailsAsync(TestBroker broker, BackupJobRequest request, string problem) =>
        Assert.Contains(problem, (await RunAsync(broker, request)).Error.Detail, StringComparison.Ordinal);
}
