using GoQueue.Broker.Operations;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Metadata.Brokers;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Topics;
using GoQueue.Metadata.Transactions;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Transactions;

/// <summary>Aborted messages at replicas that did not simply follow (RC3).</summary>
[Trait("Speed", "Slow")]
public sealed class AbortedReplicaTests
{
    /// <summary>
    /// Method: n1 leads, is cut off, and has to give up what only it has. One transaction was aborted before, another one is after.
    /// </summary>
    [Fact]
    public async Task RC3_a_replica_whose_log_was_cut_hides_what_was_aborted_before_and_after()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        await cluster.CreateAsync();
        ITransactionRequests transactions = cluster["n2"].Broker.Api.Transactions;
        TransactionReference before = await WriteAsync(cluster, transactions, "before");
        Assert.True((await transactions.EndAsync(before, isCommit: false, default)).IsOk);
        TransactionReference after = await WriteAsync(cluster, transactions, "after");
        cluster.Network.Cut(new NodeId("n1"));
        Assert.True((await cluster["n1"].PublishAsync(Batches.Of("only here"), Acks.Leader)).IsOk);
        await cluster.FenceAsync("n1");
        ClusterNode next = cluster.Leader;
        await Eventually.TrueAsync(() => next.Offsets(cluster.Partition).IsOk, "the next leader leads");
        Assert.True((await transactions.EndAsync(after, isCommit: false, default)).IsOk);
        Assert.True((await next.PublishAsync(Batches.Of("visible"))).IsOk);

        cluster.Network.Heal(new NodeId("n1"));
        await cluster.DecideAsync(new AlterBrokerCommand(new NodeId("n1"), cluster.BrokerOf(new NodeId("n1")).Epoch, BrokerChange.Unfence));
        await cluster.InSyncAsync("n1", "n2", "n3");
        await cluster.ElectAsync("n1");
        await Eventually.TrueAsync(() => cluster["n1"].Offsets(cluster.Partition).IsOk, "n1 leads again");

        Assert.Equal(["visible"], await ReadAsync(cluster["n1"], mayReadUncommitted: false));
        Assert.Equal(["before", "after", "visible"], await ReadAsync(cluster["n1"], mayReadUncommitted: true));
    }

    /// <summary>Method: n3 is away until the start of the log is gone, so that it begins with the leader's snapshot.</summary>
    [Fact]
    public async Task RC3_a_replica_that_begins_with_a_snapshot_hides_what_was_aborted()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(configure: options =>
            options with
            {
                MaintenanceInterval = TimeSpan.FromMilliseconds(50),
            }
        );
        await cluster.CreateAsync(TopicSettings.Default with { SegmentBytes = 1 << 20, RetentionBytes = 1 << 20 });
        await cluster["n3"].StopAsync();
        await cluster.FenceAsync("n3");
        for (int i = 0; i < 4; i++)
        {
            Assert.True((await cluster.Leader.PublishAsync(Batches.Of(new string('x', 700_000)))).IsOk);
        }

        ITransactionRequests transactions = cluster.Leader.Broker.Api.Transactions;
        TransactionReference aborted = await WriteAsync(cluster, transactions, "aborted");
        Assert.True((await transactions.EndAsync(aborted, isCommit: false, default)).IsOk);
        // a segment begins, and a snapshot is made
        Assert.True((await cluster.Leader.PublishAsync(Batches.Of(new string('y', 700_000)))).IsOk);
        await Eventually.TrueAsync(() => cluster.Leader.Broker.Replicas.Single().FirstKept > Offset.Zero, "the first record is removed");

        await cluster["n3"].StartAsync();
        await cluster.InSyncAsync("n1", "n2", "n3");
        await cluster.ElectAsync("n3");
        await Eventually.TrueAsync(() => cluster["n3"].Offsets(cluster.Partition).IsOk, "n3 leads");

        Assert.Contains("aborted", await ReadAsync(cluster["n3"], mayReadUncommitted: true));
        Assert.DoesNotContain("aborted", await ReadAsync(cluster["n3"], mayReadUncommitted: false));
    }

    private static async Task<TransactionReference> WriteAsync(TestCluster cluster, ITransactionRequests transactions, string value)
    {
        TransactionId begun = (await transactions.BeginAsync(new BeginRequest(value, null, string.Empty), default)).Value.Current;
        ProducerIdentity producer = new(begun.Producer, begun.Epoch);
        PublishReceipt written = await cluster.Leader.PublishAsync(Batches.Within(producer, 0, value));
        Assert.True(written.IsOk, written.Error.ToString());
        return new TransactionReference(value, producer);
    }

    /// <summary>All values from the start of the log.</summary>
    private static async Task<List<string>> ReadAsync(ClusterNode node, bool mayReadUncommitted)
    {
        List<string> read = [];
        PartitionOffsets offsets = node.Offsets(node.Partition).Value;
        for (Offset next = offsets.LogStart; next < offsets.HighWatermark; )
        {
            using FetchResult result = await node.Broker.Api.Partitions.FetchAsync(
                new FetchRequest(node.Partition, next, 1 << 20, TimeSpan.Zero) { MayReadUncommitted = mayReadUncommitted },
                CancellationToken.None
            );
            Assert.True(result.IsOk && result.NextOffset > next, $"{result.Error} at {next}");
            read.AddRange(Batches.Read(result.Slices).Select(static record => record.Split('=', 2)[1]));
            next = result.NextOffset;
        }

        return read;
    }
}
