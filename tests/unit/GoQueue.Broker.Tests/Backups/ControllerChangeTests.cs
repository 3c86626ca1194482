using GoQueue.Broker.Backups.Cuts;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Metadata.Brokers;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Quorum;
using static GoQueue.Broker.Tests.Backups.BackupSite;

namespace GoQueue.Broker.Tests.Backups;

/// <summary>Backups and standbys while the controller's lease lapses, and while the controller changes.</summary>
public sealed class ControllerChangeTests
{
    private readonly BackupSite site = new();

    [Fact]
    public async Task A_standby_keeps_its_state_and_follows_while_the_lease_lapses()
    {
        await using TestBroker east = site.Open();
        await using TestBroker west = await OpenAsync("saved/west");
        TopicPartition orders = await FollowAsync(east, west);
        UnixMillis copied = (await StatusOfAsync(west)).CompleteAt;

        west.Quorum.View = Lapsed;
        await PassAsync(west, TimeSpan.FromSeconds(2));
        Assert.Equal(copied, (await StatusOfAsync(west)).CompleteAt);
        west.Quorum.View = static status => status;
        Assert.DoesNotContain((await StatusOfAsync(west)).Problems, static one => !one.Contains("lag is", StringComparison.Ordinal));

        west.Quorum.View = Lapsed;
        await east.PublishAsync(orders, Batches.Of("second"));
        await SyncAsync(east, west);
        (await RunAsync(west, new BackupJobRequest(BackupJobKind.Promote, string.Empty) { TakesOver = true })).Require();
        Assert.Equal(["0=first", "1=second"], await west.ReadAllAsync(orders));
    }

    [Theory]
    [InlineData("")]
    [InlineData("orders")]
    public async Task A_restore_continues_when_the_lease_lapses(string topic)
    {
        await using TestBroker source = site.Open();
        await using TestBroker target = await OpenAsync("other");
        await source.PublishAsync(await source.CreateAsync("orders"), Batches.Of("first"));
        await BackUpAsync(source, OneOff);
        site.Intercept = key =>
        {
            target.Quorum.View = key.StartsWith("saved/", StringComparison.Ordinal) ? Lapsed : target.Quorum.View;
            return Task.FromResult<Error?>(null);
        };

        (await RunAsync(target, new BackupJobRequest(BackupJobKind.Restore, OneOff) { Topic = topic })).Require();

        Assert.Equal(["0=first"], await target.ReadAllAsync(target.PartitionsOf("orders")[0]));
    }

    [Fact]
    public async Task A_controller_without_a_lease_copies_nothing_until_a_majority_confirms_it()
    {
        await using TestBroker east = site.Open();
        await using TestBroker west = await OpenAsync("saved/west");
        await FollowAsync(east, west);
        string[] copied = site.Keys("saved/west/cuts/");

        west.Quorum.Cut();
        west.Quorum.View = Lapsed;
        await BackUpAsync(east);
        await PassAsync(west, TimeSpan.FromSeconds(10));
        Assert.Equal(copied, site.Keys("saved/west/cuts/"));

        west.Quorum.Heal();
        await UntilAsync(west, () => site.Keys("saved/west/cuts/").Length > copied.Length);
    }

    [Fact]
    public async Task The_status_without_a_controller_says_that_it_is_unknown()
    {
        await using TestBroker east = await OpenAsync("tier");
        await using TestBroker west = await OpenAsync("saved/west");
        await FollowAsync(east, west);

        east.Quorum.View = west.Quorum.View = Leaderless;

        Assert.Contains("is unknown", Assert.Single((await StatusOfAsync(east)).Warnings), StringComparison.Ordinal);
        Assert.Contains("is unknown", Assert.Single((await StatusOfAsync(west)).Problems), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task The_status_waits_until_a_new_controller_has_found_the_copies()
    {
        await using TestBroker east = site.Open();
        await using TestBroker west = await OpenAsync("saved/west");
        await FollowAsync(east, west);
        UnixMillis copied = (await StatusOfAsync(west)).CompleteAt;
        west.Quorum.View = Leaderless;

        Task<BackupStatus> waiting = west.Api.BackupJobs.Monitor.WaitForStatusAsync(default);
        site.Unlisted = "saved/west/";
        west.Quorum.View = static status => status with { Term = status.Term + 1 };
        await PassAsync(west, TimeSpan.FromSeconds(2));
        Assert.False(waiting.IsCompleted);
        Assert.Equal([BackupMonitor.Unknown], (await StatusOfAsync(west)).Problems);

        site.Reconnect();
        await UntilAsync(west, () => waiting.IsCompleted);
        Assert.Equal(copied, (await waiting).CompleteAt);
        await UntilAsync(west, async () => !(await StatusOfAsync(west)).Problems.Contains(BackupMonitor.Unknown));
    }

    private static QuorumStatus Lapsed(QuorumStatus status) => status with { IsLeader = false };

    private static QuorumStatus Leaderless(QuorumStatus status) => status with { IsLeader = false, Leader = null };

    private static Task<BackupStatus> StatusOfAsync(TestBroker broker) => broker.Api.BackupJobs.Monitor.GetStatusAsync(default);

    private static async Task<TopicPartition> FollowAsync(TestBroker primary, TestBroker standby)
    {
        TopicPartition orders = await primary.CreateAsync("orders");
        await primary.PublishAsync(orders, Batches.Of("first"));
        await BackUpAsync(primary);
        (await RunAsync(standby, BackupJobKind.Follow, Tier)).Require();
        await SyncAsync(primary, standby);
        return orders;
    }

    private async Task<TestBroker> OpenAsync(string tier)
    {
        TestBroker broker = site.Open(tier, hasQuorum: true);
        (NodeId node, Endpoint none) = (new("n1"), new("none", 0));
        RegisterBrokerCommand register = new(
            node,
            broker.Quorum.Status.Members[0].Member.Incarnation,
            new BrokerEndpoints(none, none, none),
            null,
            BrokerEpoch.None
        );
        (await broker.Metadata.ProposeAsync(register, default)).Require();
        AlterBrokerCommand unfence = new(node, broker.Metadata.Image.Brokers[0].Epoch, BrokerChange.Unfence);
        (await broker.Metadata.ProposeAsync(unfence, default)).Require();
        return broker;
    }
}
