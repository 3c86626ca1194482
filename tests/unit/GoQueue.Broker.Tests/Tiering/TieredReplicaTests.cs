using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Broker.Tiering;
using GoQueue.Core;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Topics;
using GoQueue.Storage.Directories;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Tiering;

[Trait("Speed", "Slow")]
public sealed class TieredReplicaTests
{
    private readonly ScriptedStore store = new();
    private readonly List<string> published = [];

    [Fact]
    public async Task A_new_replica_starts_at_the_tiered_end_without_the_store_and_then_serves_the_whole_log()
    {
        await using TestCluster cluster = await StartAsync(localRetentionMillis: 86_400_000);
        await cluster["n3"].StopAsync();
        await cluster.FenceAsync("n3");
        await PublishAsync(cluster, 10);
        await Eventually.TrueAsync(() => LoopOf(cluster.Leader).Tier.SavedEnd.Value >= 9, "the sealed segments are uploaded");

        store.Fault = StoreFault.Down;
        await cluster["n3"].StartAsync();
        await cluster.InSyncAsync("n1", "n2", "n3");
        Assert.Equal(Offset.Zero, LoopOf(cluster.Leader).FirstKept);
        Assert.True(LoopOf(cluster["n3"]).FirstKept.Value >= 9);

        store.Fault = StoreFault.None;
        await ElectAsync(cluster, "n3");
        await LoopOf(cluster.Leader).MaintainAsync();
        Assert.Equal(Offset.Zero, LoopOf(cluster.Leader).Status.PromisedStart);
        Assert.Equal(published, await cluster.Leader.ReadAllAsync());
    }

    [Fact]
    public async Task The_leader_keeps_the_start_that_it_gave_to_a_follower_until_all_replicas_are_in_sync()
    {
        await using TestCluster cluster = await StartAsync(localRetentionMillis: 0);
        await cluster["n3"].StopAsync();
        await cluster.FenceAsync("n3");
        PartitionLoop leader = LoopOf(cluster.Leader);
        await PublishAsync(cluster, 4);
        await Eventually.TrueAsync(() => leader.FirstKept.Value >= 3, "the leader evicts");
        Offset start = (await leader.StateForFollowerAsync(leader.LeadingEpoch, Offset.None)).Require().LogStart;

        await PublishAsync(cluster, 6);
        await Eventually.TrueAsync(() => LoopOf(cluster["n2"]).FirstKept > start + 3, "the other follower evicts");
        await leader.MaintainAsync();
        Assert.True(leader.FirstKept <= start);

        await cluster["n3"].StartAsync();
        await Eventually.TrueAsync(() => leader.FirstKept > start, "the leader evicts again");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_follower_that_restarts_its_log_repairs_a_lost_range_or_keeps_the_log(bool isStoreDown)
    {
        await using TestCluster cluster = await StartAsync(localRetentionMillis: 0);
        store.Fault = StoreFault.Down;
        await PublishAsync(cluster, 3);
        await Eventually.TrueAsync(() => LoopOf(cluster["n3"]).LogEnd.Value >= 3, "the follower has the messages");
        await cluster["n3"].StopAsync();
        await cluster.FenceAsync("n3");
        store.Fault = StoreFault.None;
        await Eventually.TrueAsync(() => LoopOf(cluster.Leader).Tier.SavedEnd.Value >= 2, "the sealed segments are uploaded");
        await PublishAsync(cluster, 6);
        await Eventually.TrueAsync(
            () => LoopOf(cluster["n1"]).FirstKept.Value >= 8 && LoopOf(cluster["n2"]).FirstKept.Value >= 8,
            "the others evict"
        );
        string lost = store.Keys[0];
        Assert.True(store.Objects.TryRemove(lost, out _));

        store.Fault = isStoreDown ? StoreFault.Down : StoreFault.None;
        await cluster["n3"].StartAsync();
        await cluster.InSyncAsync("n1", "n2", "n3");

        Assert.Equal(!isStoreDown, store.Objects.ContainsKey(lost));
        Assert.Equal(isStoreDown, cluster["n3"].Disk.Root.Subdirectory("partitions").Exists($"{cluster.Partition}.unverified-1"));

        store.Fault = StoreFault.None;
        await cluster.Leader.Broker.Api.Tiering.VerifyAsync(cluster.Partition, Offset.Zero, default);
        Assert.True(store.Objects.ContainsKey(lost));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_removed_replica_repairs_a_lost_range_or_keeps_its_log(bool isStoreDown)
    {
        await using TestCluster cluster = await StartAsync(localRetentionMillis: 86_400_000);
        await PublishAsync(cluster, 4);
        await Eventually.TrueAsync(() => LoopOf(cluster["n3"]).Tier.SavedEnd.Value >= 3, "the sealed segments are uploaded");
        string lost = store.Keys[0];
        Assert.True(store.Objects.TryRemove(lost, out _));
        store.Fault = isStoreDown ? StoreFault.Down : StoreFault.None;

        NodeList all = cluster.Image.Replicas;
        await AssignAsync(cluster, new ReplicaAssignment(all, NodeList.Empty, NodeList.Of(cluster["n3"].Id)));
        await AssignAsync(cluster, new ReplicaAssignment(all.Without(cluster["n3"].Id), NodeList.Empty, NodeList.Empty));

        ILogDirectory partitions = cluster["n3"].Disk.Root.Subdirectory("partitions");
        await Eventually.TrueAsync(() => !partitions.Exists(cluster.Partition.ToString()), "the replica is removed");
        Assert.Equal(!isStoreDown, store.Objects.ContainsKey(lost));
        Assert.Equal(isStoreDown, partitions.Exists($"{cluster.Partition}.unverified-1"));
    }

    [Fact]
    public async Task A_quarantined_log_outlasts_the_rebuild_and_repairs_a_lost_range()
    {
        await using TestCluster cluster = await StartAsync(localRetentionMillis: 86_400_000);
        await cluster["n2"].StopAsync();
        await cluster.FenceAsync("n2");
        await PublishAsync(cluster, 4);
        await Eventually.TrueAsync(() => LoopOf(cluster["n3"]).Tier.SavedEnd.Value >= 3, "the sealed segments are uploaded");
        await cluster["n2"].StartAsync();
        await cluster.InSyncAsync("n1", "n2", "n3");
        await ElectAsync(cluster, "n2");
        await cluster["n1"].StopAsync();
        await cluster.FenceAsync("n1");
        await cluster["n3"].StopAsync();
        await cluster.FenceAsync("n3");
        string lost = store.Keys[0];
        Assert.True(store.Objects.TryRemove(lost, out _));
        ILogDirectory partitions = cluster["n3"].Disk.Root.Subdirectory("partitions");
        partitions.Rename(cluster.Partition.ToString(), $"{cluster.Partition}.damaged"); // as a rebuild does
        cluster["n3"].Disk.Root.Delete("inventory");

        await cluster["n3"].StartAsync();
        await cluster.InSyncAsync("n2", "n3");
        await cluster.Leader.Broker.Api.Tiering.VerifyAsync(cluster.Partition, Offset.Zero, default);

        Assert.True(store.Objects.ContainsKey(lost));
    }

    [Fact]
    public async Task A_follower_repairs_a_range_that_its_leader_never_had()
    {
        await using TestCluster cluster = await StartAsync(localRetentionMillis: 86_400_000);
        await cluster["n3"].StopAsync();
        await cluster.FenceAsync("n3");
        await PublishAsync(cluster, 4);
        await Eventually.TrueAsync(() => LoopOf(cluster.Leader).Tier.SavedEnd.Value >= 3, "the sealed segments are uploaded");
        await cluster["n3"].StartAsync();
        await cluster.InSyncAsync("n1", "n2", "n3");
        await ElectAsync(cluster, "n3");
        Assert.True(LoopOf(cluster.Leader).FirstKept > Offset.Zero);
        string lost = store.Keys[0];
        Assert.True(store.Objects.TryRemove(lost, out _));

        await cluster.Leader.Broker.Api.Tiering.VerifyAsync(cluster.Partition, Offset.Zero, default);

        Assert.True(store.Objects.ContainsKey(lost));
        Assert.Equal(published, await cluster.Leader.ReadAllAsync());
    }

    [Fact]
    public async Task The_next_leader_repeats_an_uncommitted_upload_and_deletes_the_orphan()
    {
        await using TestCluster cluster = await StartAsync(localRetentionMillis: 0);
        store.Fault = StoreFault.LostPutResponse;
        await PublishAsync(cluster, 4);
        await Eventually.TrueAsync(() => store.Keys.Length > 0, "an object is stored");
        string orphan = store.Keys[0];

        await cluster["n1"].CrashAsync();
        await cluster.FenceAsync("n1");
        store.Fault = StoreFault.None;

        await Eventually.TrueAsync(
            () => !store.Objects.ContainsKey(orphan) && LoopOf(cluster["n3"]).FirstKept.Value >= 3,
            "the orphan is deleted and the follower evicts"
        );
        Assert.Equal(published, await cluster["n3"].ReadAllAsync(fromFollower: true));
    }

    [Fact]
    public async Task After_an_unclean_election_readers_detect_the_divergence_and_the_old_leader_is_rebuilt()
    {
        await using TestCluster cluster = await StartAsync(localRetentionMillis: 0);
        await PublishAsync(cluster, 1);
        await cluster["n3"].StopAsync();
        await cluster.FenceAsync("n3");
        await PublishAsync(cluster, 5);
        LeaderEpoch lost = cluster.Image.LeaderEpoch;
        await Eventually.TrueAsync(() => LoopOf(cluster["n1"]).FirstKept.Value >= 4, "the old leader evicts");
        await cluster["n1"].StopAsync();
        await cluster["n2"].StopAsync();
        await cluster["n3"].StartAsync();
        await cluster.ElectAsync("n3", ElectionKind.Unclean);
        await cluster["n1"].StartAsync();
        await cluster.InSyncAsync("n1", "n3");

        published.RemoveRange(1, 5);
        await PublishAsync(cluster, 8);
        await Eventually.TrueAsync(() => LoopOf(cluster["n1"]).FirstKept.Value >= 7, "the new records are evicted");
        await ElectAsync(cluster, "n1");

        Assert.Equal(published, await cluster.Leader.ReadAllAsync());
        using FetchResult result = await LoopOf(cluster.Leader)
            .FetchAsync(new FetchRequest(cluster.Partition, new Offset(4), 1, TimeSpan.Zero) { LastEpoch = lost }, default);
        Assert.Equal(ErrorCode.LogTruncated, result.Error.Code);
    }

    private static PartitionLoop LoopOf(ClusterNode node) => node.Broker.Replicas.Single();

    private static Task AssignAsync(TestCluster cluster, ReplicaAssignment assignment) =>
        cluster.DecideAsync(
            new AlterPartitionsCommand([
                new PartitionChange
                {
                    Partition = cluster.Partition,
                    Expected = cluster.Image.PartitionEpoch,
                    Leader = cluster.Image.Leader,
                    InSync = assignment.Replicas.Where(cluster.Image.InSync.Contains),
                    Assignment = assignment,
                },
            ])
        );

    private static async Task ElectAsync(TestCluster cluster, string node)
    {
        await cluster.ElectAsync(node);
        await Eventually.TrueAsync(() => cluster[node].Offsets(cluster.Partition).IsOk, "the new leader knows its offsets");
    }

    private async Task<TestCluster> StartAsync(long localRetentionMillis)
    {
        TimeSpan soon = TimeSpan.FromMilliseconds(20);
        TestCluster cluster = await TestCluster.StartAsync(
            configure: options =>
                options with
                {
                    MaxSegmentBytes = 1024,
                    MaintenanceInterval = soon,
                    Tiering = new TieringOptions { DeleteDelay = soon },
                },
            store: store
        );
        await cluster.CreateAsync(
            TopicSettings.Default with
            {
                Tiered = true,
                UncleanLeaderElection = true,
                LocalRetentionMillis = localRetentionMillis,
            }
        );
        return cluster;
    }

    private async Task PublishAsync(TestCluster cluster, int segments)
    {
        for (int i = 0; i < segments; i++)
        {
            string value = $"{cluster.Leader.Id}-{i}".PadRight(900, '.');
            PublishReceipt receipt = await cluster.Leader.PublishAsync(Batches.Of(value));
            Assert.True(receipt.IsOk, receipt.Error.ToString());
            published.Add($"{receipt.BaseOffset}={value}");
        }
    }
}
