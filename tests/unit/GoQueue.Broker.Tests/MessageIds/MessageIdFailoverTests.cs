using GoQueue.Broker.Operations;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Topics;
using GoQueue.Storage.Directories;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.MessageIds;

/// <summary>Message ids of a replicated partition.</summary>
[Trait("Speed", "Slow")]
public sealed class MessageIdFailoverTests
{
    [Fact]
    public async Task U3_the_next_leader_recognises_what_the_last_one_acknowledged()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        await cluster.CreateAsync();
        PublishReceipt first = await cluster.Leader.PublishAsync(Batches.WithIds("a=1", "b=2"));
        Assert.True(first.IsOk, first.Error.ToString());

        string old = cluster.Leader.Id.Value;
        await cluster.Leader.CrashAsync();
        await cluster.FenceAsync(old);
        await Eventually.TrueAsync(() => cluster.Leader.Offsets(cluster.Partition).IsOk, "it leads");

        PublishReceipt repeat = await cluster.Leader.PublishAsync(Batches.WithIds("b=2", "c=3"));
        Assert.Equal(first.Find(1) with { IsDuplicate = true }, repeat.Find(0));
        Assert.False(repeat.Find(1).IsDuplicate);
    }

    [Fact]
    public async Task U3_a_leader_that_has_lost_a_file_of_ids_rejects_a_possible_duplicate()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        ILogDirectory files = await FillAsync(cluster, "n1");
        files.Delete(files.List().Single(IsPending).Name);

        // The ids stay in memory until the partition has seen that the file is written.
        PublishReceipt repeat = default;
        await Eventually.TrueAsync(
            async () => (repeat = await cluster.Leader.PublishAsync(Batches.WithIds("id-1=x"))) is not { IsOk: true, Duplicates: [_] },
            "the leader reads the file"
        );
        Assert.Equal(ErrorCode.NotLeader, repeat.Error.Code);
    }

    [Fact]
    public async Task U3_a_follower_that_has_lost_a_file_of_ids_with_its_list_and_the_inventory_is_rebuilt()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        ILogDirectory files = await FillAsync(cluster, "n3");
        ClusterNode node = cluster["n3"];
        await node.StopAsync();
        await cluster.FenceAsync("n3");
        files
            .List()
            .Where(static file => file.Name.Contains("pending", StringComparison.Ordinal))
            .ToList()
            .ForEach(file => files.Delete(file.Name));
        node.Disk.Root.Delete("inventory");

        await node.StartAsync();

        await Eventually.TrueAsync(() => node.Disk.Root.Subdirectory("partitions").Exists(cluster.Partition + ".damaged"), "it is rebuilt");
        await cluster.InSyncAsync("n1", "n2", "n3");
    }

    /// <summary>Goal: an id counts only where its message is. Method: the leader appends one that no follower gets, and dies.</summary>
    [Fact]
    public async Task U3_a_message_that_was_never_committed_is_taken_again()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        await cluster.CreateAsync();
        Assert.True((await cluster.Leader.PublishAsync(Batches.WithIds("a=1"))).IsOk);
        string old = cluster.Leader.Id.Value;
        cluster.Network.Cut(new NodeId(old));
        Task<PublishReceipt> lost = cluster.Leader.PublishAsync(Batches.WithIds("b=2"));
        await cluster.FenceAsync(old);
        await Eventually.TrueAsync(() => cluster.Leader.Offsets(cluster.Partition).IsOk, "another one leads");

        StoredMessage again = (await cluster.Leader.PublishAsync(Batches.WithIds("b=2"))).Find(0);

        Assert.False(again.IsDuplicate);
        cluster.Network.Heal(new NodeId(old));
        Assert.NotEqual(ErrorCode.None, (await lost).Error.Code);
        await cluster[old].CrashAsync();
        await cluster[old].StartAsync();
        await cluster.InSyncAsync("n1", "n2", "n3");
        await cluster.ElectAsync(old);
        await Eventually.TrueAsync(() => cluster[old].Offsets(cluster.Partition).IsOk, "it leads again, without what it had to give up");
        Assert.Equal(again with { IsDuplicate = true }, (await cluster[old].PublishAsync(Batches.WithIds("b=2"))).Find(0));
    }

    /// <summary>
    /// Goal: a replica that begins anew knows the ids whose messages are gone. Method: more than fit into the memory, segments that are
    /// retired, or compacted, and a new disk.
    /// </summary>
    [Theory]
    [InlineData(CleanupPolicy.Delete)]
    [InlineData(CleanupPolicy.Compact)]
    public async Task U3_a_replica_that_begins_anew_knows_all_ids(CleanupPolicy policy)
    {
        await using TestCluster cluster = await TestCluster.StartAsync(configure: static options =>
            options with
            {
                MaintenanceInterval = TimeSpan.FromMilliseconds(200),
                MaxSegmentBytes = 1 << 20,
            }
        );
        await cluster.CreateAsync(
            TopicSettings.Default with
            {
                RetentionMillis = 1000,
                SegmentMillis = 1000,
                CleanupPolicy = policy,
                DeduplicationWindowMillis = 86_400_000,
            }
        );
        string follower = cluster.Image.InSync.Select(static node => node.Value).First(node => node != cluster.Leader.Id.Value);
        await cluster[follower].CrashAsync();
        await cluster.FenceAsync(follower);
        StoredMessage[] stored = new StoredMessage[100_000];
        for (int i = 0; i < stored.Length; i += 5000)
        {
            PublishReceipt receipt = await cluster.Leader.PublishAsync(
                Batches.WithIds([.. Enumerable.Range(i, 5000).Select(static id => $"id-{id}=x")])
            );
            Assert.True(receipt.IsOk, receipt.Error.ToString());
            for (int delta = 0; delta < 5000; delta++)
            {
                stored[i + delta] = receipt.Find(delta) with { IsDuplicate = true };
            }
        }

        if (policy == CleanupPolicy.Delete)
        {
            await Eventually.TrueAsync(
                async () =>
                {
                    await cluster.Leader.PublishAsync(Batches.Of("x"));
                    return cluster.Leader.Offsets(cluster.Partition) is { IsOk: true, Value.LogStart.Value: > 50_000 };
                },
                "the segments are retired"
            );
        }

        await cluster[follower].StartAsync();
        await cluster.InSyncAsync("n1", "n2", "n3");
        await cluster.ElectAsync(follower);
        await Eventually.TrueAsync(() => cluster[follower].Offsets(cluster.Partition).IsOk, "it leads");
        int[] some = [0, 1, 4_999, 33_333, 66_000, 70_001, 99_999];
        PublishReceipt repeat = await cluster[follower].PublishAsync(Batches.WithIds([.. some.Select(static id => $"id-{id}=x")]));
        Assert.Equal(some.Select(id => stored[id]), some.Select((_, index) => repeat.Find(index)));
    }

    /// <summary>Returns the directory of a replica once it has a file of ids.</summary>
    private static async Task<ILogDirectory> FillAsync(TestCluster cluster, string node)
    {
        await cluster.CreateAsync(TopicSettings.Default with { DeduplicationWindowMillis = 86_400_000 });
        for (int i = 0; i < 70_000; i += 5000)
        {
            Assert.True(
                (await cluster.Leader.PublishAsync(Batches.WithIds([.. Enumerable.Range(i, 5000).Select(static id => $"id-{id}=x")]))).IsOk
            );
        }

        ILogDirectory files = cluster[node].Disk.Root.Subdirectory("partitions").Subdirectory(cluster.Partition.ToString());
        await Eventually.TrueAsync(() => files.List().Any(IsPending), "the oldest ids are in a file");
        return files;
    }

    private static bool IsPending(LogDirectoryEntry entry) => entry.Name.EndsWith(".pending", StringComparison.Ordinal);
}
